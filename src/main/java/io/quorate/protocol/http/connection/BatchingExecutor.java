package io.quorate.protocol.http.connection;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs many short tasks on few virtual threads, such as the writes of one event to thousands of
 * connections. Starting or waking a thread for each would cost more than the task.
 *
 * <p>A task may block, and the others then continue on another thread. Invariant: for every {@link
 * #TASKS_PER_THREAD} queued tasks, there is a thread that has not begun yet. A thread ends after
 * that many, so that requests get their share of the carrier threads. Thread-safe.
 *
 * <p>WebSocket events are written here with blocking calls, because Tomcat's asynchronous send
 * would dispatch a task for each frame. Many sockets that stall at once delay the others by some
 * thread starts.
 */
public final class BatchingExecutor implements Executor {
  /** Small, because if all tasks block, each round of new threads takes only 1/8 of the queue. */
  static final int TASKS_PER_THREAD = 8;

  private final Executor threads;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicInteger taskCount = new AtomicInteger();
  private final AtomicInteger pendingThreads = new AtomicInteger();

  /**
   * @param threads runs each task on a new virtual thread, and rejects none
   */
  public BatchingExecutor(Executor threads) {
    this.threads = threads;
  }

  @Override
  public void execute(Runnable task) {
    CarrierQueue.onBatchedTaskQueued();
    tasks.add(task);
    taskCount.incrementAndGet();
    if (tryAddPendingThread()) {
      threads.execute(this::runBatch);
    }
  }

  private void runBatch() {
    pendingThreads.decrementAndGet();
    Runnable task = take();
    if (tryAddPendingThread()) {
      threads.execute(this::runBatchAfterWaitingThreads);
    }
    for (int count = 1; task != null; count++) {
      task.run();
      task = count < TASKS_PER_THREAD ? take() : null;
    }
  }

  /** On Java 21, a thread that another virtual thread starts goes ahead of all requests. */
  private void runBatchAfterWaitingThreads() {
    LockSupport.parkNanos(1);
    runBatch();
  }

  /**
   * Returns whether the invariant needs another thread, which the caller must then start. Follows
   * every change that can break the invariant.
   */
  private boolean tryAddPendingThread() {
    int pending;
    do {
      pending = pendingThreads.get();
      if (taskCount.get() <= pending * TASKS_PER_THREAD) {
        return false;
      }
    } while (!pendingThreads.compareAndSet(pending, pending + 1));
    return true;
  }

  private @Nullable Runnable take() {
    Runnable task = tasks.poll();
    if (task != null) {
      taskCount.decrementAndGet();
      CarrierQueue.onBatchedTaskStarted();
    }
    return task;
  }
}
