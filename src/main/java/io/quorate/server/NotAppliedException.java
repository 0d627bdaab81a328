package io.quorate.server;

/**
 * Signals that a request had no effect and never will. The {@link Reason} indicates whether to
 * retry.
 */
public final class NotAppliedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The reason for the rejection. */
  public enum Reason {
    /** No quorum responded in time. Retry on this or another member. */
    NO_QUORUM,
    /** Too many requests are queued on this member. Retry later. */
    OVERLOADED,
    /** There is not enough disk space for writes that grow the data. */
    DISK_FULL,
    /** There is not enough heap for writes that grow the data. */
    HEAP_FULL,
    /** A member runs a version that does not support the request. Retry after the upgrade. */
    UPGRADING,
    /** The cluster follows an upstream cluster, which alone accepts writes. */
    READ_ONLY,
    /** This member is shutting down. Retry on another member. */
    STOPPING,
    /** This member cannot sync or apply the log. Retry on another member. */
    STALLED,
    /**
     * This member's state has diverged from the cluster's, so it serves no requests. Retry on
     * another member.
     */
    DIVERGED
  }

  private final Reason reason;

  public NotAppliedException(Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  /** Returns the rejection of a request that needs a higher format level. */
  public static NotAppliedException upgrading() {
    return new NotAppliedException(
        Reason.UPGRADING,
        "this request is not supported until all members are upgraded and the upgrade is"
            + " finalized; nothing was applied");
  }

  public Reason reason() {
    return reason;
  }
}
