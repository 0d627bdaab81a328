package io.quorate.consensus.microraft.node;

import io.microraft.QueryPolicy;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.RaftState;
import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.microraft.frame.LogOperation;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Obtains the read index for linearizable reads (Raft thesis §6.4), for local callers and for
 * peers.
 *
 * <p>Reads are batched into rounds. A round serves the reads that were waiting when it started;
 * later reads share the next round. The leader runs one MicroRaft query at a time. A follower of a
 * distant leader starts overlapping rounds, 5 ms apart. A lost round is retried for the same reads.
 *
 * <p>A follower's request carries its term. In a cluster of 3, a follower in the leader's term
 * forms a majority with the leader, which then needs no other acknowledgement.
 *
 * <p>Confined to the Raft thread.
 */
public final class ReadIndexRequests {
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long NO_INDEX = -1;

  /** Minimum interval between two requests to the leader while the earlier one is in flight. */
  private static final long MIN_ROUND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Limit on in-flight requests to the leader. */
  private static final int MAX_ROUNDS_IN_FLIGHT = 32;

  /** Largest cluster in which the leader and one other voter form a majority. */
  private static final int MAX_VOTERS_FOR_QUORUM_OF_TWO = 3;

  private final RaftContext context;
  private final RaftAssertions assertions;
  private final PendingLeaderRequests<Long> leaderRequests;
  private final ArrayDeque<PendingRead> pendingReads = new ArrayDeque<>();

  /** In-flight rounds, in the order in which they started. */
  private final ArrayDeque<Round> inFlightRounds = new ArrayDeque<>();

  /**
   * Number of reads completed or failed so far, which is the sequence number of the first waiting
   * read.
   */
  private long completedReads;

  private long lastRequestNanos;
  private boolean roundInvalidated;
  private boolean retryScheduled;

  private static final class Round {
    /** Sequence number of the first read that arrived after this round started. */
    final long endSequence;

    Round(long endSequence) {
      this.endSequence = endSequence;
    }
  }

  private record PendingRead(CompletableFuture<Long> future, long deadlineNanos) {}

  public ReadIndexRequests(RaftContext context, RaftAssertions assertions, long firstRequestId) {
    this.context = context;
    this.assertions = assertions;
    leaderRequests =
        new PendingLeaderRequests<>(
            context,
            firstRequestId,
            context.config().electionTimeout().toNanos() / 2,
            (future, reason) -> future.complete(NO_INDEX));
  }

  /** Requests a read index for a local read. */
  public void requestReadIndex(CompletableFuture<Long> future) {
    long timeoutNanos = 2 * context.config().electionTimeout().toNanos();
    pendingReads.add(new PendingRead(future, context.nanoTime() + timeoutNanos));
    maybeStartRound();
  }

  /** Handles a read index request from another member. */
  public void requestReadIndex(PeerEndpoint from, PeerFrame.ReadIndexRequest request) {
    CompletableFuture<Long> future = new CompletableFuture<>();
    future.whenComplete(
        (index, failure) ->
            context.send(
                from,
                new PeerFrame.ReadIndexResponse(
                    request.requestId(),
                    index == null ? NO_INDEX : index,
                    failure == null ? "" : String.valueOf(failure.getMessage()))));
    long confirmedIndex = indexConfirmedBy(from, request.term());
    if (confirmedIndex != NO_INDEX) {
      future.complete(confirmedIndex);
    } else if (context.isLeader()) {
      requestReadIndex(future);
    } else {
      future.completeExceptionally(new NoQuorumException("this member is not the leader"));
    }
  }

  /**
   * Returns the commit index if the requester, which was in {@code term} when it sent the request,
   * forms a majority with this leader: no other leader can have been elected in a later term by
   * then. Otherwise returns {@link #NO_INDEX}.
   */
  private long indexConfirmedBy(PeerEndpoint from, int term) {
    RaftNodeImpl raft = context.node();
    if (raft == null || raft.state().role() != RaftRole.LEADER || raft.state().term() != term) {
      return NO_INDEX;
    }
    RaftState state = raft.state();
    boolean formsMajority =
        state.votingMemberCount() <= MAX_VOTERS_FOR_QUORUM_OF_TWO
            && state.effectiveGroupMembers() == state.committedGroupMembers()
            && state.isVotingMember(from)
            && state.isVotingMember(raft.getLocalEndpoint());
    return formsMajority && raft.canQueryLinearizable() ? state.commitIndex() : NO_INDEX;
  }

