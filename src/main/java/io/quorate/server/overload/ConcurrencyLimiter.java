package io.quorate.server.overload;

import io.quorate.server.env.Environment;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Limits how many virtual threads do CPU-bound work at a time, admitting them in FIFO order.
 * Virtual threads are not preempted, so thousands of them would otherwise leave no CPU for
 * requests. Thread-safe.
 */
public final class ConcurrencyLimiter {
  private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Semaphore permits;

  /** Real time: it matters only under contention, which the single-threaded simulation lacks. */
  private volatile long sliceStartNanos = Environment.SYSTEM.nanoTime();

  /**
   * @param maxConcurrency the number of threads that may hold a permit at a time
   */
  public ConcurrencyLimiter(int maxConcurrency) {
    permits = new Semaphore(maxConcurrency, true);
  }

  /** Creates a limiter with one permit for every two CPUs, and at least one. */
  public static ConcurrencyLimiter forHalfOfCpus() {
    return new ConcurrencyLimiter(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
  }

  /** Acquires a permit, waiting indefinitely. The caller must {@link #release} it. */
  public void acquire() {
    boolean uncontended = permits.availablePermits() > 0;
    permits.acquireUninterruptibly();
    if (!uncontended) {
      yieldToNewerThreads();
    }
  }

  /**
   * Acquires a permit, waiting up to {@code timeout}.
   *
   * @return false if the wait timed out
   */
  public boolean acquire(Duration timeout) throws InterruptedException {
    if (permits.tryAcquire(0, TimeUnit.NANOSECONDS)) {
      return true;
    }
    boolean acquired = permits.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS);
    if (acquired) {
      yieldToNewerThreads();
    }
    return acquired;
  }

  public void release() {
    permits.release();
  }

  /**
   * Parks briefly to let newer requests run first: the releasing thread has scheduled this one on
   * its own carrier thread, ahead of them, and a member with 1 CPU has no other. The permit is
   * unused meanwhile, so short tasks share a time slice. Otherwise a busy scheduler would pass only
   * a few of them per second.
   */
  private void yieldToNewerThreads() {
    if (Environment.SYSTEM.nanoTime() - sliceStartNanos >= TIME_SLICE_NANOS) {
      LockSupport.parkNanos(1);
      sliceStartNanos = Environment.SYSTEM.nanoTime();
    }
  }
}
