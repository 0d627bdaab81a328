package io.quorate.migration.mirror;

import io.quorate.state.MirroredTree;
import io.quorate.state.State;
import io.quorate.state.history.EventPosition;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.databind.JsonNode;

/**
 * Checks, before each replication connection, that the cluster at the source's address continues
 * the standby's data. It only reads. Confined to the mirror thread.
 */
final class SourceVerifier {
  /** The watch position before the first znode of the snapshot at a zxid. */
  private static final int BEFORE_SNAPSHOT = (1 << 30) - 1;

  private final Source source;
  private final State state;
  private final Mirror mirror;
  private final ArrivalSignal arrivals;

  /** How the source's keys relate to the standby's. */
  private enum KeyHistory {
    CONTINUES,
    /** The source has later revisions, and no longer the standby's. */
    COMPACTED,
    /** The source lacks the standby's revision, or has other keys at it. */
    DIFFERS
  }

  /**
   * @param state the standby's latest state, which contains {@code mirror}
   */
  SourceVerifier(Source source, Waiter waiter, State state, Mirror mirror) {
    this.source = source;
    this.state = state;
    this.mirror = mirror;
    arrivals = new ArrivalSignal(waiter);
  }

  /**
   * Returns the mirror with a known origin, which may have been rolled back.
   *
   * @param replicatedZxid the highest zxid that the source is known to have had
   * @throws Origin.MismatchException if the source is not the origin, or may not be
   */
  Mirror verify(long replicatedZxid, MirrorConnection.KeyFeedStart keyFeedStart)
      throws IOException {
    Origin origin = mirror.origin();
    if (origin.isRolledBack()) {
      return mirror;
    }
    Source.Head head = source.head();
    origin.requireSameCluster(head.clusterId());
    Mirror adopted = mirror.withOrigin(Origin.of(head.clusterId()));
    if (!origin.isKnown() && !mirror.initialSyncDone()) {
      return adopted.resetForResync(); // the partial snapshot may be another cluster's
    }
    boolean isBehind = head.zxid() < Math.max(replicatedZxid, mirror.positionZxid());
    boolean comparesKeys =
        mirror.keys() == Mirror.KeyPhase.FOLLOWING
            && keyFeedStart == MirrorConnection.KeyFeedStart.REVISION;
    KeyHistory keys = comparesKeys ? compareKeys() : KeyHistory.CONTINUES;
    if (origin.isKnown()) {
      return mirror.withOrigin(
          new Origin(origin.clusterId(), isBehind || keys == KeyHistory.DIFFERS));
    }
    if (isBehind || keys != KeyHistory.CONTINUES || !mirror.followsZnodes() || !hasSameZnodes()) {
      throw new Origin.MismatchException(
          "the source's cluster ID was not stored, and its history does not contain this"
              + " cluster's data");
    }
    return adopted;
  }

  /** Reads the key feed until it shows where it starts. */
  private KeyHistory compareKeys() throws IOException {
    KeySpace local = state.keys();
    try (Source.Stream<KeyFeed.Frame> feed =
        source.openKeyFeed(local.revision(), local.digest(), maxDataBytes(), arrivals::signal)) {
      while (next(feed).message() instanceof KeyFeed.Step(long zxid, KeyStep step)) {
        if (step instanceof KeyStep.Revision) {
          break;
        }
        if (step instanceof KeyStep.Loaded loaded) {
          return loaded.revision() > local.revision() ? KeyHistory.COMPACTED : KeyHistory.DIFFERS;
        }
        if (step instanceof KeyStep.Load load
            && load.keys().stream().anyMatch(key -> key.modRevision() > local.revision())) {
          return KeyHistory.COMPACTED;
        }
      }
      return KeyHistory.CONTINUES;
    }
  }

  /** Returns whether the source had the standby's paths and data at the mirror's position. */
  private boolean hasSameZnodes() throws IOException {
    var start = new EventPosition(Math.max(mirror.zxid(), mirror.positionZxid()), BEFORE_SNAPSHOT);
    long unmatched = countLocalZnodes();
    try (Source.Events events =
        source.subscribe(mirror.path(), start.toString(), maxDataBytes(), arrivals::signal)) {
      while (true) {
        JsonNode message = next(events);
        switch (message.path("op").asString("")) {
          case "event" -> {
            var event = new SourceEvent(message);
            if (!event.isInitial()) {
              return unmatched == 0;
            }
            ZPath path = event.path();
            if (mirror.replicates(path) && !path.equals(mirror.path()) && !event.isEphemeral()) {
              Znode local = state.find(mirror.toLocalPath(path));
              if (local == null || !local.data().equals(Optional.ofNullable(event.data()))) {
                return false;
              }
              unmatched--;
            }
          }
          case "bookmark" -> {
            if (!message.path("pos").asString("").contains(".")) {
              return unmatched == 0;
            }
          }
          case "gone" -> {
            return false;
          }
          case "lagging", "error" -> throw new IOException("the source aborted its snapshot");
          default -> {}
        }
      }
    }
  }

  private long countLocalZnodes() {
    var count = new AtomicLong();
    state
        .tree()
        .forEachBelow(
            mirror.into(),
            (path, node) -> count.addAndGet(MirroredTree.isMirrored(mirror.into(), path) ? 1 : 0));
    return count.get();
  }

  private int maxDataBytes() {
    return state.settings().maxDataBytes();
  }

  private <T> T next(Source.Stream<T> stream) throws IOException {
    do {
      T message = stream.poll();
      if (message != null) {
        return message;
      }
    } while (arrivals.await(MirrorConnection.READ_TIMEOUT_MS));
    throw new IOException("timed out waiting for a message from the source");
  }
}
