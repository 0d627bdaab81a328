package io.quorate.protocol.etcd;

import io.netty.channel.Channel;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.server.kv.KvStore;
import io.quorate.state.Migration;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.grpc.common.GrpcStatus;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Locks out etcd clients until a migration from etcd has taken over. A client that knows the
 * addresses of both clusters then uses only etcd. Liveness probes and metrics are still served.
 * Thread-safe.
 */
final class TakeoverGate {
  private static final String HEALTH_SERVICE_PATH = "/grpc.health.v1.Health/";

  private final KvStore store;

  /** The open connections that were accepted while clients were served. */
  private final Set<Channel> served = ConcurrentHashMap.newKeySet();

  TakeoverGate(KvStore store) {
    this.store = store;
  }

  static EtcdException rejection() {
    return EtcdException.serverError(GrpcStatus.UNAVAILABLE, Migration.KEYS_READ_ONLY_DETAIL);
  }

  /** Called for each new connection, before its pipeline is configured. */
  void onAccepted(Channel channel) {
    if (store.isServing()) {
      served.add(channel);
      channel.closeFuture().addListener(closed -> served.remove(channel));
    } else {
      HandshakeDelay.install(channel, store::isServing);
    }
  }

  /** Ends the watches and keep-alives that were open when the migration started. */
  void closeServedConnections() {
    if (!store.isServing()) {
      served.forEach(Channel::close);
    }
  }

  /** Responds with an error and returns true if the request must not be served yet. */
  boolean rejects(HttpServerRequest request) {
    if (store.isServing()) {
      return false;
    }
    if (request.connection() instanceof HttpServerConnection connection) {
      // This client sends requests without waiting for the handshake.
      HandshakeDelay.cancel(connection.channelHandlerContext().channel());
    }
    String path = String.valueOf(request.path());
    String contentType = String.valueOf(request.getHeader("Content-Type"));
    if (contentType.startsWith("application/grpc") && !path.startsWith(HEALTH_SERVICE_PATH)) {
      request
          .response()
          .putHeader("content-type", "application/grpc")
          .putHeader("grpc-status", String.valueOf(GrpcStatus.UNAVAILABLE.code))
          .putHeader("grpc-message", rejection().text())
          .end();
    } else if (path.startsWith("/v3")) {
      JsonGatewayHandler.sendError(request.response(), rejection());
    } else if (path.equals("/health")) {
      request.response().setStatusCode(503).end("{\"health\":\"false\",\"reason\":\"MIGRATING\"}");
    } else if (path.equals("/readyz")) {
      request.response().setStatusCode(503).end(Migration.KEYS_READ_ONLY_DETAIL + "\n");
    } else {
      return false;
    }
    return true;
  }
}
