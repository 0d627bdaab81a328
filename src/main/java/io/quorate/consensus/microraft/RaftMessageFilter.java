package io.quorate.consensus.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.FollowerState;
import io.microraft.impl.state.RaftState;
import io.microraft.model.log.LogEntry;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import io.microraft.transport.Transport;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.node.PeerTable;
import io.quorate.consensus.microraft.node.RaftContext;
import io.quorate.consensus.microraft.store.DiskRaftStore;
import io.quorate.consensus.microraft.store.LostEntry;
import io.quorate.consensus.microraft.store.SnapshotFiles;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * MicroRaft's {@link Transport}. Filters and rewrites incoming and outgoing Raft messages to
 * implement most of the workarounds listed in {@code docs/internals/consensus.md}:
 *
 * <ul>
 *   <li>Responses from learners do not count towards the leader's quorum check: the clock is
 *       stopped while one is handled (workaround 6).
 *   <li>An AppendEntries rejection carries a hint, the highest index at which the logs may match,
 *       so that the leader need not decrement the next index once per round trip (workaround 10).
 *   <li>Votes are counted by {@link VoteTally} (workaround 17).
 *   <li>Entries are appended without waiting for the disk, and acknowledged by {@link
 *       AppendResponses}.
 *   <li>A member that may have lost the last entry it acknowledged votes as if it still had it; see
 *       {@link LostEntry}.
 * </ul>
 *
 * <p>Confined to the Raft thread.
 */
