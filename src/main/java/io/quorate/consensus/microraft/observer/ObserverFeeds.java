package io.quorate.consensus.microraft.observer;

import io.microraft.model.log.LogEntry;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.microraft.frame.LogOperation;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.PeerFrameCodec;
import io.quorate.consensus.microraft.node.RaftContext;
import io.quorate.consensus.microraft.store.OutgoingSnapshots;
import io.quorate.consensus.microraft.store.SnapshotFiles;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams committed entries from this member to the observers that follow it.
 *
 * <p>An observer costs this member at most one window of in-flight bytes and never delays a write:
 * entries that it has not received stay in the log. An observer that needs entries that have been
 * compacted receives a snapshot instead.
 *
 * <p>Confined to the Raft thread.
 */
public final class ObserverFeeds {
  private static final Logger LOG = LoggerFactory.getLogger(ObserverFeeds.class);
  static final int WINDOW_BYTES = 4 << 20;
  private static final int FRAME_BYTES = 512 << 10;

  /** Minimum interval between two sends, so that entries are batched under load. */
  private static final long BATCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final long OBSERVER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RaftContext context;
  private final SnapshotFiles snapshotFiles;
  private final FeedLog log;
  private final long heartbeatIntervalNanos;

  /** Feeds by observer ID. */
  private final Map<Integer, Feed> feeds = new TreeMap<>();

  private boolean sendScheduled;
  private long lastBatchNanos;

  /** The local log that feeds are read from. */
  public interface FeedLog {
    /** Returns the index of the last committed entry. */
    public long commitIndex();

    /** Returns the entry at {@code index}, or null if it has been compacted. */
    @Nullable LogEntry entry(long index);

    /** Requests a snapshot for an observer, to be created soon by {@code OutgoingSnapshots}. */
    void requestSnapshot();
  }

  private static final class Feed {
    final PeerEndpoint observer;
    final ArrayDeque<InFlightBatch> inFlight = new ArrayDeque<>();
    long lastSentIndex;
    long inFlightBytes;
    long lastContactNanos;
    long lastSendNanos;
    long lastProgressNanos;

    Feed(PeerEndpoint observer) {
      this.observer = observer;
    }

    void acknowledge(long index, long nowNanos) {
      // Late frames of an earlier feed can take the observer past a snapshot that it is offered.
      lastSentIndex = Math.max(lastSentIndex, index);
      while (!inFlight.isEmpty() && inFlight.element().lastIndex <= index) {
        inFlightBytes -= inFlight.remove().bytes;
        lastProgressNanos = nowNanos;
      }
    }

    void restartAfter(long index) {
      inFlight.clear();
      inFlightBytes = 0;
      lastSentIndex = index;
    }
  }

  private record InFlightBatch(long lastIndex, int bytes) {}

  public ObserverFeeds(RaftContext context, SnapshotFiles snapshotFiles, FeedLog log) {
    this.context = context;
    this.snapshotFiles = snapshotFiles;
    this.log = log;
    heartbeatIntervalNanos = context.config().electionTimeout().toNanos() / 4;
    lastBatchNanos = context.nanoTime() - BATCH_INTERVAL_NANOS;
  }

  /**
   * Handles an observer's request to start or restart its feed, or its acknowledgement of entries.
   */
  public void onFollowRequest(PeerEndpoint from, PeerFrame.FeedRequest request) {
    long now = context.nanoTime();
    Feed feed = feeds.get(from.id());
    if (feed == null || !feed.observer.equals(from)) {
      LOG.info("Starting observer feed: observer={}, afterIndex={}", from, request.afterIndex());
      feed = new Feed(from);
      feed.lastProgressNanos = now;
      feed.restartAfter(request.afterIndex());
      feeds.put(from.id(), feed);
    } else if (request.resend()) {
      feed.restartAfter(request.afterIndex());
    } else {
      feed.acknowledge(request.afterIndex(), now);
    }
    feed.lastContactNanos = now;
    send(feed, now, request.resend());
  }

