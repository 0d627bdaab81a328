package io.quorate.security.logging;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why clients and peers were rejected, since they see only a closed connection.
 *
 * <p>The log is rate-limited so that a retrying client cannot fill the disk: at most {@link
 * #MAX_LINES_PER_REASON} lines per reason and minute, followed by the number of suppressed lines.
 * Thread-safe.
 */
public final class RejectionLog {
  private static final Executor PERIOD_END_EXECUTOR =
      CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES);

  /** Limit on log lines per reason in each 1-minute period. */
  public static final int MAX_LINES_PER_REASON = 10;

  /** Longer details are truncated. */
  private static final int MAX_DETAIL_CHARS = 300;

  private static final Logger LOG = LoggerFactory.getLogger(RejectionLog.class);

  private final LongAdder count = new LongAdder();

  /** Rejections in the current period, by reason. Guarded by itself. */
  private final Map<String, Integer> byReason = new HashMap<>();

  /**
   * Logs a rejection.
   *
   * @param reason a constant message with a {@code {}} placeholder for each detail
   * @param details the values, starting with the client's address
   */
  public void log(String reason, Object... details) {
    count.increment();
    int countInPeriod;
    synchronized (byReason) {
      if (byReason.isEmpty()) {
        PERIOD_END_EXECUTOR.execute(this::endPeriod);
      }
      countInPeriod = byReason.merge(reason, 1, Integer::sum);
    }
    if (countInPeriod <= MAX_LINES_PER_REASON) {
      LOG.warn(reason, Arrays.stream(details).map(RejectionLog::sanitize).toArray());
    }
  }

  /** Removes control characters and truncates, because a detail may contain client input. */
  private static String sanitize(Object detail) {
    String text = String.valueOf(detail).replaceAll("\\p{Cc}", " ");
    return text.length() <= MAX_DETAIL_CHARS ? text : text.substring(0, MAX_DETAIL_CHARS) + "…";
  }

  /** Ends the period that began with its first rejection, and logs the suppressed counts. */
  public void endPeriod() {
    Map<String, Integer> counts;
    synchronized (byReason) {
      counts = Map.copyOf(byReason);
      byReason.clear();
    }
    counts.forEach(
        (reason, occurrences) -> {
          if (occurrences > MAX_LINES_PER_REASON) {
            LOG.warn(
                "{} more times in the last minute: {}",
                occurrences - MAX_LINES_PER_REASON,
                reason.replace("{}", "…"));
          }
        });
  }

  /** Returns the total number of rejections. */
  public long count() {
    return count.sum();
  }
}
