package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.policy.AccessApi.Reach;
import io.quorate.protocol.http.policy.AccessApi.ReachedPath;
import io.quorate.security.auth.CallerView;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Policies.Policy;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the paths at which the effective permissions of a principal change, among those that the
 * caller may read or administer. No other path affects the result, except for {@code partial}.
 * Takes O(n) time in the number of znodes. Not thread-safe.
 */
final class ReachSearch {
  /** Limit on the listed znodes without a policy. Policies have their own limit. */
  private static final int MAX_ZNODES = 10_000;

  /** The heap and the JSON of a listed path, excluding its text. */
  private static final int ENTRY_BYTES = 500;

  private static final int BYTES_PER_CHAR = 6;

  private final State state;
  private final CallerView caller;
  private final Principal principal;
  private final Map<ZPath, Entry> entries = new HashMap<>();
  private int znodeCount;
  private boolean hasHiddenPaths;
  private boolean isTruncated;

  /** Reused, because siblings usually have the same policy and ACL. */
  private @Nullable Access lastAccess;

  /**
   * The access of the principal under one policy and one ACL.
   *
   * @param isVisible whether the caller may see that policy and ACL
   * @param granted the permissions that the policy alone leaves
   */
  private record Access(
      @Nullable Policy policy, Acl acl, boolean isVisible, int granted, int perms) {}

  private record Entry(int perms, ReachedPath document) {}

  private ReachSearch(State state, List<Identity> caller, Principal principal) {
    this.state = state;
    this.caller = CallerView.of(state, caller);
    this.principal = principal;
  }

  static Reach run(State state, List<Identity> caller, Principal principal) {
    return RequestWork.compute(
        state.tree().weightBytes() + state.policies().heapBytes(),
        new ReachSearch(state, caller, principal)::search);
  }

  private Reach search() {
    // Ancestors come first, because a path is compared with the nearest listed one.
    visit(ZPath.ROOT, requireZnode(ZPath.ROOT));
    state.tree().forEachBelow(ZPath.ROOT, this::visit);
    for (Policy policy : state.policies().all()) {
      if (state.find(policy.path()) == null) {
        Znode ancestor = requireZnode(state.nearestExisting(policy.path()));
        add(policy.path(), access(policy.path(), policy, ancestor.acl()));
      }
    }
    List<ReachedPath> paths =
        entries.entrySet().stream()
            .sorted(Map.Entry.comparingByKey(ZPath.DEPTH_FIRST))
            .map(entry -> entry.getValue().document())
            .toList();
    // As for a revocation, only an administrator learns whether there are hidden policies.
    boolean isPartial = hasHiddenPaths || !caller.mayAt(Acl.ADMIN, ZPath.ROOT);
    return new Reach(paths, keyPermissions(), principal.hasUnknownGroups(), isPartial, isTruncated);
  }

  private void visit(ZPath path, Znode node) {
    Policy policy = state.policies().nearest(path);
    if (RecipeZnodes.ownerOf(path, node, state.level(), state::tree) != null) {
      // The ACL of its queue or lock applies too.
      add(path, access(path, policy, state.effectiveAcl(path, node)));
      return;
    }
    Access access = lastAccess;
    if (access == null
        || !Objects.equals(access.policy(), policy)
        || !access.acl().equals(node.acl())) {
      access = access(path, policy, node.acl());
      lastAccess = access;
    }
    add(path, access);
  }

  private Access access(ZPath path, @Nullable Policy policy, Acl acl) {
    int granted = 0;
    int perms = 0;
    for (List<Identity> client :
        principal.clientsIn(policy == null ? List.of(acl) : List.of(policy.grants(), acl))) {
      granted |= allowedBy(perm -> caller.as(client).may(perm, path, Acl.OPEN));
      perms |= allowedBy(perm -> caller.as(client).mayAt(perm, path));
    }
    return new Access(policy, acl, caller.maySeeGrants(path), granted, perms);
  }

  private void add(ZPath path, Access access) {
    if (!access.isVisible()) {
      hasHiddenPaths = true;
      return;
    }
    boolean hasPolicy = access.policy() instanceof Policy policy && policy.path().equals(path);
    boolean isGrant = hasPolicy && access.granted() != 0 && !principal.isOperator();
    if (!path.isRoot() && !isGrant && access.perms() == inheritedPermissions(path)) {
      return;
    }
    if (!hasPolicy && ++znodeCount > MAX_ZNODES) {
      isTruncated = true;
      return;
    }
    String text = path.toString();
    String reason = reason(access);
    RequestWork.reserve(ENTRY_BYTES + (long) BYTES_PER_CHAR * (text.length() + reason.length()));
    var document = new ReachedPath(text, Json.permissions(access.perms()), reason);
    entries.put(path, new Entry(access.perms(), document));
  }

  private int inheritedPermissions(ZPath path) {
    for (ZPath ancestor = path; !ancestor.isRoot(); ) {
      ancestor = ancestor.parent();
      if (entries.get(ancestor) instanceof Entry entry) {
        return entry.perms();
      }
    }
    return 0;
  }

  private String reason(Access access) {
    if (principal.isOperator()) {
      return "operators bypass policies and ACLs";
    }
    String reason =
        access.policy() instanceof Policy policy
            ? "the policy of " + policy.path() + " grants " + grantees(policy, access.acl())
            : "no policy applies, and the cluster is "
                + (state.policies().isClosed() ? "closed" : "open");
    int denied = access.granted() & ~access.perms();
    return denied == 0
        ? reason
        : reason + "; the ACL denies " + String.join(", ", Json.permissions(denied));
  }

  /** Names the grantees that match the principal, without password hashes. */
  private String grantees(Policy policy, Acl acl) {
    List<List<Identity>> clients = principal.clientsIn(List.of(policy.grants(), acl));
    var names = new ArrayList<String>();
    for (Acl.Entry grant : matching(policy.grants(), clients).withoutHashes().entries()) {
      names.add(grant.scheme() + ":" + grant.id());
    }
    return names.isEmpty()
        ? "nothing"
        : "to " + String.join(", ", names.stream().distinct().toList());
  }

  private static Acl matching(Acl grants, List<List<Identity>> clients) {
    return new Acl(
        grants.entries().stream()
            .filter(grant -> grant.perms() != 0)
            .filter(
                grant ->
                    clients.stream().anyMatch(client -> new Acl(List.of(grant)).allows(0, client)))
            .toList());
  }

  /** Returns null if roles govern the keys, or a policy that the caller may not see. */
  private @Nullable List<String> keyPermissions() {
    boolean isGovernedByRoles = state.keys().accounts().enabled() && !principal.isOperator();
    if (isGovernedByRoles || !caller.maySeeGrants(ZPath.ROOT)) {
      return null;
    }
    Policy policy = state.policies().at(ZPath.ROOT);
    int perms = 0;
    for (List<Identity> client :
        principal.clientsIn(policy == null ? List.of() : List.of(policy.grants()))) {
      perms |= AccessController.permissionsAnywhere(KeyPermissions.of(state, client));
    }
    return Json.permissions(perms);
  }

  private static int allowedBy(IntPredicate isAllowed) {
    int perms = 0;
    for (int perm = Acl.READ; perm <= Acl.ADMIN; perm <<= 1) {
      perms |= isAllowed.test(perm) ? perm : 0;
    }
    return perms;
  }

  private Znode requireZnode(ZPath path) {
    return Objects.requireNonNull(state.find(path), path::toString);
  }
}
