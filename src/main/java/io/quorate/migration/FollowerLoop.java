package io.quorate.migration;

import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The thread on which a leader replicates another cluster. No failure ends it. */
public final class FollowerLoop implements AutoCloseable {
  public static final long IDLE_POLL_MS = 500;
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /** One iteration of the loop. */
  public interface Step {
    /** Replicates while this member leads and has work. Returns the ms until the next call. */
    long run() throws InterruptedException;
  }

  private final Thread.Builder threads;
  private final Step step;
  private final long retryMs;
  private final Consumer<Throwable> onFailure;
  private volatile @Nullable Thread thread;

  /**
   * Creates a loop that is idle until {@link #start}.
   *
   * @param onFailure must log the throwable, in which the watchdog looks for an OutOfMemoryError
   */
  public FollowerLoop(
      Thread.Builder threads, Step step, long retryMs, Consumer<Throwable> onFailure) {
    this.threads = threads;
    this.step = step;
    this.retryMs = retryMs;
    this.onFailure = onFailure;
  }

  public void start() {
    Thread started = threads.unstarted(this::run);
    thread = started;
    started.start();
  }

  public boolean isRunning() {
    return thread != null;
  }

  private void run() {
    try {
      while (Thread.currentThread().equals(thread)) {
        long delayMs = retryMs;
        try {
          delayMs = step.run();
        } catch (RuntimeException | Error e) {
          onFailure.accept(e);
        }
        Thread.sleep(delayMs);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Interrupts the current step, and waits at most 2 s for it. The loop can be started again. */
  @Override
  public void close() {
    Thread running = thread;
    thread = null;
    if (running != null) {
      running.interrupt();
      try {
        running.join(CLOSE_TIMEOUT.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
