package io.quorate.server;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Named tasks that run in the order of their registration. One that throws an exception affects no
 * other, and runs again after its period. Confined to the tick thread.
 */
final class PeriodicTasks {
  private final List<Task> tasks = new ArrayList<>();
  private final BiConsumer<String, RuntimeException> failureHandler;

  /** A registered task. */
  static final class Task {
    private final String name;
    private final long periodMs;
    private final BooleanSupplier isEnabled;
    private final Runnable action;
    private long dueAtMs = Long.MIN_VALUE;

    private Task(String name, long periodMs, BooleanSupplier isEnabled, Runnable action) {
      this.name = name;
      this.periodMs = periodMs;
      this.isEnabled = isEnabled;
      this.action = action;
    }

    /** Overrides the period for the next run. */
    void runNextAt(long timeMs) {
      dueAtMs = timeMs;
    }
  }

  /**
   * @param failureHandler receives the name of a task and its exception
   */
  PeriodicTasks(BiConsumer<String, RuntimeException> failureHandler) {
    this.failureHandler = failureHandler;
  }

  /**
   * @param periodMs 0 to run at every tick
   */
  Task add(String name, long periodMs, Runnable action) {
    return add(name, periodMs, () -> true, action);
  }

  /** Adds a task that, once it is due, waits until {@code isEnabled} is true. */
  Task add(String name, long periodMs, BooleanSupplier isEnabled, Runnable action) {
    var task = new Task(name, periodMs, isEnabled, action);
    tasks.add(task);
    return task;
  }

  void runDue(long nowMs) {
    for (Task task : tasks) {
      try {
        if (nowMs >= task.dueAtMs && task.isEnabled.getAsBoolean()) {
          task.dueAtMs = nowMs + task.periodMs;
          task.action.run();
        }
      } catch (RuntimeException e) {
        failureHandler.accept(task.name, e);
      }
    }
  }
}
