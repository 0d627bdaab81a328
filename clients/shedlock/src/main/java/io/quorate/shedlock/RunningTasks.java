package io.quorate.shedlock;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.ClockProvider;

/** The tasks that hold or are acquiring a lock, so that a shutdown can stop them. Thread-safe. */
final class RunningTasks {
  /** A task that its scheduler has interrupted gets this time to clean up undisturbed. */
  private static final Duration INTERRUPT_DELAY = Duration.ofSeconds(2);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  // Guarded by this.
  private final Set<Task> tasks = new HashSet<>();
  private boolean isClosed;

  /** One acquisition of a lock. ShedLock runs the task on the thread that acquires it. */
  static final class Task {
    private final Thread thread = Thread.currentThread();
    private volatile Instant lockedUntil;

    private Task(Instant lockedUntil) {
      this.lockedUntil = lockedUntil;
    }

    void onExtended(Instant until) {
      lockedUntil = until;
    }

    private boolean isExpired() {
      return !lockedUntil.isAfter(ClockProvider.now());
    }
  }

  /** Adds a task of the current thread. Returns empty after {@link #close}. */
  synchronized Optional<Task> add(Instant lockedUntil) {
    if (isClosed) {
      return Optional.empty();
    }
    tasks.removeIf(Task::isExpired); // an application may let its locks expire instead of unlocking
    var task = new Task(lockedUntil);
    tasks.add(task);
    return Optional.of(task);
  }

  synchronized void remove(Task task) {
    tasks.remove(task);
    notifyAll();
  }

  /** Interrupts the tasks that do not end by themselves, and waits for a limited time. */
  synchronized void close() throws InterruptedException {
    isClosed = true;
    tasks.removeIf(
        task ->
            task.isExpired() || !task.thread.isAlive() || task.thread == Thread.currentThread());
    awaitEmpty(INTERRUPT_DELAY);
    tasks.forEach(task -> task.thread.interrupt());
    awaitEmpty(STOP_TIMEOUT);
    tasks.clear();
  }

  private void awaitEmpty(Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!tasks.isEmpty() && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
  }
}
