package io.quorate.protocol.http.access;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.CallCancellation;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.ProxyHeaders;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.BackupPermissions;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.CertificateUser;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.Localhost;
import io.quorate.server.discovery.RecordVisibility;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Authorizes operator-only requests: those that change or copy the whole cluster.
 *
 * <p>If {@code quorate.operators} is not set, the operators are loopback clients while etcd
 * authentication is disabled, and the etcd root user while it is enabled. These default operators
 * are no superusers: a response must contain only what {@link #readerOf} may read. Once a policy
 * exists, root can only control and monitor the cluster, and copy what it may read.
 */
@Component
public final class OperatorAuthorizer {
  private final HttpAuthenticator httpAuthenticator;
  private final Coordinator coordinator;
  private final Authenticator authenticator;
  private final boolean hasConfiguredOperators;

  OperatorAuthorizer(
      HttpAuthenticator httpAuthenticator,
      Coordinator coordinator,
      Authenticator authenticator,
      MemberConfiguration configuration) {
    this.httpAuthenticator = httpAuthenticator;
    this.coordinator = coordinator;
    this.authenticator = authenticator;
    this.hasConfiguredOperators = configuration.auth().hasOperators();
  }

  /**
   * Requires the caller to be an operator.
   *
   * @param action completes the error message "only an operator …", such as "lists sessions"
   * @throws Problem if the caller is not an operator
   */
  public void require(ApiRequest request, String action) {
    if (CallCancellation.of(request) != null) { // a proxy cannot filter calls
      throw new Problem(
          403,
          "NOAUTH",
          "only an operator " + action + ", and not over /calls; send an HTTP request");
    }
    requireWithZnodeAccess(request, action, stateFor(request));
  }

  /**
   * Requires an operator who may read all of {@code state}.
   *
   * @return the state to write into the backup or export
   */
  public State requireForBackup(ApiRequest request, String action, State state) {
    requireInState(request, action, state);
    return new BackupPermissions(state, readerOf(request))
        .fullCopy(RecordVisibility::areVisible)
        .orElseThrow(() -> restrictedData(action));
  }

  /** Requires an operator who may copy the etcd keys and users of {@code state}. */
  public void requireForKeys(ApiRequest request, String action, State state) {
    requireWithZnodeAccess(request, action, state);
    if (!new BackupPermissions(state, readerOf(request)).mayCopyKeys()) {
      throw restrictedData(action);
    }
  }

  /** Requires an operator who may learn the names of all etcd keys of {@code state}. */
  public void requireForKeyNames(ApiRequest request, String action, State state) {
    requireWithZnodeAccess(request, action, state);
    if (!KeyPermissions.of(state, readerOf(request)).mayRead(KeyRange.ALL)) {
      throw restrictedData(action);
    }
  }

  /**
   * Requires an accepted operator to have the admin permission on a whole subtree.
   *
   * @param formerPaths further paths in the subtree, whose znodes may have been deleted
   */
  public void requireAdmin(
      ApiRequest request, String action, State state, ZPath root, Collection<ZPath> formerPaths) {
    if (!CallerView.of(state, readerOf(request)).mayAdministerSubtree(root, formerPaths)) {
      throw missingAdmin("every znode at and below " + root, action);
    }
  }

  /** Requires an accepted operator to have the admin permission on the etcd keys. */
  public void requireKeyAdmin(ApiRequest request, String action, State state) {
    if (!KeyPermissions.of(state, readerOf(request)).mayManageAccounts()) {
      throw missingAdmin("the etcd keys", action);
    }
  }

  private static Problem missingAdmin(String subject, String action) {
    return new Problem(
        403,
        "NOAUTH",
        "only a client with the admin permission on "
            + subject
            + ", or an operator in quorate.operators, "
            + action
            + "; use such an identity");
  }

  /** Requires an operator who may see and replace all policies of {@code state}. */
  public void requireForPolicies(ApiRequest request, String action, State state) {
    requireWithZnodeAccess(request, action, state);
    CallerView view = CallerView.of(state, readerOf(request));
    if (!state.policies().all().stream().allMatch(policy -> view.mayAt(Acl.ADMIN, policy.path()))) {
      throw restrictedData(action);
    }
  }

  /**
   * Returns the identities that decide what an operator's request may reveal. Only for a caller
   * that one of the {@code require} methods has accepted.
   */
  public List<Identity> readerOf(ApiRequest request) {
    return hasConfiguredOperators
        ? List.of(Identity.SUPER)
        : httpAuthenticator.authenticate(request).identities();
  }

  private static Problem restrictedData(String action) {
    return new Problem(403, "NOAUTH", BackupPermissions.denialDetail(action));
  }

  private void requireWithZnodeAccess(ApiRequest request, String action, State state) {
    requireInState(request, action, state);
    if (isRootRestrictedByPolicies(state)) {
      throw new Problem(
          403,
          "NOAUTH",
          "while a policy exists, only an operator in quorate.operators "
              + action
              + "; add etcd:root there to give it access to the znodes");
    }
  }

  /**
   * Requires an operator for a request that exposes no znodes, such as a membership change or a
   * standby promotion.
   */
  public void requireForControl(ApiRequest request, String action) {
    requireInState(request, action, stateFor(request));
  }

  /**
   * Requires an operator for health and metrics, which a member serves even before it has caught
   * up.
   */
  public void requireForDiagnostics(ApiRequest request, String action) {
    requireInState(request, action, coordinator.state());
  }

  /** Whether {@link #requireForDiagnostics} would accept the caller. */
  public boolean isOperatorForDiagnostics(ApiRequest request) {
    return denial(request, "", coordinator.state()) == null;
  }

  /** Whether {@link #require} would accept the caller. */
  public boolean isOperator(ApiRequest request) {
    State state = stateFor(request);
    return denial(request, "", state) == null && !isRootRestrictedByPolicies(state);
  }

  /**
   * Reads use local state, so that monitoring works without a quorum. Changes use a linearizable
   * read, so that a revoked permission is never honored.
   */
  private State stateFor(ApiRequest request) {
    return hasConfiguredOperators && !isOperatorByEtcdUser(httpAuthenticator.authenticate(request))
        ? coordinator.state()
        : await(
            coordinator.read(
                Problems.isRead(request) ? Consistency.LOCAL : Consistency.LINEARIZABLE));
  }

  /** Whether the caller is a configured operator only if its certificate's etcd user exists. */
  private boolean isOperatorByEtcdUser(HttpCaller caller) {
    return !caller.isSuper()
        && certificateUser(caller)
            .filter(user -> authenticator.identitiesOf(user).contains(Identity.SUPER))
            .isPresent();
  }

  /** Returns the etcd user that the client certificate names. As in etcd, a token overrides it. */
  private static Optional<Identity> certificateUser(HttpCaller caller) {
    return caller.bearer().identities().isEmpty()
        ? CertificateUser.namedBy(caller.identities())
        : Optional.empty();
  }

  private boolean isRootRestrictedByPolicies(State state) {
    return !hasConfiguredOperators && usesEtcdAuthentication(state) && !state.policies().isEmpty();
  }

  /** Users imported from etcd take effect at the takeover, since nobody can log in before it. */
  private static boolean usesEtcdAuthentication(State state) {
    return state.keys().accounts().enabled() && !state.migration().locksOutEtcdClients();
  }

  private void requireInState(ApiRequest request, String action, State state) {
    Problem denial = denial(request, action, state);
    if (denial != null) {
      throw denial;
    }
  }

  private @Nullable Problem denial(ApiRequest request, String action, State state) {
    HttpCaller caller = httpAuthenticator.authenticate(request);
    Optional<Identity> certificateUser =
        certificateUser(caller)
            .filter(
                user ->
                    usesEtcdAuthentication(state)
                        && state.keys().accounts().user(user.id()) != null);
    if (hasConfiguredOperators) {
      return caller.isSuper() || (certificateUser.isPresent() && isOperatorByEtcdUser(caller))
          ? null
          : Problems.noAuth("only an operator " + action, caller);
    }
    if (usesEtcdAuthentication(state)) {
      return KeyPermissions.of(state, certificateUser.map(List::of).orElse(caller.identities()))
              .isRoot()
          ? null
          : Problems.noAuth(
              "with etcd authentication enabled and quorate.operators unset, only the etcd root"
                  + " user "
                  + action
                  + "; send \"Authorization: Bearer TOKEN\" with its token from"
                  + " /v3/auth/authenticate, or present its client certificate",
              caller);
    }
    return isLoopbackClient(request)
        ? null
        : new Problem(
            403,
            "NOAUTH",
            "without quorate.operators, only a client that connects from 127.0.0.1 or ::1, and"
                + " through no proxy, "
                + action);
  }

  /** A sidecar or a proxy on the member's machine also connects from a loopback address. */
  static boolean isLoopbackClient(ApiRequest request) {
    return Localhost.isAddress(request.getRemoteAddr()) && !ProxyHeaders.isProxied(request);
  }
}
