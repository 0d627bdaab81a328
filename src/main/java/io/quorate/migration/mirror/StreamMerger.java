package io.quorate.migration.mirror;

/**
 * Merges the source's znode stream and key stream in zxid order. Each stream has a watermark: the
 * zxid up to which it has been consumed. Not thread-safe.
 *
 * <p>A change is consumed only after the other stream has delivered all earlier zxids, and a batch
 * ends only where both streams have delivered its highest zxid. The standby therefore exposes only
 * states that the source had, and a transaction over znodes and keys is applied atomically. A
 * stream that is sending a snapshot is unordered and never blocks the other.
 */
final class StreamMerger {
  private long znodeWatermark = -1;
  private long keyWatermark = -1;

  /** The highest zxid from which a change or a snapshot has been consumed. */
  private long lastConsumedZxid = -1;

  /** Whether keys are mirrored, and the key feed has caught up since its last snapshot. */
  private boolean areKeysOrdered;

  StreamMerger(Mirror mirror) {
    areKeysOrdered = mirror.hasKeys() && mirror.isFollowing();
    if (mirror.followsZnodes() && !mirror.isFollowing()) {
      onConsumed(mirror.positionZxid());
    }
  }

  void onKeySnapshot() {
    areKeysOrdered = false;
  }

  /** Records that the key feed is complete up to {@code zxid}. */
  void onKeyProgress(long zxid) {
    advanceKeyWatermark(zxid);
    if (!areKeysOrdered) {
      areKeysOrdered = true;
      onConsumed(zxid);
    }
  }

  /** Returns whether the keys are complete, and not at another zxid than complete znodes. */
  boolean areKeysAligned(Mirror mirror) {
    return areKeysOrdered && isAtBoundary(mirror);
  }

  void advanceZnodeWatermark(long zxid) {
    znodeWatermark = Math.max(znodeWatermark, zxid);
  }

  void advanceKeyWatermark(long zxid) {
    keyWatermark = Math.max(keyWatermark, zxid);
  }

  long znodeWatermark() {
    return znodeWatermark;
  }

  long lastConsumedZxid() {
    return lastConsumedZxid;
  }

  void onConsumed(long zxid) {
    lastConsumedZxid = Math.max(lastConsumedZxid, zxid);
  }

  boolean canConsumeZnodeChange(long zxid) {
    return hasKeysUpTo(zxid - 1);
  }

  boolean canConsumeKeyChange(long zxid, Mirror mirror) {
    return hasZnodesUpTo(zxid - 1, mirror);
  }

  /** Returns whether no source transaction is partially consumed. */
  boolean isAtBoundary(Mirror mirror) {
    return hasZnodesUpTo(lastConsumedZxid, mirror) && hasKeysUpTo(lastConsumedZxid);
  }

  /** Returns the zxid up to which both streams are consumed, or -1 during a snapshot. */
  long completedZxid(Mirror mirror) {
    if (!mirror.isFollowing()) {
      return -1;
    }
    return mirror.hasKeys() ? Math.min(znodeWatermark, keyWatermark) : znodeWatermark;
  }

  private boolean hasZnodesUpTo(long zxid, Mirror mirror) {
    return znodeWatermark >= zxid || !mirror.followsZnodes();
  }

  private boolean hasKeysUpTo(long zxid) {
    return keyWatermark >= zxid || !areKeysOrdered;
  }
}
