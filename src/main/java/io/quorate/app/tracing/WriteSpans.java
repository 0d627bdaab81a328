package io.quorate.app.tracing;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.quorate.server.Failures;
import io.quorate.server.NotAppliedException;
import io.quorate.server.monitoring.CommandNames;
import io.quorate.server.tracing.WriteTrace;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.mvcc.KeyOutcome;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * The span of one write, with a child span for each phase that it reached. Phases only record a
 * timestamp; their spans are created at the end, off the Raft thread. Timestamps are nanoseconds
 * since the Unix epoch.
 */
final class WriteSpans implements WriteTrace {
  private static final long NOT_REACHED = 0;

  private final Tracer tracer;
  private final long startedNanos = ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now());
  private final long epochOffsetNanos = startedNanos - System.nanoTime();
  private final Span write;
  private volatile long proposedNanos = NOT_REACHED;
  private volatile long applyingNanos = NOT_REACHED;

  private WriteSpans(Tracer tracer, Span.Builder builder) {
    this.tracer = tracer;
    write = builder.name("quorate.write").startTimestamp(startedNanos, NANOSECONDS).start();
  }

  static WriteTrace start(Tracer tracer, Span.Builder builder, Command command) {
    var started = new WriteSpans(tracer, builder);
    if (!MicrometerTracer.isSampled(started.write)) {
      return WriteTrace.NONE;
    }
    started.write.tag("quorate.kind", CommandNames.of(command));
    return started;
  }

  @Override
  public void onProposed() {
    proposedNanos = nowNanos();
  }

  @Override
  public void onApplyStarted() {
    applyingNanos = nowNanos();
  }

  @Override
  public void end(@Nullable Outcome outcome, @Nullable Throwable failure) {
    long applying = applyingNanos;
    long proposed = proposedNanos;
    long ended = nowNanos();
    phase("quorate.queue", startedNanos, proposed == NOT_REACHED ? ended : proposed);
    phase("quorate.replicate", proposed, applying == NOT_REACHED ? ended : applying);
    phase("quorate.apply", applying, ended);
    String result = outcome == null ? nameOf(failure) : nameOf(outcome);
    if (outcome == null) {
      write.error(new SpanError(result));
    }
    write.tag("quorate.outcome", result).end(ended, NANOSECONDS);
  }

  private void phase(String name, long fromNanos, long toNanos) {
    if (fromNanos != NOT_REACHED) {
      tracer
          .spanBuilder()
          .setParent(write.context())
          .name(name)
          .startTimestamp(fromNanos, NANOSECONDS)
          .start()
          .end(toNanos, NANOSECONDS);
    }
  }

  private static String nameOf(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Rejected rejected -> rejected.code().name();
      case Outcome.MultiRejected several -> several.rejection().code().name();
      case Outcome.OfKeys(long revision, KeyOutcome.Rejected refused) -> refused.error().name();
      default -> "OK";
    };
  }

  private static String nameOf(@Nullable Throwable failure) {
    return failure != null && Failures.causeOf(failure) instanceof NotAppliedException rejection
        ? rejection.reason().name()
        : "UNKNOWN";
  }

  private long nowNanos() {
    return System.nanoTime() + epochOffsetNanos;
  }
}
