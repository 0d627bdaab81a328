package io.quorate.consensus.microraft.observer;

import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.PeerFrame.Participation;
import io.quorate.consensus.microraft.node.PeerTable;
import io.quorate.consensus.microraft.node.RaftContext;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Selects the feed source: the member from which an observer receives committed entries.
 *
 * <p>With zone affinity, the source is a voter in the observer's zone, or else the observer with
 * the lowest ID there, so that only one stream enters the zone. An observer follows only observers
 * with a lower ID than its own, which rules out cycles. If no such member exists, the source is the
 * leader.
 *
 * <p>Confined to the Raft thread.
 */
final class FeedSourceSelector {
  static final int NONE = 0;

  /** Minimum time with one source before switching to a better one. */
  private static final long MIN_SWITCH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Time after a snapshot during which its source, which has pinned the log, is preferred to the
   * leader.
   */
  private static final long CATCH_UP_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final long FAILED_SOURCE_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final RaftContext context;
  private final PeerTable peers;
  private final long timeoutNanos;
  private final Map<Integer, Long> failedAtNanos = new HashMap<>();
  private int sourceId = NONE;
  private long selectedNanos;
  private long lastContactNanos;
  private int snapshotSourceId = NONE;
  private long lastSnapshotChunkNanos;

  FeedSourceSelector(RaftContext context, PeerTable peers) {
    this.context = context;
    this.peers = peers;
    timeoutNanos = 3 * context.config().electionTimeout().toNanos();
  }

  /** Returns the ID of the current source, or {@link #NONE}. */
  int sourceId() {
    return sourceId;
  }

  /**
   * Records that the current source is alive and connected to the cluster, for example because it
   * reported a leader.
   */
  void recordContact() {
    lastContactNanos = context.nanoTime();
  }

  void recordSnapshotChunk() {
    recordContact();
    snapshotSourceId = sourceId;
    lastSnapshotChunkNanos = lastContactNanos;
  }

  /**
   * Drops a source that has timed out and selects the best candidate. Returns whether a new source
   * was selected.
   */
  boolean reselect(int leaderId) {
    long now = context.nanoTime();
    failedAtNanos.values().removeIf(nanos -> now - nanos >= FAILED_SOURCE_BACKOFF_NANOS);
    if (leaderId == 0 && isPartitionedWithSource()) {
      // The source is not at fault. If it were dropped, each observer would open its own stream
      // once the partition heals.
      lastContactNanos = now;
    }
    if (sourceId != NONE && now - lastContactNanos >= timeoutNanos) {
      failedAtNanos.put(sourceId, now);
      sourceId = NONE;
    }
    if (sourceId != NONE && now - selectedNanos < MIN_SWITCH_INTERVAL_NANOS) {
      return false;
    }
    if (sourceId != NONE && peers.recentHello().stream().noneMatch(this::isSource)) {
      return false; // it still sends entries, and on a slow link its Hello waits behind them
    }
    boolean isCatchingUp =
        sourceId != NONE
            && sourceId == snapshotSourceId
            && now - lastSnapshotChunkNanos < CATCH_UP_NANOS;
    int best = bestSource(isCatchingUp ? sourceId : leaderId);
    if (best == NONE || best == sourceId) {
      return false;
    }
    sourceId = best;
    selectedNanos = now;
    lastContactNanos = now;
    return true;
  }

  private boolean isPartitionedWithSource() {
    List<PeerFrame.Hello> reachable = peers.recentHello();
    return reachable.stream().noneMatch(FeedSourceSelector::isVoter)
        && reachable.stream().anyMatch(this::isSource);
  }

  private boolean isSource(PeerFrame.Hello peer) {
    return peer.self().id() == sourceId;
  }

  private int bestSource(int preferredId) {
    List<PeerFrame.Hello> candidates =
        peers.recentHello().stream()
            .filter(peer -> !failedAtNanos.containsKey(peer.self().id()))
            .sorted(Comparator.comparingInt(peer -> peer.self().id()))
            .toList();
    String zone = context.config().zone();
    if (context.config().followsZone() && !zone.isEmpty()) {
      List<PeerFrame.Hello> local =
          candidates.stream().filter(peer -> peer.zone().equals(zone)).toList();
      Optional<Integer> sameZone =
          firstMatch(local, FeedSourceSelector::isVoter)
              .or(
                  () ->
                      firstMatch(
                          local,
                          peer ->
                              isUpstream(peer) && peer.participation() == Participation.FOLLOWING))
              .or(() -> firstMatch(local, this::isUpstream));
      if (sameZone.isPresent()) {
        return sameZone.get();
      }
    }
    return firstMatch(candidates, peer -> peer.self().id() == preferredId)
        .or(() -> firstMatch(candidates, FeedSourceSelector::isVoter))
        .orElse(NONE);
  }

  private static Optional<Integer> firstMatch(
      List<PeerFrame.Hello> peers, Predicate<PeerFrame.Hello> filter) {
    return peers.stream().filter(filter).findFirst().map(peer -> peer.self().id());
  }

  private static boolean isVoter(PeerFrame.Hello peer) {
    return peer.participation() == Participation.MEMBER;
  }

  private boolean isUpstream(PeerFrame.Hello peer) {
    return peer.self().id() < context.config().id();
  }
}
