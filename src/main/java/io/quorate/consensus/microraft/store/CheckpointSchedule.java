package io.quorate.consensus.microraft.store;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the amount of uncheckpointed log and decides when this member takes its next checkpoint.
 *
 * <p>All members checkpoint at the same interval of log, but each starts at a different offset.
 * Checkpoints are thus staggered, and a quorum always has disk and CPU capacity free for writes. An
 * unscheduled checkpoint does not shift the schedule.
 *
 * <p>The log is measured in bytes plus a fixed overhead per entry, because an entry also costs
 * memory and replay time.
 *
 * <p>Confined to the Raft thread.
 */
public final class CheckpointSchedule {
  /** The number of empty entries that makes a checkpoint due. Determines the per-entry overhead. */
  public static final int ENTRIES_PER_CHECKPOINT = 200_000;

  /** Limit on uncheckpointed log, in checkpoint intervals. See also {@link #scaleLimit}. */
  private static final int MAX_UNCHECKPOINTED_INTERVALS = 4;

  /** Fraction of the limit above which each proposal is delayed and checkpoints run unthrottled. */
  private static final double THROTTLE_THRESHOLD = 0.7;

  /**
   * Fraction of the limit above which urgency rises from 0. A checkpoint that is merely due stays
   * throttled.
   */
  private static final double URGENCY_THRESHOLD = 0.3;

  /**
   * Upper bound on checkpoint bytes per log byte. A checkpoint stores each write twice, in the tree
   * and in its history, and rewrites the pages next to large values.
   */
  private static final int MAX_WRITE_AMPLIFICATION = 3;

  /**
   * Proposals are throttled to a rate that would spread the remaining capacity over this period.
   */
  private static final double THROTTLE_HORIZON_NANOS = 5e9;

  private static final double MAX_THROTTLE_DELAY_NANOS = 5e8;

  private static final int DATA_BYTES_PER_LOG_BYTE = 2;

  /** The log and the space reserved for its checkpoint may take half of the free disk space. */
  private static final int FREE_BYTES_PER_LOG_BYTE = 2 * (1 + MAX_WRITE_AMPLIFICATION);

  private static final int STAGGER_SLOTS = 4;

  /**
   * After this long with almost no writes, a checkpoint is taken early so that the next start has
   * less log to replay.
   */
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * The member counts as idle while the log grows by at most the checkpoint interval divided by
   * this.
   */
  private static final int IDLE_GROWTH_DIVISOR = 2048;

  /**
   * An idle or shutdown checkpoint requires at least the checkpoint interval divided by this much
   * log.
   */
  private static final int MIN_CHECKPOINT_DIVISOR = 32;

  private final long intervalBytes;
  private final ArrayDeque<PendingCheckpoint> pendingCheckpoints = new ArrayDeque<>();
  private long pendingBytes;
  private long scaledLimitBytes;
  private long bytesSinceSnapshot;
  private long dueAtBytes;
  private long idleSinceNanos;
  private long bytesAtIdleStart;

  private record PendingCheckpoint(long index, long bytes) {}

  /**
   * Creates the schedule of one member.
   *
   * @param intervalBytes the amount of log between checkpoints
   * @param id the member ID; IDs that differ modulo 4 start at different offsets
   */
  public CheckpointSchedule(long intervalBytes, int id, long nowNanos) {
    this.intervalBytes = intervalBytes;
    dueAtBytes = intervalBytes * (STAGGER_SLOTS - id % STAGGER_SLOTS) / STAGGER_SLOTS;
    idleSinceNanos = nowNanos;
  }

  public void onApplied(long entryBytes) {
    bytesSinceSnapshot += weightedBytes(entryBytes);
  }

  public boolean isDue() {
    return bytesSinceSnapshot >= dueAtBytes;
  }

  /** Records that a snapshot of all applied state was taken at {@code index}. */
  public void onSnapshotTaken(long index) {
    pendingCheckpoints.add(new PendingCheckpoint(index, bytesSinceSnapshot));
    pendingBytes += bytesSinceSnapshot;
    dueAtBytes -= bytesSinceSnapshot;
    while (dueAtBytes <= 0) {
      dueAtBytes += intervalBytes;
    }
    bytesSinceSnapshot = 0;
  }

