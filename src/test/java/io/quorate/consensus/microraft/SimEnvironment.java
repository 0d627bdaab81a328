package io.quorate.consensus.microraft;

import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.Simulation.SimThread;
import io.quorate.server.Clock;
import io.quorate.server.env.Environment;
import io.quorate.server.env.Loop;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.LiveHeapMonitor;
import io.quorate.simulation.Clients;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The threads, clocks and heap of one simulated server process. */
final class SimEnvironment implements Environment, Clock {
  final List<SimThread> threads = new ArrayList<>();
  final SimExecutor checkpointThread;
  final SimThread applierThread;
  private final Simulation simulation;
  private final SimMember.SimProcess process;
  private final HeapSize heap;
  private final double clockRate;
  private final long originNanos;
  private final SimExecutor timers;
  private @Nullable Loop applier;
  private long applierWakesAtNanos = Long.MAX_VALUE;
  private boolean isApplying;

  SimEnvironment(Simulation simulation, SimMember.SimProcess process, HeapSize heap) {
    this.simulation = simulation;
    this.process = process;
    this.heap = heap;
    clockRate = 1 + simulation.random.nextInt(-1, 2) * Clients.MAX_DRIFT;
    originNanos = simulation.random.nextLong(1L << 50);
    timers = newExecutor(1);
    checkpointThread = newExecutor(300);
    applierThread = newExecutor(1).thread;
  }

  SimExecutor newExecutor(int maxWakeupMs) {
    SimThread thread = simulation.new SimThread();
    thread.owner = process.thread;
    threads.add(thread);
    return new SimExecutor(thread, () -> simulation.random.nextLong(maxWakeupMs * Simulation.MS));
  }

  @Override
  public long nanoTime() {
    return originNanos + (long) (simulation.nowNanos * clockRate);
  }

  @Override
  public long monotonicMs() {
    return nanoTime() / Simulation.MS;
  }

  @Override
  public long wallMs() {
    return simulation.nowNanos / Simulation.MS + process.member().clockOffsetMs;
  }

  @Override
  public RandomGenerator random() {
    return simulation.random;
  }

  @Override
  public HeapSize heap() {
    return heap;
  }

  @Override
  public LiveHeapMonitor.Jvm jvm() {
    return new LiveHeapMonitor.Jvm() {
      @Override
      protected long usedBytes() {
        return 0;
      }
    };
  }

  @Override
  public void start(String name, Loop loop) {
    applier = loop;
    process.thread.afterEvent = this::wakeApplier;
  }

  private void wakeApplier() {
    long delayNanos = applier == null ? Long.MAX_VALUE : applier.nanosUntilReady();
    if (delayNanos < applierWakesAtNanos - simulation.nowNanos) {
      long atNanos = simulation.nowNanos + delayNanos;
      applierWakesAtNanos = atNanos;
      applierThread.schedule(
          () -> {
            if (applierWakesAtNanos == atNanos) {
              applierWakesAtNanos = Long.MAX_VALUE;
              stepApplier();
            }
          },
          delayNanos + simulation.random.nextInt(200_000));
    }
  }

  /** Runs a step of the applier, and returns whether one was ready. */
  boolean stepApplier() {
    if (isApplying || applier == null || applier.nanosUntilReady() > 0) {
      return false;
    }
    isApplying = true;
    applier = applier.step() ? applier : null;
    isApplying = false;
    return true;
  }

  /** An event cannot be suspended, so it runs the threads that it may be waiting for. */
  @Override
  public boolean await(Future<?> future, long timeoutNanos) {
    long startNanos = simulation.nowNanos;
    while (!future.isDone()
        && process.thread.alive
        && simulation.nowNanos - startNanos < timeoutNanos) {
      if (simulation.currentThread == null) {
        sleep(5);
      } else if (!stepApplier() && !checkpointThread.runNext()) {
        throw new AssertionError("deadlock");
      }
    }
    return future.state() == Future.State.SUCCESS;
  }

  @Override
  public void sleep(long millis) {
    simulation.runFor(millis);
  }

  @Override
  public ScheduledExecutorService newScheduler(String name) {
    return checkpointThread;
  }

  @Override
  public ScheduledExecutorService newCriticalScheduler(String name) {
    return newExecutor(1);
  }

  @Override
  public ExecutorService newPool(String name, int size, long stackBytes) {
    return newExecutor(20);
  }

  @Override
  public Lock newPriorityLock() {
    return new ReentrantLock();
  }

  @Override
  public ExecutorService newVirtualThreadPerTaskExecutor() {
    return newExecutor(2);
  }

  @Override
  public Executor delayedExecutor(long delay, TimeUnit unit) {
    return task -> timers.schedule(task, delay, unit);
  }

  @Override
  public Executor delayedExecutor(long delay, TimeUnit unit, Executor executor) {
    return task -> timers.schedule(() -> executor.execute(task), delay, unit);
  }

  @Override
  public <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long timeout, TimeUnit unit) {
    delayedExecutor(timeout, unit).execute(() -> future.complete(value));
    return future;
  }
}
