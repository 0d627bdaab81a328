package io.quorate.consensus.microraft.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.RaftNodeImpl;
import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.UnknownOutcomeException;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import java.util.Collection;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Transfers leadership to another voter (Raft thesis §3.10). Proposals are paused until the
 * transfer completes or times out.
 *
 * <p>Confined to the Raft thread.
 */
public final class LeadershipTransfer {
  private static final long TRANSFER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final RaftContext context;
  private final PeerTable peers;
  private final ProposalGate proposals;
  private boolean inProgress;

  /** Pauses and resumes this member's proposals around a transfer. */
  public interface ProposalGate {
    void setPaused(boolean paused);
  }

  public LeadershipTransfer(RaftContext context, PeerTable peers, ProposalGate proposals) {
    this.context = context;
    this.peers = peers;
    this.proposals = proposals;
  }

  boolean isInProgress() {
    return inProgress;
  }

  /**
   * Returns the reachable voter with the highest match index, or null if there is none or this
   * member is not the leader.
   */
  public @Nullable PeerEndpoint chooseSuccessor() {
    RaftNodeImpl raft = context.node();
    if (raft == null || !context.isLeader()) {
      return null;
    }
    Collection<RaftEndpoint> voters = raft.getCommittedMembers().getVotingMembers();
    return voters.stream()
        .map(PeerEndpoint.class::cast)
        .filter(peer -> !peer.equals(raft.getLocalEndpoint()))
        .filter(peer -> peers.isReachable(peer) && context.link().isConnected(peer))
        .max(Comparator.comparingLong(peer -> PeerTable.matchIndex(raft, peer)))
        .orElse(null);
  }

  /** Validates a transfer request for the member with this ID, then starts the transfer. */
  void transferTo(RaftNodeImpl raft, int id, CompletableFuture<Void> done) {
    PeerEndpoint target = PeerEndpoint.find(raft.getCommittedMembers(), id);
    if (id == context.config().id()) {
      done.complete(null);
    } else if (target == null || !raft.getCommittedMembers().getVotingMembers().contains(target)) {
      done.completeExceptionally(
          new IllegalArgumentException("member " + id + " is not a voter of this cluster"));
    } else if (inProgress) {
      done.completeExceptionally(
          new IllegalStateException("another leadership transfer is in progress"));
    } else {
      transferTo(target, done);
    }
  }

  /**
   * Starts a transfer once all appended entries are committed, because MicroRaft aborts a transfer
   * while any entry is uncommitted (workaround 5).
   */
  public void transferTo(PeerEndpoint target, CompletableFuture<Void> done) {
    inProgress = true;
    proposals.setPaused(true);
    long deadlineNanos = context.nanoTime() + TRANSFER_TIMEOUT_NANOS;
    done.whenComplete(
        (ok, failure) -> {
          inProgress = false;
          proposals.setPaused(false);
        });
    transferWhenCaughtUp(target, done, deadlineNanos);
  }

  private void transferWhenCaughtUp(
      PeerEndpoint target, CompletableFuture<Void> done, long deadlineNanos) {
    RaftNodeImpl raft = context.node();
    if (raft == null
        || !context.isLeader()
        || !context.link().isConnected(target)
        || context.nanoTime() - deadlineNanos >= 0) {
      done.completeExceptionally(
          new NoQuorumException("the leadership transfer could not be started"));
      return;
    }
    boolean caughtUp =
        raft.state().commitIndex() == raft.state().log().lastLogOrSnapshotIndex()
            && PeerTable.matchIndex(raft, target) == raft.state().commitIndex();
    if (!caughtUp) {
      context.schedule(
          () -> transferWhenCaughtUp(target, done, deadlineNanos), POLL_INTERVAL_NANOS);
      return;
    }
    raft.transferLeadership(target)
        .whenComplete((ok, failure) -> awaitLeader(target, done, deadlineNanos));
  }

  private void awaitLeader(PeerEndpoint target, CompletableFuture<Void> done, long deadlineNanos) {
    if (context.leadership().leaderId() == target.id()) {
      done.complete(null);
    } else if (context.nanoTime() - deadlineNanos >= 0 || !context.link().isConnected(target)) {
      done.completeExceptionally(
          new UnknownOutcomeException(
              "the leadership transfer was not confirmed; check which member is the leader"));
    } else {
      context.schedule(() -> awaitLeader(target, done, deadlineNanos), POLL_INTERVAL_NANOS);
    }
  }
}
