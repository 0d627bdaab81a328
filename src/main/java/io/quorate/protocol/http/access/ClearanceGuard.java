package io.quorate.protocol.http.access;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.QueryParameters;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.state.Clearance;
import io.quorate.state.HiddenPaths;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.Set;
import org.springframework.stereotype.Component;

/**
 * Keeps callers without a grant away from the handlers of a closed cluster. A route that is not
 * listed here needs a grant, so a new one is protected by default. Thread-safe.
 */
@Component
public final class ClearanceGuard {
  /** Authentication, probes, and requests that a session's token authorizes. */
  private static final Set<String> UNRESTRICTED_ROUTES =
      Set.of(
          "/access",
          "/cluster/safe-to-stop",
          "/commands",
          "/commands/{name}",
          "/digests",
          "/identity",
          "/keys/login",
          "/login",
          "/sessions/{id}");

  private static final Set<String> READ_ONLY_POST_ROUTES =
      Set.of("/query", "/query/csv", "/rules/validate", "/rules/validate-all", "/secrets/match");

  private final Coordinator coordinator;
  private final HttpAuthenticator httpAuthenticator;
  private final OperatorAuthorizer operatorAuthorizer;

  ClearanceGuard(
      Coordinator coordinator,
      HttpAuthenticator httpAuthenticator,
      OperatorAuthorizer operatorAuthorizer) {
    this.coordinator = coordinator;
    this.httpAuthenticator = httpAuthenticator;
    this.operatorAuthorizer = operatorAuthorizer;
  }

  /** Authorizes a request by the pattern of the route that it has matched. */
  public void requireForRoute(ApiRequest request, String route) {
    if (!UNRESTRICTED_ROUTES.contains(route)) {
      boolean readsData =
          Problems.isRead(request)
              ? !route.startsWith("/cluster")
              : READ_ONLY_POST_ROUTES.contains(route);
      require(request, readsData ? Clearance.PUBLIC_READ : Clearance.GRANTED);
    }
  }

  /** Admits the default operators too, so that a member without configured ones can be managed. */
  public void require(ApiRequest request, Clearance required) {
    if (!coordinator.isClosed()) {
      return;
    }
    HttpCaller caller = httpAuthenticator.authenticate(request);
    if (!hasClearance(coordinator.state(), caller, required)
        && !operatorAuthorizer.isOperator(request)) {
      boolean isLocal =
          "local".equals(QueryParameters.parse(request.getQueryString()).get("consistency"))
              && request.getHeader("Quorate-Min-Zxid") == null
              && request.getHeader("Quorate-Max-Staleness") == null;
      confirm(caller, required, isLocal ? Consistency.LOCAL : Consistency.LINEARIZABLE);
    }
  }

  /** Authorizes a WebSocket message. */
  public void require(HttpCaller caller, Clearance required) {
    if (coordinator.isClosed() && !hasClearance(coordinator.state(), caller, required)) {
      confirm(caller, required, Consistency.LINEARIZABLE);
    }
  }

  /** Denies a read of a path whose existence {@code state} hides from the caller. */
  public static void requireVisible(State state, HttpCaller caller, ZPath path) {
    if (caller.view(state).hides(path)) {
      throw Problems.noAuth(HiddenPaths.denialDetail(path), caller)
          .with("path", path.toString())
          .atZxid(state.zxid());
    }
  }

  /** Clients do not retry a denial, and this member may not have applied a grant yet. */
  private void confirm(HttpCaller caller, Clearance required, Consistency consistency) {
    State state = await(coordinator.read(consistency));
    if (!hasClearance(state, caller, required)) {
      throw Problems.noAuth(
              "not allowed: the cluster is closed, and no policy or etcd role names this client;"
                  + " authenticate, or have an operator grant access with \"quorate policy\"",
              caller)
          .atZxid(state.zxid());
    }
  }

  private static boolean hasClearance(State state, HttpCaller caller, Clearance required) {
    return Clearance.of(state, caller.identities()).includes(required);
  }
}
