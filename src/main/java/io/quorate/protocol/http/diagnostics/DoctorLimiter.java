package io.quorate.protocol.http.diagnostics;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Admits one run of the {@link Doctor} at a time. It scans the tree, and every open console
 * requests it, so concurrent runs could take all CPUs. Thread-safe.
 */
final class DoctorLimiter {
  private final Semaphore permit = new Semaphore(1, true);
  private final Duration maxWait;

  DoctorLimiter(Duration maxWait) {
    this.maxWait = maxWait;
  }

  /**
   * @throws Problem 429 if earlier runs do not finish in time
   */
  DoctorReport run(Supplier<DoctorReport> checks) {
    try {
      if (!permit.tryAcquire(maxWait.toNanos(), TimeUnit.NANOSECONDS)) {
        throw Problems.throttled("this member is running the checks for another request");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Problems.throttled("this member is shutting down");
    }
    try {
      return checks.get();
    } finally {
      permit.release();
    }
  }
}
