package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.access.BearerTokens;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.security.auth.CallerView;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.springframework.stereotype.Component;

/**
 * Rejects an ACL or policy change that would remove the caller's own admin permission on a path,
 * since the caller could not undo it. {@code allow-lockout=true} overrides the check.
 *
 * <p>Unauthenticated clients administer open znodes and often restrict them on behalf of others.
 * They are therefore checked only for a policy that leaves the subtree without any administrator.
 * An ACL does not restrict the znode's parent, so they can still replace the znode.
 */
@Component
public final class LockoutGuard {
  /** The query parameter that overrides the check. */
  public static final String PARAMETER = "allow-lockout";

  private final HttpAuthenticator httpAuthenticator;
  private final StateReader stateReader;
  private final BearerTokens bearerTokens;

  LockoutGuard(
      HttpAuthenticator httpAuthenticator, StateReader stateReader, BearerTokens bearerTokens) {
    this.httpAuthenticator = httpAuthenticator;
    this.stateReader = stateReader;
    this.bearerTokens = bearerTokens;
  }

  /**
   * Checks a new ACL.
   *
   * @param acl the ACL that will replace that of {@code path}
   * @throws Problem 409 if the caller would lock itself out
   */
  public void requireNoLockout(ApiRequest request, RequestTarget target, ZPath path, Acl acl) {
    boolean isExempt =
        !httpAuthenticator.authenticate(request).hasCredentials() || isWorldOnly(acl);
    if (!isExempt && dropsAdmin(request, target, acl)) {
      State state = stateReader.state(request, target);
      // A missing znode is reported by the write itself.
      if (!httpAuthenticator.authenticate(request).view(state).isAbsent(path)) {
        requireNoLockout(request, path, state);
      }
    }
  }

  /** A recursive change compares entries by name, and two ACLs may name the caller differently. */
  static void requireNoLockoutBelow(CallerView after, State before, ZPath root) {
    if (!after.mayAt(Acl.ADMIN, root)) {
      return; // the caller gives the whole subtree away
    }
    after
        .unfilteredTree()
        .diff(
            before.tree(),
            (path, old, node) -> {
              if (node != null && !after.may(Acl.ADMIN, path, node)) {
                throw new Problem(
                        409,
                        "LOCKOUT",
                        "the ACL of a znode below %s names you differently, so you would lose the admin permission there; add that entry to the new ACL, or pass %s=true"
                            .formatted(root, PARAMETER))
                    .with("path", root.toString());
              }
            });
  }

  /** Checks the grants of a new policy. */
  public void requireNoPolicyLockout(
      ApiRequest request, RequestTarget target, ZPath path, Acl grants) {
    boolean delegatesAdmin =
        !httpAuthenticator.authenticate(request).hasCredentials()
            && grants.entries().stream()
                .anyMatch(
                    entry -> (entry.perms() & Acl.ADMIN) != 0 && canAuthenticate(entry.scheme()));
    if (!delegatesAdmin && dropsAdmin(request, target, grants)) {
      requireNoLockout(request, path, stateReader.state(request, target));
    }
  }

  /** Whether {@code acl} denies the caller admin permission and the request has no override. */
  private boolean dropsAdmin(ApiRequest request, RequestTarget target, Acl acl) {
    List<Identity> identities = httpAuthenticator.authenticate(request).identities();
    List<Acl.Entry> resolved = acl.resolveFor(identities, Acl.ExternalSchemes.SUPPORTED);
    // An empty or malformed ACL is rejected elsewhere, with its own error.
    return !target.flag(PARAMETER)
        && !resolved.isEmpty()
        && !new Acl(resolved).allows(Acl.ADMIN, identities);
  }

  private void requireNoLockout(ApiRequest request, ZPath path, State state) {
    if (httpAuthenticator.authenticate(request).view(state).mayAt(Acl.ADMIN, path)) {
      throw lockoutProblem(path, state);
    }
  }

  private static Problem lockoutProblem(ZPath path, State state) {
    return new Problem(
            409,
            "LOCKOUT",
            "this change would irreversibly remove your admin permission on "
                + path
                + "; grant admin to yourself too, or pass "
                + PARAMETER
                + "=true")
        .with("path", path.toString())
        .atZxid(state.zxid());
  }

  /**
   * Whether the ACL has only {@code world} entries, such as {@code world:anyone:read} to freeze a
   * znode.
   */
  private static boolean isWorldOnly(Acl acl) {
    return acl.entries().stream().allMatch(entry -> entry.scheme().equals("world"));
  }

  /** The schemes {@code group} and {@code jwt} require a token provider. */
  private boolean canAuthenticate(String scheme) {
    return bearerTokens.hasProvider() || !scheme.equals("group") && !scheme.equals("jwt");
  }
}
