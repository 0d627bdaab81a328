package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.connection.TimeSlice;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs subscriptions of one WebSocket round-robin, on one virtual thread. A thread for each would
 * triple their memory, and one write could then make tens of thousands of threads runnable.
 *
 * <p>Thread-safe. The thread exists while there are tasks. No step runs under the lock, so {@link
 * Task#wake} may be called under any other lock.
 */
final class SubscriptionScheduler {
  /** The result of a task's last step. */
  static final long DONE = -1;

  private final Executor executor;
  private final long startNanos = System.nanoTime();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition scheduled = lock.newCondition();

  // Guarded by lock.
  private final TreeSet<Task> tasks =
      new TreeSet<>(
          Comparator.<Task>comparingLong(task -> task.dueNanos)
              .thenComparingLong(task -> task.sequence));
  private long lastSequence;
  private boolean hasThread;

  SubscriptionScheduler(Executor executor) {
    this.executor = executor;
  }

  /**
   * @param step returns the nanoseconds until it is due again, or {@link #DONE}; must not throw
   */
  Task newTask(LongSupplier step) {
    return new Task(step);
  }

  final class Task {
    private final LongSupplier step;

    // Guarded by lock.
    private long dueNanos;
    private long sequence;

    /** Whether the next step needs no wait. */
    private boolean isReady;

    private Task(LongSupplier step) {
      this.step = step;
    }

    /** Must be called once. */
    void start() {
      schedule(0);
    }

    /** Makes the next step due now, also if a step is running. */
    void wake() {
      lock.lock();
      try {
        if (!isReady && tasks.remove(this)) {
          schedule(0);
        }
        isReady = true;
      } finally {
        lock.unlock();
      }
    }

    private void schedule(long delayNanos) {
      lock.lock();
      try {
        isReady |= delayNanos == 0;
        dueNanos = elapsedNanos() + (isReady ? 0 : delayNanos);
        sequence = ++lastSequence;
        tasks.add(this);
        scheduled.signal();
        if (!hasThread) {
          hasThread = true;
          executor.execute(SubscriptionScheduler.this::run);
        }
      } finally {
        lock.unlock();
      }
    }
  }

  private void run() {
    var timeSlice = new TimeSlice();
    try {
      for (Task task = take(timeSlice); task != null; task = take(timeSlice)) {
        timeSlice.throttle();
        long delayNanos = task.step.getAsLong();
        if (delayNanos != DONE) {
          task.schedule(delayNanos);
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until a task is due. Returns null if there is none left, and the thread must exit. */
  private @Nullable Task take(TimeSlice timeSlice) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!tasks.isEmpty()) {
        long waitNanos = tasks.first().dueNanos - elapsedNanos();
        if (waitNanos <= 0) {
          Task task = tasks.removeFirst();
          task.isReady = false;
          return task;
        }
        scheduled.awaitNanos(waitNanos);
        timeSlice.restart();
      }
      hasThread = false;
      return null;
    } finally {
      lock.unlock();
    }
  }

  private long elapsedNanos() {
    return System.nanoTime() - startNanos;
  }
}
