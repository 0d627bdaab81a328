package io.quorate.state.rules;

import io.quorate.state.tree.ZPath;

/** Limits on a {@link Usage}, from a rule or from {@code /zookeeper/quota}. */
public record Quota(long maxCount, long maxBytes) {
  public static final long UNLIMITED = Long.MAX_VALUE;
  public static final Quota NONE = new Quota(UNLIMITED, UNLIMITED);

  private static final long RESERVE_DIVISOR = 10;
  private static final long MIN_RESERVE_COUNT = 100;
  private static final long MIN_RESERVE_BYTES = 64 << 10;

  /** Starts the detail of a rejection by a rule's quota, as the idempotency cache stores it. */
  public static final String RULE_REJECTION_PREFIX = "quota exceeded: ";

  /** The system znodes, which count against no quota. */
  static final ZPath EXEMPT_SUBTREE = ZPath.of("/zookeeper");

  public static boolean isExempt(ZPath path) {
    return path.isWithin(EXEMPT_SUBTREE);
  }

  public boolean hasLimit() {
    return maxCount != UNLIMITED || maxBytes != UNLIMITED;
  }

  public boolean isCountExceededBy(Usage usage) {
    return usage.count() > maxCount;
  }

  public boolean isSizeExceededBy(Usage usage) {
    return usage.bytes() > maxBytes;
  }

  public long reserveCount() {
    return Math.max(maxCount / RESERVE_DIVISOR, MIN_RESERVE_COUNT);
  }

  public long reserveBytes() {
    return Math.max(maxBytes / RESERVE_DIVISOR, MIN_RESERVE_BYTES);
  }

  /** Returns the lower of each limit. */
  Quota and(Quota other) {
    return new Quota(Math.min(maxCount, other.maxCount), Math.min(maxBytes, other.maxBytes));
  }
}
