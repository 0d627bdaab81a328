package io.quorate.server;

import io.quorate.server.env.Environment;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a member's periodic tasks on a dedicated thread, every 20 ms, or every 100 ms while the
 * member is idle. Thread-safe.
 */
public final class Ticker implements AutoCloseable {
  static final long PERIOD_MS = 20;
  static final long IDLE_PERIOD_MS = 100;

  /**
   * Consecutive idle ticks before the longer period is used; enough to span a slow client's pause
   * between requests.
   */
  private static final int IDLE_TICKS_THRESHOLD = 50;

  private final ScheduledExecutorService executor;

  private final LongConsumer tick;
  private final BooleanSupplier idle;

  /**
   * Whether the idle period is in use. Written under the lock of {@code this}, as is {@link
   * #nextTick}.
   */
  private volatile boolean idleMode;

  private @Nullable ScheduledFuture<?> nextTick;
  private int idleTicks;

  /**
   * @param tick receives the scheduled time since its previous call, in milliseconds
   * @param idle whether no work is pending and none becomes due within an idle period
   */
  public Ticker(Environment environment, LongConsumer tick, BooleanSupplier idle) {
    this.tick = tick;
    this.idle = idle;
    executor = environment.newCriticalScheduler("quorate-tick");
  }

  public void start() {
    schedule(PERIOD_MS);
  }

  /**
   * Returns to the short period. Must be called after new work is added; cheap unless the ticker is
   * in idle mode.
   */
  public void wakeUp() {
    if (idleMode) {
      synchronized (this) {
        if (idleMode && nextTick != null && nextTick.cancel(false)) {
          idleMode = false;
          idleTicks = 0;
          schedule(PERIOD_MS);
        }
      }
    }
  }

  private synchronized void schedule(long periodMs) {
    if (!executor.isShutdown()) {
      nextTick = executor.schedule(() -> run(periodMs), periodMs, TimeUnit.MILLISECONDS);
    }
  }

  private void run(long periodMs) {
    tick.accept(periodMs);
    synchronized (this) {
      idleTicks = idle.getAsBoolean() ? idleTicks + 1 : 0;
      // A submitter adds work and then reads idleMode; this thread sets idleMode and then checks
      // for work again. At least one of them sees the other's write.
      idleMode = idleTicks >= IDLE_TICKS_THRESHOLD;
      if (idleMode && !idle.getAsBoolean()) {
        idleMode = false;
        idleTicks = 0;
      }
      schedule(idleMode ? IDLE_PERIOD_MS : PERIOD_MS);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
