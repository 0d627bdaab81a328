package io.quorate.client.internal.support;

import java.util.concurrent.TimeUnit;

/** Measures the time elapsed since it was started. */
public interface Stopwatch {
  long elapsedMs();

  /**
   * Starts a stopwatch that reports the larger of monotonic and wall-clock elapsed time. Linux's
   * monotonic clock stops while the machine is suspended, and the wall clock can be set back.
   * Overestimating is safe: it only reports a lock as lost too early.
   */
  static Stopwatch begin() {
    long monotonicNanos = System.nanoTime();
    long wallMs = System.currentTimeMillis();
    return () ->
        Math.max(
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - monotonicNanos),
            System.currentTimeMillis() - wallMs);
  }
}
