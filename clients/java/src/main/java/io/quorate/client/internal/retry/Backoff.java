package io.quorate.client.internal.retry;

import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Computes the delays between the attempts of one call or watch. Every delay has jitter, so that
 * clients that failed together do not retry together. Not thread-safe.
 */
public final class Backoff {
  private static final long MIN_MS = 100;
  private static final long MAX_MS = 2_000;
  private static final int MAX_DOUBLINGS = 5;
  private static final long MAX_RETRY_AFTER_SECONDS = 60;

  private final int addressCount;
  private int failures;

  /** The shortest {@code Retry-After} of the unavailable members in this round. */
  private OptionalLong roundDelayMs = OptionalLong.empty();

  private long delayMs;

  public Backoff(int addressCount) {
    this.addressCount = addressCount;
  }

  /** Returns between 50 % and 100 % of {@code ms}. */
  public static long withJitter(long ms) {
    return ThreadLocalRandom.current().nextLong(ms / 2, ms + 1);
  }

  /** Returns the delay after {@code failures} + 1 consecutive failures. */
  public static long exponentialMs(int failures) {
    return withJitter(Math.min(MAX_MS, MIN_MS << Math.min(failures, MAX_DOUBLINGS)));
  }

  /** Records a failed attempt. The next address is tried at once, except after a full round. */
  public void onFailure() {
    failures++;
    delayMs = 0;
    if (failures % addressCount == 0) {
      delayMs = Math.max(exponentialMs(failures / addressCount - 1), roundDelayMs.orElse(0));
      roundDelayMs = OptionalLong.empty();
    }
  }

  /**
   * Records a retryable rejection. The {@code Retry-After} of a 429 delays the next attempt. Any
   * other concerns only its member, and delays the next round.
   */
  public void onRejection(Response response) {
    long retryAfterMs = retryAfterMs(response);
    boolean isRateLimit = response.status() == 429;
    if (!isRateLimit && retryAfterMs > 0) {
      roundDelayMs = OptionalLong.of(Math.min(retryAfterMs, roundDelayMs.orElse(retryAfterMs)));
    }
    onFailure();
    if (isRateLimit) {
      delayMs = Math.max(delayMs, retryAfterMs);
    }
  }

  /** Returns between 100 % and 150 % of the header's delay; 0 without the header. */
  private static long retryAfterMs(Response response) {
    long ms =
        response
            .headers()
            .firstValue("Retry-After")
            .filter(seconds -> seconds.matches("\\d{1,9}"))
            .map(seconds -> Math.min(MAX_RETRY_AFTER_SECONDS, Long.parseLong(seconds)))
            .map(TimeUnit.SECONDS::toMillis)
            .orElse(0L);
    return ms / 2 + withJitter(ms);
  }

  int failures() {
    return failures;
  }

  /** Returns the delay after the latest failure. */
  public long delayMs() {
    return delayMs;
  }

  public void reset() {
    failures = 0;
    delayMs = 0;
    roundDelayMs = OptionalLong.empty();
  }
}
