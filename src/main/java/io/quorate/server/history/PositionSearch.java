package io.quorate.server.history;

import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * Finds the zxid or revision of a moment that the history no longer covers, from the changes whose
 * time is still known. Not thread-safe.
 */
final class PositionSearch {
  private final TreeSet<Long> creations = new TreeSet<>();
  private long lastBefore;
  private long firstAfter = Long.MAX_VALUE;

  /** Adds a change that is known to be after the moment, or known not to be. */
  void add(long position, boolean isAfter) {
    if (isAfter) {
      firstAfter = Math.min(firstAfter, position);
    } else {
      lastBefore = Math.max(lastBefore, position);
    }
  }

  /** Adds the creation of a znode or key, whose time may have been dropped with its version. */
  void addCreation(long position) {
    creations.add(position);
  }

  /** Returns empty if no change precedes the moment, or if a creation may be on either side. */
  OptionalLong result() {
    Long nextCreation = creations.higher(lastBefore);
    return lastBefore == 0 || (nextCreation != null && nextCreation < firstAfter)
        ? OptionalLong.empty()
        : OptionalLong.of(lastBefore);
  }
}
