package io.quorate.protocol.etcd;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The plaintext HTTP port for probes and Prometheus, like etcd's {@code --listen-metrics-urls}. It
 * needs no authentication, and therefore serves no call of the etcd API.
 */
final class MetricsPort {
  static final int MAX_CONNECTIONS = 128;

  /** Longer than the usual scrape intervals, so that Prometheus can reuse its connection. */
  private static final int IDLE_TIMEOUT_SECONDS = 90;

  private final InfoEndpoints endpoints;
  private final TakeoverGate takeoverGate;
  private final AtomicInteger connections = new AtomicInteger();

  MetricsPort(InfoEndpoints endpoints, TakeoverGate takeoverGate) {
    this.takeoverGate = takeoverGate;
    this.endpoints = endpoints;
  }

  HttpServer createServer(Vertx vertx, String address, int port) {
    return vertx
        .createHttpServer(
            new HttpServerOptions()
                .setHost(address)
                .setPort(port)
                .setHttp2ClearTextEnabled(false)
                .setIdleTimeout(IDLE_TIMEOUT_SECONDS))
        .connectionHandler(this::onConnection)
        .exceptionHandler(failure -> {}) // a malformed request must not fill the log
        .requestHandler(
            request -> {
              if (!endpoints.isMonitoring(request.path())) {
                InfoEndpoints.sendNotFound(request.response());
              } else if (!takeoverGate.rejects(request)) {
                endpoints.handle(request);
              }
            });
  }

  private void onConnection(HttpConnection connection) {
    connection.closeHandler(closed -> connections.decrementAndGet());
    if (connections.incrementAndGet() > MAX_CONNECTIONS) {
      connection.close();
    }
  }
}
