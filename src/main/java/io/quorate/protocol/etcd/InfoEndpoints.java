package io.quorate.protocol.etcd;

import io.quorate.protocol.etcd.rpc.EtcdVersions;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Serves etcd's plain HTTP endpoints: {@code /version}, {@code /metrics}, {@code /debug/vars} and
 * the health probes.
 */
final class InfoEndpoints {
  private static final Set<String> PATHS = Set.of("/version", "/metrics", "/debug/vars");

  /** OPTIONS is the default method of HAProxy's health checks. */
  private static final Set<HttpMethod> METHODS =
      Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS);

  private static final String JSON = "application/json";
  static final String TEXT = "text/plain; charset=utf-8";

  private final ResponseHeaders responseHeaders;
  private final HealthEndpoints health;
  private final Supplier<String> metrics;
  private final Executor executor;

  /**
   * @param metrics this member's metrics in the Prometheus text format
   */
  InfoEndpoints(
      ResponseHeaders responseHeaders,
      HealthEndpoints health,
      Supplier<String> metrics,
      Executor executor) {
    this.responseHeaders = responseHeaders;
    this.health = health;
    this.metrics = metrics;
    this.executor = executor;
  }

  /** Whether the path is that of the metrics or of a health probe. */
  boolean isMonitoring(String path) {
    return health.handles(path) || path.equals("/metrics");
  }

  /** Responds to the request if its path is one of these endpoints, and returns whether it was. */
  boolean handle(HttpServerRequest request) {
    String path = request.path();
    if (!health.handles(path) && !PATHS.contains(path)) {
      return false;
    }
    HttpServerResponse response = request.response();
    if (!METHODS.contains(request.method())) {
      response
          .setStatusCode(405)
          .putHeader("Allow", "GET, HEAD, OPTIONS")
          .end("Method Not Allowed\n");
      return true;
    }
    switch (path) {
      case "/version" ->
          send(
              response,
              JSON,
              "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
                  .formatted(EtcdVersions.SERVER, EtcdVersions.CLUSTER, EtcdVersions.CLUSTER));
      case "/debug/vars" -> send(response, JSON, debugVars());
      case "/metrics" -> executor.execute(() -> sendMetrics(response));
      default -> health.handle(request);
    }
    return true;
  }

  /** Returns heap usage under the names that Go's {@code expvar} uses. */
  private static String debugVars() {
    Runtime jvm = Runtime.getRuntime();
    return String.format(
        Locale.ROOT,
        "{\"memstats\":{\"HeapAlloc\":%d,\"HeapSys\":%d}}",
        jvm.totalMemory() - jvm.freeMemory(),
        jvm.totalMemory());
  }

  private void sendMetrics(HttpServerResponse response) {
    try {
      send(response, "text/plain; version=0.0.4", metrics.get() + etcdMetrics());
    } catch (RuntimeException e) {
      send(response.setStatusCode(500), TEXT, e + "\n");
    }
  }

  /** Returns etcd's series for the version and the leadership that responses report. */
  private String etcdMetrics() {
    MemberRaftStatus status = responseHeaders.raftStatus();
    return Stream.of(
            "version{server_version=\"%s\"} 1".formatted(EtcdVersions.SERVER),
            "has_leader " + (status.leaderId() == 0 ? 0 : 1),
            "is_leader " + (status.leaderId() == status.memberId() ? 1 : 0))
        .map(line -> "etcd_server_" + line + "\n")
        .collect(Collectors.joining());
  }

  static void sendNotFound(HttpServerResponse response) {
    send(response.setStatusCode(404), TEXT, "404 page not found\n");
  }

  private static void send(HttpServerResponse response, String contentType, String body) {
    response.putHeader("Content-Type", contentType).end(body);
  }
}
