package io.quorate.testing;

import io.quorate.server.Clock;

/**
 * A clock whose monotonic time can be paused and advanced. Its wall time is the system's.
 * Thread-safe.
 */
final class PausableClock implements Clock {
  /**
   * A member's frequent tasks are due at once, but not its consistency check, whose proposal would
   * race with a test's first write.
   */
  private static final long ORIGIN_MS = 10_000;

  private long nowMs = ORIGIN_MS;
  private long lastSystemMs = SYSTEM.monotonicMs();
  private boolean paused;

  @Override
  public long wallMs() {
    return SYSTEM.wallMs();
  }

  @Override
  public synchronized long monotonicMs() {
    followSystemClock();
    return nowMs;
  }

  synchronized void setPaused(boolean paused) {
    followSystemClock();
    this.paused = paused;
  }

  synchronized void advance(long ms) {
    nowMs += ms;
  }

  private void followSystemClock() {
    long systemMs = SYSTEM.monotonicMs();
    if (!paused) {
      nowMs += systemMs - lastSystemMs;
    }
    lastSystemMs = systemMs;
  }
}