  /** Records that a checkpoint at or after {@code index} is durable. */
  public void onCheckpointDurable(long index) {
    while (!pendingCheckpoints.isEmpty() && pendingCheckpoints.element().index <= index) {
      pendingBytes -= pendingCheckpoints.remove().bytes;
    }
  }

  /**
   * Raises the limit at which proposals slow down and block, for a large data set. No checkpoint
   * completes while a compaction or a full checkpoint rewrites all data, so the log that arrives
   * meanwhile grows with the data. A member that crashes then replays up to 1/2 of its data size.
   * The {@link #urgency} is unaffected. Called periodically.
   */
  public void scaleLimit(long dataBytes, long freeDiskBytes) {
    scaledLimitBytes =
        Math.min(dataBytes / DATA_BYTES_PER_LOG_BYTE, freeDiskBytes / FREE_BYTES_PER_LOG_BYTE);
  }

  private long limitBytes() {
    return Math.max(maxUncheckpointedBytes(), scaledLimitBytes);
  }

  /** Returns whether proposals must block until a checkpoint is durable. */
  public boolean isAtLimit() {
    return pendingBytes + bytesSinceSnapshot >= limitBytes();
  }

  /** Returns the urgency of the next durable checkpoint, from 0 to 100 %. */
  public int urgency() {
    double urgency =
        (usedFraction() - URGENCY_THRESHOLD) / (THROTTLE_THRESHOLD - URGENCY_THRESHOLD);
    return (int) (100 * Math.clamp(urgency, 0, 1));
  }

  /**
   * Returns the delay to impose after an entry of this size. The delay is normally 0 and grows as
   * the uncheckpointed log approaches its {@linkplain #isAtLimit limit}, so that proposals slow
   * down instead of stalling.
   */
  public long throttleDelayNanos(long entryBytes) {
    double remainingFraction = 1 - (double) uncheckpointedBytes() / limitBytes();
    return remainingFraction >= 1 - THROTTLE_THRESHOLD || remainingFraction <= 0
        ? 0
        : (long)
            Math.min(
                MAX_THROTTLE_DELAY_NANOS,
                weightedBytes(entryBytes)
                    * THROTTLE_HORIZON_NANOS
                    / (remainingFraction * limitBytes()));
  }

  /** Returns the amount of log not covered by a durable checkpoint. */
  public long uncheckpointedBytes() {
    return pendingBytes + bytesSinceSnapshot;
  }

  /** Returns an upper bound on the bytes that the next checkpoint adds to its file. */
  public long maxCheckpointBytes() {
    return MAX_WRITE_AMPLIFICATION * uncheckpointedBytes();
  }

  private double usedFraction() {
    return (double) (pendingBytes + bytesSinceSnapshot) / maxUncheckpointedBytes();
  }

  private long weightedBytes(long entryBytes) {
    return entryBytes + intervalBytes / ENTRIES_PER_CHECKPOINT;
  }

  /** Returns whether there is enough uncheckpointed log to justify a checkpoint before shutdown. */
  public boolean isShutdownCheckpointNeeded() {
    return pendingBytes + bytesSinceSnapshot >= minLogBytesForCheckpoint();
  }

  /** Restarts the idle timer unless the log is almost unchanged. Called periodically. */
  public void updateIdleTimer(long nowNanos) {
    if (bytesSinceSnapshot < bytesAtIdleStart
        || bytesSinceSnapshot > bytesAtIdleStart + intervalBytes / IDLE_GROWTH_DIVISOR) {
      idleSinceNanos = nowNanos;
      bytesAtIdleStart = bytesSinceSnapshot;
    }
  }

  public boolean isIdleCheckpointDue(long nowNanos) {
    return nowNanos - idleSinceNanos >= IDLE_NANOS
        && bytesSinceSnapshot >= minLogBytesForCheckpoint();
  }

  /**
   * Returns the unscaled limit on uncheckpointed log, which is also the amount retained while it
   * may be needed for a long time.
   */
  public long maxUncheckpointedBytes() {
    return MAX_UNCHECKPOINTED_INTERVALS * intervalBytes;
  }

  private long minLogBytesForCheckpoint() {
    return intervalBytes / MIN_CHECKPOINT_DIVISOR;
  }
}