final class RaftMessageFilter implements Transport {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMessageFilter.class);

  private final RaftContext context;
  private final PeerTable peers;
  private final ScaledTimeExecutor scaledTime;
  private final ElectionGuard electionGuard;
  private final SnapshotScheduler snapshots;
  private final SnapshotFiles snapshotFiles;
  private final DiskRaftStore store;
  private final LostEntry lostEntry;
  private final AppendResponses responses;
  private final ReplicationPipeline pipeline;
  private final VoteTally votes = new VoteTally();

  private @Nullable AppendEntriesRequest currentAppendRequest;
  private @Nullable PeerEndpoint leader;
  private int leaderTerm;

  RaftMessageFilter(
      RaftContext context,
      PeerTable peers,
      ScaledTimeExecutor scaledTime,
      ElectionGuard electionGuard,
      SnapshotFiles snapshotFiles,
      DiskRaftStore store,
      AppendResponses responses,
      SnapshotScheduler snapshots,
      ReplicationPipeline pipeline) {
    this.context = context;
    this.peers = peers;
    this.scaledTime = scaledTime;
    this.electionGuard = electionGuard;
    this.snapshots = snapshots;
    this.snapshotFiles = snapshotFiles;
    this.store = store;
    this.lostEntry = store.lostEntry();
    this.responses = responses;
    this.pipeline = pipeline;
  }

  // ---- outgoing messages

  @Override
  public void send(@Nullable RaftEndpoint target, RaftMessage message) {
    if (target == null) {
      // The entries were flushed, but their leader is no longer known. The next leader sends its
      // own request.
      return;
    }
    PeerEndpoint peer = (PeerEndpoint) target;
    if (message instanceof PreVoteRequest && !electionGuard.tryStartPreVote()) {
      return;
    }
    if (message instanceof PreVoteResponse vote && vote.isGranted()) {
      electionGuard.onPreVoteGranted(peer);
    } else if (message instanceof VoteResponse vote && vote.isGranted()) {
      electionGuard.onVoteGranted(peer);
    }
    if (message instanceof InstallSnapshotRequest install && install.getSnapshotChunk() != null) {
      if (snapshotFiles.outgoing().has(install.getSnapshotIndex())) {
        snapshotFiles
            .outgoing()
            .offer(peer, install.getSnapshotIndex(), new PeerFrame.Raft(install, 0));
      } else {
        snapshots.requestSnapshot();
      }
    } else if (message instanceof AppendEntriesRequest request) {
      AppendEntriesRequest outgoing = pipeline.rewriteRequest(peer, request);
      if (outgoing != null) {
        context.send(peer, new PeerFrame.Raft(outgoing, 0));
      }
    } else if (message instanceof AppendEntriesFailureResponse) {
      context.send(peer, new PeerFrame.Raft(message, rejectionHint()));
    } else if (message instanceof AppendEntriesSuccessResponse success) {
      responses.respond(peer, success);
    } else if (message instanceof InstallSnapshotResponse response
        && !snapshots.hasLogSpace()
        && context.node() instanceof RaftNodeImpl raft) {
      // The leader would create one snapshot after another, which this member cannot store.
      responses.respond(
          peer,
          RaftMessageCopies.alreadyCommitted(
              raft, response.getQuerySequenceNumber(), response.getFlowControlSequenceNumber()));
    } else {
      context.send(peer, new PeerFrame.Raft(message, 0));
    }
  }

  @Override
  public boolean isReachable(RaftEndpoint endpoint) {
    return peers.isReachable((PeerEndpoint) endpoint);
  }

  /** Returns the highest index at which the leader's log may match the local log. */
  private long rejectionHint() {
    AppendEntriesRequest request = currentAppendRequest;
    RaftNodeImpl raft = context.node();
    if (request == null || raft == null) {
      return 0;
    }
    RaftLog log = raft.state().log();
    long previousIndex = request.getPreviousLogIndex();
    long hintIndex = log.lastLogOrSnapshotIndex();
    if (previousIndex > 0 && previousIndex <= hintIndex) {
      hintIndex = previousIndex - 1;
      LogEntry conflicting = entryOrNull(log, previousIndex);
      if (conflicting != null) {
        // Skip all entries of the conflicting term: the same leader wrote them (Raft §5.3).
        for (LogEntry e = entryOrNull(log, hintIndex);
            e != null && e.getTerm() == conflicting.getTerm();
            e = entryOrNull(log, hintIndex)) {
          hintIndex--;
        }
      }
    }
    return Math.max(hintIndex, raft.state().commitIndex());
  }

  private static @Nullable LogEntry entryOrNull(RaftLog log, long index) {
    return index < 1 ? null : log.getLogEntry(index);
  }

  // ---- incoming messages

  void receive(PeerEndpoint from, PeerFrame.Raft frame) {
    RaftNodeImpl raft = context.node();
    if (raft == null || !from.equals(frame.message().getSender())) {
      return;
    }
    RaftState state = raft.state();
    switch (frame.message()) {
      case AppendEntriesSuccessResponse success -> {
        if (success.getTerm() == state.term()) {
          pipeline.onAppendAccepted(from, success.getLastLogIndex());
          handleResponse(raft, from, success);
        }
      }
      case AppendEntriesFailureResponse failure -> {
        if (failure.getTerm() >= state.term()) {
          pipeline.onAppendRejected(from, failure.getExpectedNextIndex() - 1);
          handleResponse(raft, from, applyRejectionHint(state, from, failure, frame.rejectHint()));
        }
      }
      case InstallSnapshotResponse response -> {
        // MicroRaft would also serve the snapshot as a follower (workaround 34).
        if (response.getTerm() >= state.term() && state.role() == RaftRole.LEADER) {
          handleResponse(raft, from, response);
        }
      }
      case AppendEntriesRequest request -> {
        recordLeader(from, state, request);
        handleAppendEntries(
            raft,
            snapshots.hasLogSpace() ? request : RaftMessageCopies.withFirstEntries(request, 0));
      }
      case InstallSnapshotRequest request -> {
        recordLeader(from, state, request);
        if (request.getTerm() == state.term() && request.getSnapshotIndex() < state.commitIndex()) {
          // This member has committed more than it has acknowledged. MicroRaft would not respond.
          snapshotFiles.incoming().abort();
          responses.respond(
              from,
              RaftMessageCopies.alreadyCommitted(
                  raft, request.getQuerySequenceNumber(), request.getFlowControlSequenceNumber()));
        } else if (request.getSnapshotChunk() == null
            || snapshotFiles.incoming().isComplete(request.getSnapshotIndex())) {
          if (request.getTerm() >= state.term()
              && raft.isSnapshotMatchingLog(
                  request.getSnapshotIndex(), request.getSnapshotTerm())) {
            // MicroRaft only advances its commit index and needs no snapshot.
            snapshotFiles.incoming().abort();
          }
          scaledTime.runInline(() -> raft.handle(request));
        }
      }
      case PreVoteRequest request -> {
        if (!lostEntry.mustDenyVote(
            state, from, request.getLastLogTerm(), request.getLastLogIndex())) {
          scaledTime.runInline(() -> raft.handle(request));
        }
      }
      case VoteRequest request -> {
        if (!lostEntry.mustDenyVote(
            state, from, request.getLastLogTerm(), request.getLastLogIndex())) {
          scaledTime.runInline(() -> raft.handle(request));
        }
      }
      case PreVoteResponse vote
          when vote.isGranted()
              && (lostEntry.isMissing(state) || electionGuard.isBackingOff()) -> {}
      case PreVoteResponse vote -> {
        if (isRejectedByNewerTerm(state, vote)) {
          scaledTime.runInline(() -> raft.toFollower(vote.getTerm()));
        } else if (vote.isGranted() && votes.countPreVote(state, from, vote.getTerm())) {
          scaledTime.runInline(() -> raft.handle(vote));
        }
      }
      case VoteResponse vote -> {
        if (vote.getTerm() > state.term()
            || (vote.isGranted() && votes.countVote(state, from, vote.getTerm()))) {
          scaledTime.runInline(() -> raft.handle(vote));
        }
      }
      default -> scaledTime.runInline(() -> raft.handle(frame.message()));
    }
  }

  /**
   * Returns whether a pre-vote rejection reveals a newer term. MicroRaft ignores the term of a
   * rejection, so the only member with an up-to-date log could forever request pre-votes for a term
   * that the others have passed (workaround 20).
   *
   * <p>A pre-vote is for the current term + 1, and a rejection for any other reason carries at most
   * that term. Such a rejection must not raise the term, or every pre-vote of a member with a stale
   * log would.
   */
  private static boolean isRejectedByNewerTerm(RaftState state, PreVoteResponse vote) {
    return !vote.isGranted()
        && vote.getTerm() > state.term() + 1
        && state.role() == RaftRole.FOLLOWER
        && state.leader() == null;
  }

  private void recordLeader(PeerEndpoint from, RaftState state, RaftMessage request) {
    if (request.getTerm() >= state.term()) {
      leader = from;
      leaderTerm = request.getTerm();
    }
  }

  /**
   * Returns whether {@code peer} has sent a request as the leader of the current term. At each
   * heartbeat check, MicroRaft forgets a leader that is not among its known members.
   */
  boolean isCurrentLeader(PeerEndpoint peer) {
    RaftNodeImpl raft = context.node();
    return raft != null && peer.equals(leader) && raft.state().term() == leaderTerm;
  }

  private void handleResponse(RaftNodeImpl raft, PeerEndpoint from, RaftMessage response) {
    boolean fromVoter = raft.state().isVotingMember(from);
    Runnable task =
        () ->
            MajorityQuorum.run(
                raft.state(), () -> scaledTime.runInline(() -> raft.handle(response)));
    if (fromVoter) {
      task.run();
    } else {
      scaledTime.withClockStopped(task);
    }
    pipeline.onResponseHandled(from);
  }

  /**
   * Applies the follower's hint to its next index, offset by 1 because MicroRaft decrements it on a
   * rejection (workaround 10).
   */
  private static AppendEntriesFailureResponse applyRejectionHint(
      RaftState state, PeerEndpoint from, AppendEntriesFailureResponse failure, long hint) {
    FollowerState follower =
        state.leaderState() == null ? null : state.leaderState().getFollowerStateOrNull(from);
    if (follower == null
        || failure.getTerm() != state.term()
        || failure.getExpectedNextIndex() != follower.nextIndex()) {
      return failure;
    }
    if (hint < follower.matchIndex()) {
      // The follower's disk was rolled back or lost data. MicroRaft never goes below the match
      // index, so lower it (workaround 24). Committed entries stay committed.
      LOG.warn(
          "Follower lost acknowledged entries; resending them: member={}, firstIndex={},"
              + " lastIndex={}",
          from.id(),
          hint + 1,
          follower.matchIndex());
      follower.matchIndex(hint);
    }
    long nextIndex =
        Math.max(follower.matchIndex() + 1, Math.min(follower.nextIndex() - 1, hint + 1));
    follower.nextIndex(nextIndex + 1);
    return RaftMessageCopies.withNextIndex(failure, nextIndex + 1);
  }

  private void handleAppendEntries(RaftNodeImpl raft, AppendEntriesRequest request) {
    currentAppendRequest = request;
    try {
      store.runWithoutFlush(() -> scaledTime.runInline(() -> raft.handle(request)));
    } finally {
      currentAppendRequest = null;
    }
  }
}
