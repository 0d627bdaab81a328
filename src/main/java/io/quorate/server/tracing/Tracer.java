package io.quorate.server.tracing;

import io.quorate.state.Command;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Starts the spans of requests and writes. Thread-safe; only a traced handler blocks. */
public interface Tracer {
  /** Records nothing and allocates nothing. */
  Tracer OFF = new Tracer() {};

  /**
   * Starts the span of an RPC, continuing the caller's trace if the metadata carries a trace
   * context.
   *
   * @param service the fully qualified service name, such as {@code etcdserverpb.KV}
   * @param metadata looks up a request header by name
   */
  default RequestTrace startRpc(
      String service, String method, Function<String, @Nullable String> metadata) {
    return RequestTrace.NONE;
  }

  /**
   * Runs {@code handler} in the span of an HTTP request that has arrived as a call on a WebSocket.
   *
   * @param resource the first segment of the path
   * @param handler returns the response's status, and so does this method
   */
  default int traceCall(
      String method,
      String resource,
      Function<String, @Nullable String> headers,
      IntSupplier handler) {
    return handler.getAsInt();
  }

  /** Starts the trace of a write, as a child of the current thread's request span, if any. */
  default WriteTrace startWrite(Command command) {
    return WriteTrace.NONE;
  }

  /** Starts a new trace for a write whose protocol carries no trace context. */
  default WriteTrace startRootWrite(Command command) {
    return WriteTrace.NONE;
  }
}
