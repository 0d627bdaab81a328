package io.quorate.state;

import io.quorate.state.history.History;

/**
 * Limits that affect command outcomes and must therefore be identical on every member. They are
 * replicated, and changed by {@link Command.Configure}.
 *
 * @param maxDataBytes maximum size of a znode's data
 * @param historyMaxEvents maximum number of changes retained for watches and historical reads
 * @param historyMaxBytes maximum total size of the retained changes
 * @param minSessionTimeoutMs lower bound to which session timeouts are clamped
 * @param maxSessionTimeoutMs upper bound to which session timeouts are clamped
 * @param maxDeleteTree maximum number of znodes that one recursive delete removes
 * @param keyMinAgeMs minimum retention of an idempotency key or client record, in log time
 * @param maxKeys maximum number of cached idempotency keys, and separately of client records
 * @param maxKeyBytes maximum total size of the keys with their results, and separately of records
 * @param quotaEnforced whether quotas reject writes, rather than only tracking usage
 * @param access whether the cluster is closed
 * @param revision number of times the settings were set through the log; 0 before the cluster is
 *     bootstrapped. In a command: the revision that it was derived from, 0 to replace any, or
 *     {@link #BOOTSTRAP_REVISION}
 */
public record ClusterSettings(
    int maxDataBytes,
    int historyMaxEvents,
    long historyMaxBytes,
    int minSessionTimeoutMs,
    int maxSessionTimeoutMs,
    int maxDeleteTree,
    long keyMinAgeMs,
    int maxKeys,
    long maxKeyBytes,
    boolean quotaEnforced,
    Access access,
    int revision) {

  /** The access to data that no policy or etcd role covers. */
  public enum Access {
    /** Allowed, until a member's configuration closes the cluster. In a command: unchanged. */
    UNSET,
    /** Denied to all but operators. */
    CLOSED,
    /** Allowed by an operator, regardless of the members' configuration. */
    OPEN
  }

  /** Marks settings that take effect only if the cluster has none yet. */
  public static final int BOOTSTRAP_REVISION = -1;

  public static final ClusterSettings DEFAULT =
      new ClusterSettings(
          1024 * 1024,
          100_000,
          64L << 20,
          4_000,
          40_000,
          100_000,
          600_000,
          100_000,
          32L << 20,
          false);

  /** Settings that retain no history. */
  static final ClusterSettings NO_HISTORY =
      new ClusterSettings(1024 * 1024, 0, 0, 4_000, 40_000, 100_000, 600_000, 0, 0, false);

  /** Creates settings with revision 0. */
  public ClusterSettings(
      int maxDataBytes,
      int historyMaxEvents,
      long historyMaxBytes,
      int minSessionTimeoutMs,
      int maxSessionTimeoutMs,
      int maxDeleteTree,
      long keyMinAgeMs,
      int maxKeys,
      long maxKeyBytes,
      boolean quotaEnforced) {
    this(
        maxDataBytes,
        historyMaxEvents,
        historyMaxBytes,
        minSessionTimeoutMs,
        maxSessionTimeoutMs,
        maxDeleteTree,
        keyMinAgeMs,
        maxKeys,
        maxKeyBytes,
        quotaEnforced,
        Access.UNSET,
        0);
  }

  public History.Limits historyLimits() {
    return new History.Limits(historyMaxEvents, historyMaxBytes);
  }

  /** Returns the next revision, widened to allow the given session timeouts and data size. */
  public ClusterSettings widenedTo(int minTimeoutMs, int maxTimeoutMs, int dataBytes) {
    return new ClusterSettings(
        Math.max(maxDataBytes, dataBytes),
        historyMaxEvents,
        historyMaxBytes,
        Math.min(minSessionTimeoutMs, minTimeoutMs),
        Math.max(maxSessionTimeoutMs, maxTimeoutMs),
        maxDeleteTree,
        keyMinAgeMs,
        maxKeys,
        maxKeyBytes,
        quotaEnforced,
        access,
        revision + 1);
  }

  public ClusterSettings withKeyCapacity(int newMaxKeys, long newMaxKeyBytes) {
    return new ClusterSettings(
        maxDataBytes,
        historyMaxEvents,
        historyMaxBytes,
        minSessionTimeoutMs,
        maxSessionTimeoutMs,
        maxDeleteTree,
        keyMinAgeMs,
        newMaxKeys,
        newMaxKeyBytes,
        quotaEnforced,
        access,
        revision);
  }

  public boolean isClosed() {
    return access == Access.CLOSED;
  }

  public ClusterSettings withAccess(Access newAccess) {
    return with(quotaEnforced, newAccess, revision);
  }

  public ClusterSettings withRevision(int newRevision) {
    return with(quotaEnforced, access, newRevision);
  }

  ClusterSettings withoutQuotas() {
    return with(false, access, revision);
  }

  private ClusterSettings with(boolean newQuotaEnforced, Access newAccess, int newRevision) {
    return new ClusterSettings(
        maxDataBytes,
        historyMaxEvents,
        historyMaxBytes,
        minSessionTimeoutMs,
        maxSessionTimeoutMs,
        maxDeleteTree,
        keyMinAgeMs,
        maxKeys,
        maxKeyBytes,
        newQuotaEnforced,
        newAccess,
        newRevision);
  }
}
