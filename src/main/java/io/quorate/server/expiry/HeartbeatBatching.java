package io.quorate.server.expiry;

/**
 * How long heartbeats and keep-alives wait for others before they go to the leader. Each would
 * otherwise get its own RPC and quorum round, as long as those are fast.
 */
public final class HeartbeatBatching {
  /** With fewer sessions or leases, none waits. */
  public static final int MIN_ENTRIES = 500;

  private static final int ENTRIES_PER_MS = 50;
  private static final long MAX_DELAY_MS = 100;

  private HeartbeatBatching() {}

  /**
   * @param entries the number of sessions, or of leases
   */
  public static long delayMs(long entries) {
    return entries < MIN_ENTRIES ? 0 : Math.min(MAX_DELAY_MS, entries / ENTRIES_PER_MS);
  }
}
