package io.quorate.client.internal.session;

import io.quorate.client.internal.support.DaemonThreads;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs the heartbeats of a client's sessions one after another, so that they share 1 thread and 1
 * connection. A heartbeat that has waited too long for its turn, as in an outage, gets a thread of
 * its own, so that no session can make another one miss its deadline. Thread-safe.
 */
final class HeartbeatScheduler {
  private static final String THREAD_NAME = "quorate-heartbeat";

  private final ScheduledExecutorService shared = DaemonThreads.scheduler(THREAD_NAME);

  /** Never blocks. */
  private final ScheduledExecutorService watchdog =
      DaemonThreads.scheduler("quorate-heartbeat-watchdog");

  /**
   * Runs {@code heartbeat} once after {@code delayMs}, and at most {@code maxWaitMs} later.
   *
   * @return an action that cancels it, and interrupts it unless it is the caller
   */
  Runnable schedule(Runnable heartbeat, long delayMs, long maxWaitMs) {
    var task = new Task(heartbeat);
    Future<?> turn = shared.schedule(task::runUnlessClaimed, delayMs, TimeUnit.MILLISECONDS);
    Future<?> overdue =
        watchdog.schedule(task::startUnlessClaimed, delayMs + maxWaitMs, TimeUnit.MILLISECONDS);
    return () -> {
      turn.cancel(false);
      overdue.cancel(false);
      task.cancel(Thread.currentThread() != task.runner);
    };
  }

  private static final class Task extends FutureTask<Boolean> {
    private final AtomicBoolean isClaimed = new AtomicBoolean();
    private volatile Thread runner;

    Task(Runnable heartbeat) {
      super(heartbeat, true);
    }

    void runUnlessClaimed() {
      if (isClaimed.compareAndSet(false, true)) {
        run();
      }
    }

    void startUnlessClaimed() {
      if (isClaimed.compareAndSet(false, true)) {
        DaemonThreads.named(THREAD_NAME).newThread(this).start();
      }
    }

    @Override
    public void run() {
      runner = Thread.currentThread();
      super.run();
    }

    @Override
    protected void setException(Throwable bug) {
      super.setException(bug);
      runner.getUncaughtExceptionHandler().uncaughtException(runner, bug);
    }
  }
}
