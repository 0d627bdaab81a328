package io.quorate.consensus.microraft;

import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.node.RaftContext;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends a follower's AppendEntries success responses, which never acknowledge an entry that is not
 * durable.
 *
 * <p>MicroRaft responds as soon as it has appended the entries, while their fsync is still to come
 * (workaround 13). Such a response is held, and after each fsync the leader is told how far the log
 * is durable. A read index confirmation or a heartbeat does not wait for the disk: it gets an
 * immediate response that acknowledges only the durable entries.
 *
 * <p>Within a term, a follower never truncates an entry that it has accepted from the leader, so a
 * held response stays true until the term changes.
 *
 * <p>Confined to the Raft thread.
 */
final class AppendResponses {
  /** Longest silence towards a leader that sends requests; far below any heartbeat timeout. */
  private static final long MAX_SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final RaftContext context;
  private final LongSupplier durableIndex;

  /** The latest response from MicroRaft, with the highest index accepted in its term. */
  private @Nullable AppendEntriesSuccessResponse latest;

  private @Nullable PeerEndpoint leader;

  // What the leader has been sent in the term of the latest response.
  private long sentIndex;
  private long sentQuerySequence;
  private long silentSinceNanos;

  AppendResponses(RaftContext context, LongSupplier durableIndex) {
    this.context = context;
    this.durableIndex = durableIndex;
  }

  /** Sends, holds or drops a response from MicroRaft. */
  void respond(PeerEndpoint to, AppendEntriesSuccessResponse response) {
    AppendEntriesSuccessResponse previous = latest;
    long now = context.nanoTime();
    if (previous == null || previous.getTerm() != response.getTerm() || !to.equals(leader)) {
      previous = null;
      leader = to;
      sentIndex = 0;
      sentQuerySequence = 0;
    }
    boolean wasHolding = previous != null && previous.getLastLogIndex() > sentIndex;
    AppendEntriesSuccessResponse merged =
        previous == null ? response : RaftMessageCopies.merge(previous, response);
    latest = merged;

    boolean isDue;
    if (merged.getLastLogIndex() > durableIndex.getAsLong()) {
      if (!wasHolding) {
        silentSinceNanos = now; // the fsync will trigger a response soon
      }
      isDue = false;
    } else {
      // The response to an empty request that announces a commit would repeat the previous one.
      // MicroRaft waits only for requests with a flow control sequence number (workaround 23).
      isDue = merged.getLastLogIndex() > sentIndex || response.getFlowControlSequenceNumber() != 0;
    }
    if (isDue
        || previous == null
        || response.getQuerySequenceNumber() > sentQuerySequence
        || now - silentSinceNanos >= MAX_SILENCE_NANOS) {
      send(to, merged);
    }
  }

  /** Acknowledges the entries that an fsync has made durable. */
  void onSynced(int currentTerm) {
    AppendEntriesSuccessResponse response = latest;
    if (response != null
        && leader != null
        && response.getTerm() == currentTerm
        && Math.min(response.getLastLogIndex(), durableIndex.getAsLong()) > sentIndex) {
      send(leader, response);
    }
  }

  private void send(PeerEndpoint to, AppendEntriesSuccessResponse response) {
    sentIndex = Math.min(response.getLastLogIndex(), durableIndex.getAsLong());
    sentQuerySequence = response.getQuerySequenceNumber();
    silentSinceNanos = context.nanoTime();
    context.send(to, new PeerFrame.Raft(RaftMessageCopies.withLastIndex(response, sentIndex), 0));
  }
}
