package io.quorate.consensus.microraft;

import io.quorate.consensus.microraft.Simulation.SimThread;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** An executor on one simulated thread. A task that throws fails the run. */
final class SimExecutor extends AbstractExecutorService implements ScheduledExecutorService {
  final SimThread thread;
  private final LongSupplier wakeupNanos;
  private final ArrayDeque<Runnable> ready = new ArrayDeque<>();
  private boolean isShutdown;

  /**
   * @param wakeupNanos supplies the time from a task being due to its start
   */
  SimExecutor(SimThread thread, LongSupplier wakeupNanos) {
    this.thread = thread;
    this.wakeupNanos = wakeupNanos;
  }

  @Override
  public void execute(Runnable task) {
    ready.add(task);
    thread.schedule(this::runNext, wakeupNanos.getAsLong());
  }

  /** Runs the oldest task that is not delayed, and returns whether there was one. */
  boolean runNext() {
    Runnable task = ready.poll();
    if (task != null) {
      task.run();
    }
    return task != null;
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    var timer = new Timer();
    thread.schedule(
        () -> {
          if (!isShutdown && timer.complete(true)) {
            task.run();
          }
        },
        unit.toNanos(delay) + wakeupNanos.getAsLong());
    return timer;
  }

  @Override
  public void shutdown() {
    isShutdown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    isShutdown = true;
    ready.clear();
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return isShutdown;
  }

  @Override
  public boolean isTerminated() {
    return isShutdown && ready.isEmpty();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return isTerminated();
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long delay, long period, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long delay, long period, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  private static final class Timer extends CompletableFuture<Boolean>
      implements ScheduledFuture<Boolean> {
    @Override
    public long getDelay(TimeUnit unit) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int compareTo(Delayed other) {
      throw new UnsupportedOperationException();
    }
  }
}
