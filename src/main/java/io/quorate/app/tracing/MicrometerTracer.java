package io.quorate.app.tracing;

import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer.SpanInScope;
import io.micrometer.tracing.propagation.Propagator;
import io.quorate.server.tracing.RequestTrace;
import io.quorate.server.tracing.Tracer;
import io.quorate.server.tracing.WriteTrace;
import io.quorate.state.Command;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Implements the server's tracing port. A thread's request is Micrometer's current span. */
final class MicrometerTracer implements Tracer {
  /** The status codes that OpenTelemetry's gRPC conventions classify as server errors. */
  private static final Set<String> SERVER_ERRORS =
      Set.of(
          "UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS");

  private final io.micrometer.tracing.Tracer delegate;
  private final Propagator propagator;

  MicrometerTracer(io.micrometer.tracing.Tracer delegate, Propagator propagator) {
    this.delegate = delegate;
    this.propagator = propagator;
  }

  /** Starts a server span, continuing the trace in the {@code traceparent} header, if any. */
  Span startServerSpan(String name, Function<String, @Nullable String> headers) {
    return propagator
        .extract(headers, (carrier, header) -> carrier.apply(header))
        .kind(Span.Kind.SERVER)
        .name(name)
        .start();
  }

  /** Makes {@code span} this thread's current span until the returned scope is closed. */
  SpanInScope enter(Span span) {
    return delegate.withSpan(span);
  }

  static boolean isSampled(Span span) {
    return Boolean.TRUE.equals(span.context().sampled());
  }

  @Override
  public RequestTrace startRpc(
      String service, String method, Function<String, @Nullable String> metadata) {
    Span span = startServerSpan(service + "/" + method, metadata);
    return isSampled(span) ? new Rpc(span.tag("rpc.system.name", "grpc")) : RequestTrace.NONE;
  }

  @Override
  public int traceCall(
      String method,
      String resource,
      Function<String, @Nullable String> headers,
      IntSupplier handler) {
    Span span = startServerSpan(method, headers);
    int status = HttpSpans.SERVER_ERROR;
    try (SpanInScope scope = enter(span)) {
      status = handler.getAsInt();
      return status;
    } finally {
      HttpSpans.end(span, method, resource, status);
    }
  }

  @Override
  public WriteTrace startWrite(Command command) {
    Span request = delegate.currentSpan();
    return request != null && isSampled(request)
        ? WriteSpans.start(delegate, delegate.spanBuilder().setParent(request.context()), command)
        : WriteTrace.NONE;
  }

  @Override
  public WriteTrace startRootWrite(Command command) {
    return WriteSpans.start(delegate, delegate.spanBuilder().setNoParent(), command);
  }

  private final class Rpc implements RequestTrace {
    private final Span span;
    private String status = "OK";

    Rpc(Span span) {
      this.span = span;
    }

    @Override
    public void run(Runnable task) {
      try (SpanInScope scope = enter(span)) {
        task.run();
      }
    }

    @Override
    public void fail(String error) {
      status = error;
    }

    @Override
    public void end() {
      if (SERVER_ERRORS.contains(status)) {
        span.error(new SpanError(status));
      }
      span.tag("rpc.response.status_code", status).end();
    }
  }
}
