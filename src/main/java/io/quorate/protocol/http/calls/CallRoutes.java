package io.quorate.protocol.http.calls;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The routes that {@code /calls} serves: those of the libraries' own operations. A proxy cannot
 * filter calls, so no operator's route may be listed. Heartbeats are missing because they must not
 * wait behind calls.
 */
final class CallRoutes {
  private static final String SUBTREE = "/**";

  static final List<CallRoute> ALL =
      List.of(
          route("/znodes/**", "GET", "HEAD", "PUT", "POST", "DELETE"),
          route("/get", "POST"),
          route("/txn", "POST"),
          route("/locks/**", "GET", "POST", "DELETE"),
          route("/queues/**", "GET", "PUT", "POST", "DELETE"),
          route("/counters/**", "GET", "PUT", "POST"),
          route("/groups/**", "GET", "POST", "DELETE"),
          route("/sessions", "POST"),
          route("/sessions/{id}", "DELETE"),
          route("/services/{name}", "GET"),
          route("/services/{name}/{id}", "GET", "PUT", "PATCH", "DELETE"),
          route("/services/{name}/{id}/failure", "PUT"),
          route("/identity", "GET"));

  /**
   * @param pattern as the controller declares it
   * @param resource the pattern's first segment
   */
  record CallRoute(String pattern, String resource, Pattern paths, List<String> methods) {
    private boolean matches(String method, String path) {
      return path.startsWith(resource) && methods.contains(method) && paths.matcher(path).matches();
    }
  }

  private CallRoutes() {}

  private static CallRoute route(String pattern, String... methods) {
    String paths = pattern.replace(SUBTREE, "(?:/.*)?").replaceAll("\\{\\w+}", "[^/]+");
    int resourceEnd = pattern.indexOf('/', 1);
    String resource = resourceEnd < 0 ? pattern : pattern.substring(0, resourceEnd);
    return new CallRoute(pattern, resource, Pattern.compile(paths), List.of(methods));
  }

  /** Matches the undecoded path, so that no other spelling selects another handler. */
  static CallRoute find(ApiRequest request) {
    String path = RequestTarget.rawPath(request);
    for (CallRoute route : ALL) {
      if (route.matches(request.getMethod(), path)) {
        return route;
      }
    }
    throw new Problem(
        404, "NOROUTE", "/calls does not serve this method and path; send an HTTP request");
  }
}
