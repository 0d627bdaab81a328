package io.quorate.protocol.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.protocol.etcd.cluster.ClusterView;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.kv.KvStore;
import io.quorate.server.monitoring.EventLoopMonitor;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Serves etcd's HTTP health probes. {@code /health} returns JSON. {@code /livez} and {@code
 * /readyz} return a list of checks, each of which is also available at its own subpath and can be
 * skipped with {@code ?exclude=NAME}.
 */
final class HealthEndpoints {
  /** The same timeout that etcd allows for a quorum read. */
  private static final int READ_INDEX_TIMEOUT_SECONDS = 5;

  private static final String LINEARIZABLE_READ = "linearizable_read";

  /** Fails while an event loop is stuck, because its connections cannot be served. */
  private static final String SERIALIZABLE_READ = "serializable_read";

  private static final List<String> LIVENESS_CHECKS = List.of(SERIALIZABLE_READ);

  /** {@code data_corruption} always passes: a diverged member fails the read checks. */
  private static final List<String> READINESS_CHECKS =
      List.of("data_corruption", SERIALIZABLE_READ, LINEARIZABLE_READ);

  /**
   * Fails on an observer. Unlike in etcd, it is not part of {@code /readyz}, because an observer
   * serves all requests.
   */
  private static final String NON_LEARNER = "non_learner";

  private static final String NO_LEADER = "etcdserver: leader changed";
  private static final String NO_SPACE = "NOSPACE";

  private final ResponseHeaders responseHeaders;
  private final KvStore store;
  private final ClusterView cluster;
  private final EventLoopMonitor loopMonitor;

  HealthEndpoints(
      ResponseHeaders responseHeaders,
      KvStore store,
      ClusterView cluster,
      EventLoopMonitor loopMonitor) {
    this.store = store;
    this.cluster = cluster;
    this.loopMonitor = loopMonitor;
    this.responseHeaders = responseHeaders;
  }

  boolean handles(String path) {
    return path.equals("/health") || !checks(path).isEmpty();
  }

  private static List<String> checks(String path) {
    if (path.equals("/readyz/" + NON_LEARNER)) {
      return List.of(NON_LEARNER);
    }
    if (path.startsWith("/livez")) {
      return checks(LIVENESS_CHECKS, path.substring("/livez".length()));
    }
    return path.startsWith("/readyz")
        ? checks(READINESS_CHECKS, path.substring("/readyz".length()))
        : List.of();
  }

  private static List<String> checks(List<String> all, String subpath) {
    return subpath.isEmpty()
        ? all
        : all.stream().filter(check -> subpath.equals("/" + check)).toList();
  }

  void handle(HttpServerRequest request) {
    HttpServerResponse response = request.response();
    response.putHeader("Content-Type", InfoEndpoints.TEXT);
    String serializableFailure = checkSerializableRead();
    if (request.path().equals("/health")) {
      if (store.lacksDiskSpace() && !request.params().getAll("exclude").contains(NO_SPACE)) {
        respond(response, NO_SPACE);
        return;
      }
      boolean isSerializable = "true".equals(request.getParam("serializable"));
      (isSerializable || !serializableFailure.isEmpty()
              ? completedFuture(serializableFailure)
              : checkLinearizableRead())
          .thenAccept(failure -> respond(response, failure));
      return;
    }
    boolean isRoot = request.path().lastIndexOf('/') == 0;
    List<String> excluded = isRoot ? request.params().getAll("exclude") : List.of();
    List<String> checks =
        checks(request.path()).stream().filter(check -> !excluded.contains(check)).toList();
    String learnerFailure =
        checks.contains(NON_LEARNER) && isObserver() ? "this member is an observer" : "";
    boolean isVerbose = request.params().contains("verbose");
    (checks.contains(LINEARIZABLE_READ) ? checkLinearizableRead() : completedFuture(""))
        .thenAccept(
            failure ->
                respond(
                    response,
                    checks,
                    Map.of(
                        SERIALIZABLE_READ,
                        serializableFailure,
                        LINEARIZABLE_READ,
                        failure,
                        NON_LEARNER,
                        learnerFailure),
                    isVerbose));
  }

  private boolean isObserver() {
    long self = responseHeaders.raftStatus().memberId();
    return cluster.view().members().stream()
        .anyMatch(member -> member.id() == self && member.role() == Role.OBSERVER);
  }

  private String checkSerializableRead() {
    List<String> stuck = loopMonitor.stuckProtocols();
    return stuck.isEmpty() ? "" : "stuck event loop: " + String.join(", ", stuck);
  }

  /** Runs a read index. Completes with the failure reason, or with an empty string on success. */
  private CompletableFuture<String> checkLinearizableRead() {
    if (store.isOutOfService()) {
      return completedFuture("this member is stalled; check its disk");
    }
    if (!responseHeaders.hasLeader()) {
      return completedFuture(NO_LEADER);
    }
    // A partitioned member keeps reporting its leader for a while, so confirm with a majority.
    return responseHeaders
        .readIndex()
        .orTimeout(READ_INDEX_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .handle((ignored, failure) -> failure == null ? "" : "etcdserver: request timed out");
  }

  private static void respond(HttpServerResponse response, String failure) {
    String reason =
        switch (failure) {
          case "" -> "";
          case NO_LEADER -> "RAFT NO LEADER";
          case NO_SPACE -> "ALARM NOSPACE";
          default -> "QGET ERROR:" + failure;
        };
    response
        .setStatusCode(failure.isEmpty() ? 200 : 503)
        .end("{\"health\":\"%s\",\"reason\":\"%s\"}".formatted(failure.isEmpty(), reason));
  }

  /**
   * @param failures the failure reason by check name; empty or absent if the check passed
   */
  private static void respond(
      HttpServerResponse response,
      List<String> checks,
      Map<String, String> failures,
      boolean isVerbose) {
    String lines =
        checks.stream()
            .map(
                check ->
                    !failures.getOrDefault(check, "").isEmpty()
                        ? "[-]%s failed: %s\n".formatted(check, failures.get(check))
                        : "[+]%s ok\n".formatted(check))
            .collect(Collectors.joining());
    boolean isHealthy =
        checks.stream().allMatch(check -> failures.getOrDefault(check, "").isEmpty());
    response
        .setStatusCode(isHealthy ? 200 : 503)
        .end((isVerbose || !isHealthy ? lines : "") + (isHealthy ? "ok\n" : ""));
  }
}
