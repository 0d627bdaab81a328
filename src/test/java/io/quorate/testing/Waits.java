package io.quorate.testing;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** The timeout for anything that a test expects to happen. It detects hangs, not slowness. */
public final class Waits {
  public static final int TIMEOUT_SECONDS = 60;
  public static final int TIMEOUT_MS = TIMEOUT_SECONDS * 1_000;
  public static final Duration TIMEOUT = Duration.ofSeconds(TIMEOUT_SECONDS);

  /** The poll interval for a condition that sends a request, reads a file or runs the GC. */
  public static final Duration SLOW_POLL = Duration.ofMillis(50);

  private static final Duration QUIET_PERIOD = Duration.ofMillis(300);

  private Waits() {}

  /**
   * Returns the value of a counter once it has stopped growing. On a busy machine it may grow again
   * later, so assert only an upper limit on the result.
   */
  public static long untilStable(LongSupplier counter) {
    var last = new AtomicLong(Long.MIN_VALUE);
    return await()
        .pollInterval(QUIET_PERIOD)
        .until(counter::getAsLong, value -> value <= last.getAndSet(value));
  }
}
