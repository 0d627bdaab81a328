package io.quorate.protocol.http.connection;

import io.quorate.server.overload.OverloadCause;
import io.quorate.server.overload.RequestClass;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Gives the calls of one WebSocket access to their port's scheduler. Thread-safe. */
public final class CallConnection {
  private static final CompletableFuture<Boolean> IN_TIME = CompletableFuture.completedFuture(true);

  private final LimitedHttpProtocol port;
  private final HttpConnection connection;

  private CallConnection(LimitedHttpProtocol port, HttpConnection connection) {
    this.port = port;
    this.connection = connection;
  }

  /** Returns empty if the connection has closed, or is not one of HTTP/1.1. */
  public static Optional<CallConnection> of(ApiRequest upgrade) {
    HttpProcessor processor = HttpProcessor.of(upgrade);
    HttpConnection connection = processor == null ? null : processor.connection();
    if (processor == null || connection == null) {
      return Optional.empty();
    }
    connection.carriesCalls = true;
    return Optional.of(new CallConnection(processor.port(), connection));
  }

  /**
   * Queues a call like a request on a connection that is in use, if the CPUs are overloaded.
   *
   * @return completes when the call may start; with false if it has waited too long
   */
  public CompletableFuture<Boolean> schedule(RequestClass requestClass) {
    RequestScheduler scheduler = port.scheduler();
    long nowNanos = System.nanoTime();
    if (!scheduler.isCongested(nowNanos)) {
      return IN_TIME;
    }
    return scheduler
        .enqueue(nowNanos, RequestScheduler.priorityOnUsedConnection(requestClass))
        .thenApply(
            start -> {
              if (start != RequestScheduler.Start.PROMPT) {
                port.overload().onOverload(OverloadCause.CPU);
              }
              return start != RequestScheduler.Start.TIMED_OUT;
            });
  }

  /** Ends the connection without a close frame, which also fails a blocked write. */
  public void disconnect() {
    connection.shutDown();
  }
}
