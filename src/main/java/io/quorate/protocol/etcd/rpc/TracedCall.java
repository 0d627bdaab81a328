package io.quorate.protocol.etcd.rpc;

import com.google.protobuf.Message;
import io.quorate.server.tracing.RequestTrace;
import io.quorate.server.tracing.Tracers;
import io.vertx.core.MultiMap;

/** Wraps a unary call in its tracing span. Confined to the connection's event loop. */
public final class TracedCall<Q extends Message> implements ActiveCall<Q> {
  private final RequestTrace trace;
  private final ResponseStream<?> responses;
  private final ActiveCall<Q> delegate;

  private TracedCall(RequestTrace trace, ResponseStream<?> responses, ActiveCall<Q> delegate) {
    this.trace = trace;
    this.responses = responses;
    this.delegate = delegate;
  }

  /**
   * Starts the span of a call. A stream has none, since it may stay open for days, and neither has
   * a health check.
   */
  public static RequestTrace start(RpcMethod<?, ?> rpc, MultiMap headers) {
    return rpc.method().isClientStreaming()
            || rpc.method().isServerStreaming()
            || rpc.service().equals("grpc.health.v1.Health")
        ? RequestTrace.NONE
        : Tracers.current().startRpc(rpc.service(), rpc.method().getName(), headers::get);
  }

  /** Wraps {@code delegate}, or returns it unchanged if the call is not sampled. */
  public static <Q extends Message> ActiveCall<Q> wrap(
      RequestTrace trace, ResponseStream<?> responses, ActiveCall<Q> delegate) {
    return trace == RequestTrace.NONE ? delegate : new TracedCall<>(trace, responses, delegate);
  }

  @Override
  public void onRequest(Q request) {
    trace.run(() -> delegate.onRequest(request));
  }

  @Override
  public void onHalfClose() {
    delegate.onHalfClose();
  }

  @Override
  public void onReady() {
    delegate.onReady();
  }

  @Override
  public void onClose() {
    // Deferred, because an error is reported only after the call is closed.
    responses.execute(trace::end);
    delegate.onClose();
  }
}