  /** Schedules a send, because the commit index may have advanced. */
  public void onCommit() {
    if (feeds.isEmpty() || sendScheduled) {
      return;
    }
    sendScheduled = true;
    long delayNanos = lastBatchNanos + BATCH_INTERVAL_NANOS - context.nanoTime();
    if (delayNanos > 0) {
      context.schedule(this::sendToAll, delayNanos);
    } else {
      // Queue the send, so that replication to the quorum goes first.
      context.thread().execute(this::sendToAll);
    }
  }

  private void sendToAll() {
    sendScheduled = false;
    lastBatchNanos = context.nanoTime();
    for (Feed feed : List.copyOf(feeds.values())) {
      send(feed, lastBatchNanos, false);
    }
  }

  public void tick(long nowNanos) {
    feeds.values().removeIf(feed -> nowNanos - feed.lastContactNanos >= OBSERVER_TIMEOUT_NANOS);
    for (Feed feed : List.copyOf(feeds.values())) {
      if (nowNanos - feed.lastSendNanos >= heartbeatIntervalNanos) {
        send(feed, nowNanos, true);
      }
    }
  }

  /** Returns whether no observer follows this member. */
  public boolean isEmpty() {
    return feeds.isEmpty();
  }

  /** Returns whether an observer that makes progress is more than a window behind. */
  public boolean isAnyObserverCatchingUp() {
    return feeds.values().stream()
        .anyMatch(
            feed ->
                feed.inFlightBytes >= WINDOW_BYTES
                    && context.nanoTime() - feed.lastProgressNanos
                        < OutgoingSnapshots.IDLE_TIMEOUT_NANOS);
  }

  /**
   * @param heartbeat whether to send an empty frame if there are no entries to send
   */
  private void send(Feed feed, long nowNanos, boolean heartbeat) {
    long commitIndex = log.commitIndex();
    boolean sent = false;
    while (feed.lastSentIndex < commitIndex && feed.inFlightBytes < WINDOW_BYTES) {
      List<LogEntry> entries = entriesAfter(feed.lastSentIndex, commitIndex);
      if (entries.isEmpty()) {
        sendSnapshot(feed, nowNanos);
        break;
      }
      if (!send(feed, entries)) {
        return;
      }
      int bytes = PeerFrameCodec.sizeOf(entries);
      feed.lastSentIndex += entries.size();
      feed.inFlight.add(new InFlightBatch(feed.lastSentIndex, bytes));
      feed.inFlightBytes += bytes;
      sent = true;
    }
    if (sent || (heartbeat && send(feed, List.of()))) {
      feed.lastSendNanos = nowNanos;
    }
  }

  private boolean send(Feed feed, List<LogEntry> entries) {
    Leadership leadership = context.leadership();
    boolean sent =
        context.send(
            feed.observer,
            new PeerFrame.Feed(
                feed.lastSentIndex, (int) leadership.term(), leadership.leaderId(), entries));
    if (!sent) {
      // The observer subscribes again once it is reachable.
      feeds.remove(feed.observer.id());
    }
    return sent;
  }

  private List<LogEntry> entriesAfter(long afterIndex, long commitIndex) {
    List<LogEntry> entries = new ArrayList<>();
    int bytes = 0;
    for (long index = afterIndex + 1; index <= commitIndex && bytes < FRAME_BYTES; index++) {
      LogEntry entry = log.entry(index);
      if (entry == null) {
        break;
      }
      entries.add(entry);
      bytes += entry.getOperation() instanceof LogOperation.Entry dataEntry ? dataEntry.size() : 0;
    }
    return entries;
  }

  private void sendSnapshot(Feed feed, long nowNanos) {
    SnapshotFiles.Descriptor snapshot = snapshotFiles.outgoing().current();
    if (snapshot != null
        && snapshot.index() > feed.lastSentIndex
        && (snapshot.index() >= log.commitIndex() || log.entry(snapshot.index() + 1) != null)) {
      snapshotFiles
          .outgoing()
          .offer(
              feed.observer,
              snapshot.index(),
              new PeerFrame.SnapshotComplete(snapshot.index(), snapshot.meta()));
    } else {
      log.requestSnapshot();
    }
  }
}
