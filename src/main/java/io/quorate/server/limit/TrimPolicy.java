package io.quorate.server.limit;

import java.util.ArrayDeque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides how much of a history makes way for data. Trimming starts before the budget is used up,
 * so that writes keep succeeding, and spares the newest changes, which watches may still be
 * reading. After a grace period, those are dropped too if they are large or writes are rejected.
 * Not thread-safe.
 */
final class TrimPolicy {
  /** Watches that are caught up have read a change within this time. */
  static final long GRACE_MS = 3_000;

  /** Trimming keeps this percentage of the heap free within the budget. */
  private static final int HEADROOM_PERCENT = 5;

  /** The percentage of the heap that the spared changes take at least. */
  private static final int SPARED_PERCENT = 2;

  private static final int SPARED_POSITIONS = 4;

  /** The newest position at each poll within the grace period, oldest first. */
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  private long lastPastGrace;

  private record Sample(long position, long timeMs) {}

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
    long previousNewest = samples.isEmpty() ? 0 : samples.getLast().position;
    long lastUnspared = Math.min(previousNewest, history.newestPosition - SPARED_POSITIONS);
    addSample(history.newestPosition, nowMs);
    long wanted = heap.percent(HEADROOM_PERCENT) - freeBytes;
    long unspared = history.bytes - heap.percent(SPARED_PERCENT);
    if (freeBytes > 0 && Math.min(wanted, unspared) < heap.percent(1)) {
      return 0;
    }
    long freed = 0;
    long through = 0;
    for (Part part = history.parts.get();
        part != null && freed < wanted;
        part = history.parts.get()) {
      boolean isSpared = part.position > lastUnspared || freed + part.bytes > unspared;
      boolean isNeeded = freeBytes <= 0 || unspared - freed > heap.percent(SPARED_PERCENT);
      if (isSpared && !(isNeeded && part.position <= lastPastGrace)) {
        break;
      }
      through = part.position;
      freed += part.bytes;
    }
    return freed >= heap.percent(1) || freeBytes <= 0 && freed > -freeBytes ? through : 0;
  }

  private void addSample(long position, long nowMs) {
    samples.add(new Sample(position, nowMs));
    while (nowMs - samples.getFirst().timeMs >= GRACE_MS) {
      lastPastGrace = samples.removeFirst().position;
    }
  }
}