  /** Handles the leader's response. */
  public void onResponse(PeerFrame.ReadIndexResponse response) {
    leaderRequests.onResponse(response.requestId(), response.index());
  }

  /**
   * Discards the in-flight rounds and starts a new one, after a leader change or a lost connection
   * to the leader.
   */
  public void restart() {
    inFlightRounds.clear();
    leaderRequests.failAll("the leader changed or is unreachable");
    maybeStartRound();
  }

  /**
   * Forces a retry of the in-flight round after a membership change. MicroRaft may count
   * acknowledgements from before the change, and accept half of an even-sized cluster as a quorum.
   */
  public void invalidateRound() {
    roundInvalidated = true;
  }

  private void maybeStartRound() {
    RaftNodeImpl raft = context.node();
    long endSequence = completedReads + pendingReads.size();
    if (pendingReads.isEmpty()
        || (!inFlightRounds.isEmpty() && inFlightRounds.getLast().endSequence == endSequence)) {
      return;
    }
    boolean isLeader = context.isLeader();
    if (!inFlightRounds.isEmpty()) {
      long remainingNanos = lastRequestNanos + MIN_ROUND_INTERVAL_NANOS - context.nanoTime();
      if (isLeader || inFlightRounds.size() >= MAX_ROUNDS_IN_FLIGHT) {
        return;
      } else if (remainingNanos > 0) {
        scheduleRound(remainingNanos);
        return;
      }
    }
    var round = new Round(endSequence);
    if (raft != null && isLeader) {
      roundInvalidated = false;
      inFlightRounds.add(round);
      raft.query(
              LogOperation.ReadIndexQuery.INSTANCE,
              QueryPolicy.LINEARIZABLE,
              Optional.empty(),
              Optional.empty())
          .whenComplete(
              (ordered, failure) -> {
                assertions.check(failure);
                completeRound(
                    round,
                    ordered == null || roundInvalidated ? NO_INDEX : ordered.getCommitIndex());
              });
      return;
    }
    int term = raft == null ? 0 : raft.state().term();
    CompletableFuture<Long> future = new CompletableFuture<>();
    if (leaderRequests.send(requestId -> new PeerFrame.ReadIndexRequest(requestId, term), future)) {
      lastRequestNanos = context.nanoTime();
      inFlightRounds.add(round);
      future.thenAccept(index -> completeRound(round, index));
    }
  }

  private void completeRound(Round round, long index) {
    if (!inFlightRounds.removeIf(inFlight -> inFlight == round)) {
      return;
    }
    if (index == NO_INDEX) {
      // For example, a new leader has not yet committed the first entry of its term.
      scheduleRound(RETRY_DELAY_NANOS);
      return;
    }
    while (completedReads < round.endSequence && !pendingReads.isEmpty()) {
      completedReads++;
      pendingReads.remove().future().complete(index);
    }
    maybeStartRound();
  }

  private void scheduleRound(long delayNanos) {
    if (!retryScheduled) {
      retryScheduled = true;
      context.schedule(
          () -> {
            retryScheduled = false;
            maybeStartRound();
          },
          delayNanos);
    }
  }

  public void expire(long nowNanos) {
    while (!pendingReads.isEmpty() && nowNanos - pendingReads.element().deadlineNanos() >= 0) {
      completedReads++;
      pendingReads
          .remove()
          .future()
          .completeExceptionally(
              new NoQuorumException("no quorum confirmed the read index before the timeout"));
    }
    // A request to the leader may have been lost. A local MicroRaft query must not be issued twice.
    leaderRequests.expire(nowNanos, "timed out waiting for the leader's response");
    maybeStartRound();
  }

  public void failAll(String reason) {
    for (PendingRead read = pendingReads.poll(); read != null; read = pendingReads.poll()) {
      completedReads++;
      read.future().completeExceptionally(new NoQuorumException(reason));
    }
  }
}
