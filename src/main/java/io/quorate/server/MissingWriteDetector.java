package io.quorate.server;

/**
 * Detects that this member lacks writes of the leader, so that it has no digest to compare. A
 * consistency check follows the write that it describes in the log, so its zxid is normally not
 * above this member's. A single one can be, if a migration replaced the tree meanwhile.
 */
final class MissingWriteDetector {
  /** Longer than the retries of one check, and shorter than the interval between checks. */
  private static final long CONFIRMATION_MS = 45_000;

  private long behindSinceMs = Long.MAX_VALUE;

  /** Records a consistency check, and returns whether it confirms that writes are missing. */
  boolean onCheck(long leaderZxid, long localZxid, long entryTimeMs) {
    behindSinceMs = leaderZxid > localZxid ? Math.min(behindSinceMs, entryTimeMs) : Long.MAX_VALUE;
    return behindSinceMs <= entryTimeMs - CONFIRMATION_MS;
  }
}
