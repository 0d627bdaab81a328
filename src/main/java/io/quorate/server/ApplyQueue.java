package io.quorate.server;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A blocking FIFO queue from the replicator thread to the applier thread, limited by task count and
 * by bytes. The limits provide backpressure at startup, when a member reads its log faster than it
 * applies it.
 */
final class ApplyQueue<T> {
  private static final int MAX_TASKS = 1024;

  /** Limit on the total size of the queued tasks that exceed {@link #SMALL_TASK_BYTES}. */
  static final int MAX_BYTES = 16 << 20;

  /** Tasks of up to this size count only against {@link #MAX_TASKS}. */
  private static final int SMALL_TASK_BYTES = MAX_BYTES / MAX_TASKS;

  private final BlockingQueue<T> tasks = new ArrayBlockingQueue<>(MAX_TASKS);
  private final Semaphore availableBytes = new Semaphore(MAX_BYTES);
  private final ToIntFunction<T> sizeInBytes;

  /**
   * @param sizeInBytes returns the size of a task, which must not change while the task is queued
   */
  ApplyQueue(ToIntFunction<T> sizeInBytes) {
    this.sizeInBytes = sizeInBytes;
  }

  void put(T task) throws InterruptedException {
    availableBytes.acquire(permitsFor(task));
    tasks.put(task);
  }

  /** Adds a task of size 0, unless the queue is full. */
  void offer(T task) {
    tasks.offer(task);
  }

  @Nullable T poll(long timeoutNanos) throws InterruptedException {
    return releasePermits(tasks.poll(timeoutNanos, TimeUnit.NANOSECONDS));
  }

  T take() throws InterruptedException {
    T task = tasks.take();
    availableBytes.release(permitsFor(task));
    return task;
  }

  int size() {
    return tasks.size();
  }

  private @Nullable T releasePermits(@Nullable T task) {
    if (task != null) {
      availableBytes.release(permitsFor(task));
    }
    return task;
  }

  private int permitsFor(T task) {
    int bytes = sizeInBytes.applyAsInt(task);
    return bytes <= SMALL_TASK_BYTES ? 0 : Math.min(bytes, MAX_BYTES);
  }
}
