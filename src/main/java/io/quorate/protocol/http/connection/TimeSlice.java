package io.quorate.protocol.http.connection;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Cooperative time slicing for virtual threads: tracks how long a thread has run without blocking.
 * Virtual threads are not preempted, and one whose client sends and reads quickly never blocks, so
 * a few such clients could starve all others.
 *
 * <p>A thread parks after running for 1 ms. The pause grows with the number of throttled threads,
 * so that together they get 2/3 of the CPUs. {@link Thread#yield} does not help, because it
 * requeues the thread on its own carrier, ahead of every request that has arrived since.
 *
 * <p>A slice is elapsed time, so one contended lock can use up those of hundreds of threads that
 * have little work. An instance's first pause is therefore short. Its limit doubles with each pause
 * that reaches it, and is reset after 1 s without a pause.
 *
 * <p>The cost of the short first pauses is that a new flood can saturate the CPUs for a few
 * seconds.
 *
 * <p>An instance is used by one thread at a time.
 */
public final class TimeSlice {
  private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_CHARGED_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Number of threads that are currently throttled. */
  private static final AtomicInteger THROTTLED_THREADS = new AtomicInteger();

  /** A longer gap between two tasks means that the thread has blocked. */
  private static final long BLOCKED_GAP_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /** The current thread's time slice, if it has one. */
  private static final ThreadLocal<TimeSlice> CURRENT = new ThreadLocal<>();

  private final LongSupplier nanoTime;
  private final LongConsumer parkNanos;
  private long startNanos;
  private long taskEndNanos;
  private long pauseEndNanos;
  private long pauseLimitNanos = MAX_FIRST_PAUSE_NANOS;

  public TimeSlice() {
    this(System::nanoTime, LockSupport::parkNanos);
  }

  TimeSlice(LongSupplier nanoTime, LongConsumer parkNanos) {
    this.nanoTime = nanoTime;
    this.parkNanos = parkNanos;
    restart();
  }

  /** Binds this time slice to the current thread, for {@link #onBlocked}, and restarts it. */
  void bindToCurrentThread() {
    CURRENT.set(this);
    restart();
  }

  /** Restarts the current thread's time slice after the thread has blocked and released the CPU. */
  static void onBlocked() {
    TimeSlice slice = CURRENT.get();
    if (slice != null) {
      slice.restart();
    }
  }

  /** Restarts the time slice. Call after the thread has blocked. */
  public void restart() {
    startNanos = nanoTime.getAsLong();
    taskEndNanos = startNanos;
  }

  /**
   * Marks the end of a task, when it is unknown whether the thread will block before the next one.
   */
  public void endTask() {
    taskEndNanos = nanoTime.getAsLong();
  }

  /**
   * Marks the start of the task that follows {@link #endTask}. Throttles the thread unless it has
   * blocked in between.
   */
  public void beginTask() {
    if (nanoTime.getAsLong() - taskEndNanos > BLOCKED_GAP_NANOS) {
      restart();
    } else {
      throttle();
    }
  }

  /** Returns the time since the thread last blocked. */
  long usedNanos() {
    return nanoTime.getAsLong() - startNanos;
  }

  /** Parks the thread if its time slice is used up. Call between tasks. */
  public void throttle() {
    long usedNanos = usedNanos();
    if (usedNanos < SLICE_NANOS) {
      return;
    }
    if (nanoTime.getAsLong() - pauseEndNanos > MAX_PAUSE_NANOS) {
      pauseLimitNanos = MAX_FIRST_PAUSE_NANOS;
    }
    int throttledThreads = THROTTLED_THREADS.incrementAndGet();
    try {
      long pauseNanos =
          pauseNanos(Math.min(usedNanos, MAX_CHARGED_NANOS), throttledThreads, PROCESSORS);
      if (pauseNanos >= pauseLimitNanos) {
        pauseNanos = pauseLimitNanos;
        pauseLimitNanos *= 2;
      }
      parkNanos.accept(pauseNanos);
    } finally {
      THROTTLED_THREADS.decrementAndGet();
    }
    restart();
    if (throttledThreads > PROCESSORS) { // otherwise it has only yielded
      pauseEndNanos = startNanos;
    }
  }

  static long pauseNanos(long usedNanos, int throttledThreads, int processors) {
    return throttledThreads <= processors
        ? 1
        : Math.min(MAX_PAUSE_NANOS, usedNanos * throttledThreads * 3 / 2 / processors);
  }
}
