package io.quorate.spring;

import java.util.concurrent.ThreadLocalRandom;

/** An exponential backoff from 1 s to a maximum, with jitter. Not thread-safe. */
final class Backoff {
  private static final long MIN_DELAY_MS = 1_000;

  private final long maxDelayMs;
  private long delayMs = MIN_DELAY_MS;

  Backoff(long maxDelayMs) {
    this.maxDelayMs = maxDelayMs;
  }

  /** Returns between 50 % and 100 % of the current delay, and doubles that delay. */
  long nextDelayMs() {
    long jitteredMs = ThreadLocalRandom.current().nextLong(delayMs / 2, delayMs);
    delayMs = Math.min(2 * delayMs, maxDelayMs);
    return jitteredMs;
  }

  void reset() {
    delayMs = MIN_DELAY_MS;
  }
}
