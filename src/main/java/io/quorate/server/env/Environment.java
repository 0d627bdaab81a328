package io.quorate.server.env;

import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.LiveHeapMonitor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.random.RandomGenerator;

/**
 * The source of a server's threads, timers, randomness and heap size. The deterministic simulation
 * replaces it, so the server must get them nowhere else. Thread-safe.
 */
public interface Environment {
  /** The environment of this JVM. */
  Environment SYSTEM = new SystemEnvironment(HeapSize.ofThisJvm());

  /** See {@link System#nanoTime}. */
  long nanoTime();

  /** Returns a generator that is fit for secrets. */
  RandomGenerator random();

  HeapSize heap();

  LiveHeapMonitor.Jvm jvm();

  /** Runs {@code loop} on a new thread, without which the member cannot run. */
  void start(String name, Loop loop);

  /** Returns a single thread. A shutdown discards its delayed tasks. */
  ScheduledExecutorService newScheduler(String name);

  /** Like {@link #newScheduler}, for a thread without which the member cannot run. */
  ScheduledExecutorService newCriticalScheduler(String name);

  /**
   * Returns a pool whose threads exist only while there is work.
   *
   * @param stackBytes 0 for the default
   */
  ExecutorService newPool(String name, int threads, long stackBytes);

  ExecutorService newVirtualThreadPerTaskExecutor();

  /**
   * Returns a reentrant lock at which platform threads do not wait behind queued virtual threads.
   */
  Lock newPriorityLock();

  /** See {@link CompletableFuture#delayedExecutor(long, TimeUnit)}. */
  Executor delayedExecutor(long delay, TimeUnit unit);

  /** See {@link CompletableFuture#delayedExecutor(long, TimeUnit, Executor)}. */
  Executor delayedExecutor(long delay, TimeUnit unit, Executor executor);

  /** See {@link CompletableFuture#completeOnTimeout}. */
  <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long timeout, TimeUnit unit);

  /**
   * Blocks until {@code future} is done or the timeout has passed. Returns whether it succeeded.
   */
  boolean await(Future<?> future, long timeoutNanos) throws InterruptedException;

  void sleep(long millis) throws InterruptedException;
}
