package io.quorate.server.limit;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides how much of a history makes way for data. Trimming starts before the budget is used up,
 * so that writes keep succeeding, and spares the newest changes, which watches may still be
 * reading. Those are dropped only while writes are rejected, after a grace period. Not thread-safe.
 */
final class TrimPolicy {
  /** Watches that are caught up have read a change within this time. */
  static final long GRACE_MS = 3_000;

  /** Trimming keeps this percentage of the heap free within the budget. */
  private static final int HEADROOM_PERCENT = 5;

  /** The percentage of the heap that the spared changes take at least. */
  private static final int SPARED_PERCENT = 2;

  private static final int SPARED_POSITIONS = 4;

  private long previousNewest;

  /** The newest position at {@link #sampledAtMs}; 0 while the budget is not used up. */
  private long sampledNewest;

  private long sampledAtMs;

  /** The part of a history that ends at a revision or zxid, and the heap that it occupies. */
  record Part(long position, long bytes) {}

  /**
   * The state of one history.
   *
   * @param parts supplies its parts, oldest first, and then null
   */
  record Candidate(long newestPosition, long bytes, Supplier<@Nullable Part> parts) {}

  /**
   * Returns the position through which to drop the history, or 0 if too little would be freed.
   *
   * @param freeBytes the unused budget; negative if it is exceeded
   */
  long poll(Candidate history, HeapSize heap, long freeBytes, long nowMs) {
    long lastUnspared = Math.min(previousNewest, history.newestPosition - SPARED_POSITIONS);
    previousNewest = history.newestPosition;
    long lastPastGrace = pollGrace(freeBytes <= 0, history.newestPosition, nowMs);
    long wanted = heap.percent(HEADROOM_PERCENT) - freeBytes;
    long unspared = history.bytes - heap.percent(SPARED_PERCENT);
    if (lastPastGrace == 0 && Math.min(wanted, unspared) < heap.percent(1)) {
      return 0;
    }
    long freed = 0;
    long through = 0;
    for (Part part = history.parts.get();
        part != null && freed < wanted;
        part = history.parts.get()) {
      boolean isSpared = part.position > lastUnspared || freed + part.bytes > unspared;
      if (isSpared && part.position > lastPastGrace) {
        break;
      }
      through = part.position;
      freed += part.bytes;
    }
    return freed >= heap.percent(1) || freeBytes <= 0 && freed > -freeBytes ? through : 0;
  }

  private long pollGrace(boolean isFull, long newest, long nowMs) {
    if (isFull && sampledNewest != 0 && nowMs - sampledAtMs < GRACE_MS) {
      return 0;
    }
    long pastGrace = isFull ? sampledNewest : 0;
    sampledNewest = isFull ? newest : 0;
    sampledAtMs = nowMs;
    return pastGrace;
  }
}
