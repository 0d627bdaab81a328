package io.quorate.state.mvcc;

/**
 * The inputs for applying a key change that come from the log entry rather than from the command.
 *
 * @param zxid recorded with a new revision; 0 to record none
 * @param timeMs log time, recorded together with the zxid
 */
public record ApplyContext(long zxid, long timeMs, Trimming trimming) {
  /** The context outside the log, and for format level 4 and below. */
  public static final ApplyContext WITHOUT_ZXID =
      new ApplyContext(0, 0, Trimming.TO_AT_MOST_THE_LIMIT);

  private static final long RECENT_MS = 1_000;

  /** How {@link RevisionRetention#bytes} is enforced. */
  public enum Trimming {
    /** A revision larger than the limit is compacted by the next write. */
    TO_AT_MOST_THE_LIMIT,
    /**
     * A revision is compacted once the later revisions alone reach the limit. Watchers then have as
     * long to read a large revision as a small one, and the history exceeds the limit by 1
     * revision.
     */
    TO_AT_LEAST_THE_LIMIT
  }

  /**
   * Returns whether a revision with this log time is too recent to be compacted because of the byte
   * limit. Watchers read a log entry only after it is fully applied, and a single large delete in
   * it can reach the limit.
   */
  boolean isRecent(long revisionMs) {
    return revisionMs != 0 && revisionMs <= timeMs && timeMs - revisionMs < RECENT_MS;
  }

  /** Returns the context for format level 5 and above. */
  public static ApplyContext at(long zxid, long timeMs) {
    return new ApplyContext(zxid, timeMs, Trimming.TO_AT_LEAST_THE_LIMIT);
  }
}
