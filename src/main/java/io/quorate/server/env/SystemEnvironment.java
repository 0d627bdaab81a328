package io.quorate.server.env;

import io.quorate.consensus.CriticalThreads;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.LiveHeapMonitor;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;

/** Real threads and real time. Thread-safe. */
public record SystemEnvironment(HeapSize heap) implements Environment {
  private static final long IDLE_THREAD_SECONDS = 10;
  private static final SecureRandom RANDOM = new SecureRandom();

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public RandomGenerator random() {
    return RANDOM;
  }

  @Override
  public LiveHeapMonitor.Jvm jvm() {
    return new LiveHeapMonitor.Jvm();
  }

  @Override
  public void start(String name, Loop loop) {
    Runnable steps =
        () -> {
          while (loop.step()) {}
        };
    CriticalThreads.register(daemon(name).unstarted(steps)).start();
  }

  @Override
  public ScheduledExecutorService newScheduler(String name) {
    return scheduler(daemon(name).factory());
  }

  @Override
  public ScheduledExecutorService newCriticalScheduler(String name) {
    return scheduler(CriticalThreads.registeringFactory(daemon(name).factory()));
  }

  @Override
  public ExecutorService newPool(String name, int threads, long stackBytes) {
    var pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_THREAD_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            daemon(name).stackSize(stackBytes).factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  @Override
  public ExecutorService newVirtualThreadPerTaskExecutor() {
    return Executors.newVirtualThreadPerTaskExecutor();
  }

  @Override
  public Lock newPriorityLock() {
    return new PriorityLock();
  }

  @Override
  public Executor delayedExecutor(long delay, TimeUnit unit) {
    return CompletableFuture.delayedExecutor(delay, unit);
  }

  @Override
  public Executor delayedExecutor(long delay, TimeUnit unit, Executor executor) {
    return CompletableFuture.delayedExecutor(delay, unit, executor);
  }

  @Override
  public <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long timeout, TimeUnit unit) {
    return future.completeOnTimeout(value, timeout, unit);
  }

  @Override
  public boolean await(Future<?> future, long timeoutNanos) throws InterruptedException {
    try {
      future.get(timeoutNanos, TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  @Override
  public void sleep(long millis) throws InterruptedException {
    Thread.sleep(millis);
  }

  private static ScheduledExecutorService scheduler(ThreadFactory factory) {
    var scheduler = new ScheduledThreadPoolExecutor(1, factory);
    scheduler.setRemoveOnCancelPolicy(true);
    scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return scheduler;
  }

  private static Thread.Builder.OfPlatform daemon(String name) {
    return Thread.ofPlatform().name(name).daemon();
  }

  /**
   * A platform thread does not stay in this lock's queue. Each virtual thread ahead of it would
   * first need a carrier thread, and there may be thousands.
   */
  private static final class PriorityLock extends ReentrantLock {
    private static final long serialVersionUID = 1L;
    private static final long RETRY_MS = 1;

    @Override
    public void lock() {
      if (Thread.currentThread().isVirtual()) {
        super.lock();
        return;
      }
      try {
        while (!tryLock() && !tryLock(RETRY_MS, TimeUnit.MILLISECONDS)) {}
      } catch (InterruptedException e) {
        super.lock();
        Thread.currentThread().interrupt();
      }
    }
  }
}
