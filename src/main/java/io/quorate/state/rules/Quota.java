package io.quorate.state.rules;

import io.quorate.state.tree.ZPath;

/** Limits on a {@link Usage}, from a rule or from {@code /zookeeper/quota}. */
public record Quota(long maxCount, long maxBytes) {
  public static final long UNLIMITED = Long.MAX_VALUE;
  public static final Quota NONE = new Quota(UNLIMITED, UNLIMITED);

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

  /** Returns the lower of each limit. */
  Quota and(Quota other) {
    return new Quota(Math.min(maxCount, other.maxCount), Math.min(maxBytes, other.maxBytes));
  }
}
