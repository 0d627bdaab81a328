package io.quorate.consensus.microraft;

import io.microraft.executor.RaftNodeExecutor;
import io.quorate.consensus.microraft.node.RaftExecutor;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The executor and clock given to MicroRaft.
 *
 * <p>MicroRaft's heartbeat settings are whole seconds, which is too coarse (workaround 1). Its
 * clock therefore runs faster, and its delays are divided by the same factor: 1 scaled second is
 * 1/4 of the election timeout.
 *
 * <p>While the Raft thread is stalled on CPU or disk, it receives no heartbeats, which MicroRaft
 * would take for failures of its peers. The clock therefore counts only a small part of such a
 * pause, and a timer that fires late yields to the frames that arrived in the meantime (workaround
 * 30).
 *
 * <p>Confined to the Raft thread.
 */
final class ScaledTimeExecutor implements RaftNodeExecutor {
  private static final long SCALED_MILLIS_PER_ELECTION_TIMEOUT = TimeUnit.SECONDS.toMillis(4);

  /** Clock origin. Far from 0, which MicroRaft would read as a heartbeat received at time 0. */
  private static final long BASE_MILLIS = 1_000_000_000L;

  /**
   * Lower bound for the gap between two calls of {@link #advanceClock} that counts as a thread
   * stall.
   */
  private static final long MIN_STALL_MILLIS = 100;

  private static final long LATE_TIMER_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Extra delay of a late timer, long enough for the event loop to poll its sockets first. */
  private static final long LATE_TIMER_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final RaftExecutor thread;
  private final Consumer<Runnable> taskRunner;
  private final Consumer<Runnable> deferredTaskWrapper;
  private final long electionTimeoutMillis;
  private final long maxClockStepNanos;
  private long lastAdvanceNanos;
  private long elapsedNanos;
  private boolean executeNextInline;
  private boolean clockStopped;
  private long skippedMillis;

  /**
   * @param taskRunner runs every MicroRaft task
   * @param deferredTaskWrapper wraps {@code taskRunner} for the tasks that MicroRaft submits or
   *     schedules itself
   */
  ScaledTimeExecutor(
      RaftExecutor thread,
      Consumer<Runnable> taskRunner,
      Consumer<Runnable> deferredTaskWrapper,
      Duration electionTimeout) {
    this.thread = thread;
    this.taskRunner = taskRunner;
    this.deferredTaskWrapper = deferredTaskWrapper;
    this.electionTimeoutMillis = electionTimeout.toMillis();
    this.maxClockStepNanos =
        TimeUnit.MILLISECONDS.toNanos(Math.max(MIN_STALL_MILLIS, electionTimeoutMillis / 4));
    this.lastAdvanceNanos = thread.nanoTime();
  }

  /**
   * Runs {@code task}; the first task that it passes to {@link #execute} runs immediately instead
   * of being queued, since the caller is already on the Raft thread.
   */
  void runInline(Runnable task) {
    executeNextInline = true;
    try {
      task.run();
    } finally {
      executeNextInline = false;
    }
  }

  /** Runs {@code task} with MicroRaft's clock held at its origin. */
  void withClockStopped(Runnable task) {
    clockStopped = true;
    try {
      task.run();
    } finally {
      clockStopped = false;
    }
  }

  /** Moves MicroRaft's clock forward by the given scaled time. */
  void skipAhead(long time, TimeUnit unit) {
    skippedMillis += unit.toMillis(time);
  }

  @Override
  public void execute(Runnable task) {
    if (executeNextInline) {
      executeNextInline = false;
      taskRunner.accept(task);
    } else {
      thread.execute(() -> taskRunner.accept(task));
    }
  }

  @Override
  public void submit(Runnable task) {
    thread.execute(() -> deferredTaskWrapper.accept(() -> taskRunner.accept(task)));
  }

  @Override
  public void schedule(Runnable task, long delay, TimeUnit unit) {
    long delayNanos =
        unit.toNanos(delay) * electionTimeoutMillis / SCALED_MILLIS_PER_ELECTION_TIMEOUT;
    long dueNanos = thread.nanoTime() + delayNanos;
    Runnable wrapped = () -> deferredTaskWrapper.accept(() -> taskRunner.accept(task));
    thread.schedule(
        () -> {
          if (thread.nanoTime() - dueNanos > LATE_TIMER_THRESHOLD_NANOS) {
            thread.schedule(wrapped, LATE_TIMER_DELAY_NANOS);
          } else {
            wrapped.run();
          }
        },
        delayNanos);
  }

  /**
   * Advances the clock by the time since the last call, capped to discount stalls. Must be called
   * frequently.
   */
  void advanceClock() {
    long now = thread.nanoTime();
    elapsedNanos += Math.min(now - lastAdvanceNanos, maxClockStepNanos);
    lastAdvanceNanos = now;
  }

  private long millis() {
    advanceClock();
    long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(elapsedNanos);
    return clockStopped
        ? BASE_MILLIS
        : BASE_MILLIS
            + skippedMillis
            + elapsedMillis * SCALED_MILLIS_PER_ELECTION_TIMEOUT / electionTimeoutMillis;
  }

  Clock clock() {
    return new Clock() {
      @Override
      public long millis() {
        return ScaledTimeExecutor.this.millis();
      }

      @Override
      public Instant instant() {
        return Instant.ofEpochMilli(millis());
      }

      @Override
      public ZoneId getZone() {
        return ZoneOffset.UTC;
      }

      @Override
      public Clock withZone(ZoneId zone) {
        return this;
      }
    };
  }
}
