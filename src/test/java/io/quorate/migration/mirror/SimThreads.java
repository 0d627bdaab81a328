package io.quorate.migration.mirror;

import io.quorate.server.IndeterminateException;
import io.quorate.simulation.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code deterministically, in simulated time. Each task has a thread, but only one
 * thread runs at a time: the scheduler, or a task until it next waits.
 */
final class SimThreads implements Waiter, AutoCloseable {
  private final LongSupplier nowMs;
  private final List<Task> tasks = new ArrayList<>();
  private final Semaphore yielded = new Semaphore(0);
  private @Nullable Task running;

  private static final class Task {
    final Node node;
    final CompletableFuture<?> result;
    final Semaphore resumed = new Semaphore(0);
    CompletableFuture<?> awaited = CompletableFuture.completedFuture(true);
    long deadlineMs;
    boolean isKilled;

    Task(Node node, CompletableFuture<?> result) {
      this.node = node;
      this.result = result;
    }
  }

  SimThreads(LongSupplier nowMs) {
    this.nowMs = nowMs;
  }

  /** Starts a task in a member's process. It is interrupted when that process ends. */
  <T> CompletableFuture<T> start(Node node, Supplier<T> body) {
    var result = new CompletableFuture<T>();
    var task = new Task(node, result);
    tasks.add(task);
    Thread.startVirtualThread(
        () -> {
          task.resumed.acquireUninterruptibly();
          try {
            requireAlive(task);
            result.complete(body.get());
          } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
          } finally {
            yielded.release();
          }
        });
    return result;
  }

  /** Runs each task that is ready, until it waits again. */
  void runReady(Predicate<Node> isPaused) {
    for (Task task : List.copyOf(tasks)) {
      task.isKilled = !task.node.isAlive();
      boolean isReady = task.awaited.isDone() || nowMs.getAsLong() >= task.deadlineMs;
      if (task.isKilled || isReady && !isPaused.test(task.node)) {
        resume(task);
      }
    }
  }

  private void resume(Task task) {
    running = task;
    task.resumed.release();
    yielded.acquireUninterruptibly();
    running = null;
    if (task.result.isDone()) {
      tasks.remove(task);
      if (task.result.isCompletedExceptionally() && task.result.exceptionNow() instanceof Error e) {
        throw e;
      }
    }
  }

  @Override
  public boolean await(CompletableFuture<?> future, long timeoutMs) {
    Task task = Objects.requireNonNull(running);
    requireAlive(task);
    task.awaited = future;
    task.deadlineMs = nowMs.getAsLong() + Math.min(timeoutMs, Integer.MAX_VALUE);
    yielded.release();
    task.resumed.acquireUninterruptibly();
    requireAlive(task);
    return future.isDone();
  }

  private static void requireAlive(Task task) {
    if (task.isKilled) {
      Thread.currentThread().interrupt();
      throw new IndeterminateException("the member has exited");
    }
  }

  @Override
  public void close() {
    for (Task task : List.copyOf(tasks)) {
      task.isKilled = true;
      resume(task);
    }
  }
}
