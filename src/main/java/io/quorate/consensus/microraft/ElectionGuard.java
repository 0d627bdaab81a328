package io.quorate.consensus.microraft;

import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.node.RaftContext;
import java.util.Random;

/**
 * Prevents competing candidacies, and gives a candidate enough time to collect its votes.
 *
 * <p>MicroRaft starts an election whenever it knows no leader, even right after voting for another
 * candidate. With slow members, two candidates can then disrupt each other for many terms
 * (workaround 31). A member that has granted a vote or pre-vote therefore backs off for one
 * election timeout.
 *
 * <p>Confined to the Raft thread.
 */
final class ElectionGuard {
  /**
   * Ratio of the vote timeout to the pre-vote timeout. Voting is slower because the candidate and
   * each voter write to disk first.
   */
  private static final int VOTE_TIMEOUT_MULTIPLIER = 4;

  /**
   * The back-off is extended only during this many election timeouts, so that a candidate that
   * cannot reach a majority does not block the other members.
   */
  private static final int MAX_BACKOFF_TIMEOUTS = 4;

  private final RaftContext context;
  private final Random random;

  /** Whether this member has sent pre-vote requests that may still be granted. */
  private boolean preVoteInProgress;

  /** Whether this member has backed off for another candidate since it last knew a leader. */
  private boolean supportsOtherCandidate;

  private long backoffStartNanos;
  private long backoffDeadlineNanos;

  ElectionGuard(RaftContext context, Random random) {
    this.context = context;
    this.random = random;
  }

  /**
   * Returns the source of the jitter that MicroRaft adds to its minimum timeout for a pre-vote or
   * vote round. MicroRaft's default jitter is too small for peers with a high round-trip time.
   */
  Random electionJitter() {
    return new Random() {
      private static final long serialVersionUID = 1L;

      @Override
      public int nextInt(int bound) {
        RaftNodeImpl raft = context.node();
        boolean isCandidate = raft != null && raft.state().role() == RaftRole.CANDIDATE;
        int multiplier = isCandidate ? VOTE_TIMEOUT_MULTIPLIER : 1;
        int minTimeoutMs = RaftSettings.ELECTION_TIMEOUT_SCALED_MS;
        return (multiplier - 1) * minTimeoutMs + random.nextInt(multiplier * minTimeoutMs);
      }
    };
  }

  /** Returns whether this member may send pre-vote requests now; if so, records that it does. */
  boolean tryStartPreVote() {
    preVoteInProgress = !isBackingOff();
    return preVoteInProgress;
  }

  /** Returns whether this member is backing off in favour of another candidate. */
  boolean isBackingOff() {
    return supportsOtherCandidate && context.nanoTime() - backoffDeadlineNanos < 0;
  }

  /**
   * Records a granted pre-vote. If two members request pre-votes from each other, the one with the
   * higher ID proceeds. A candidate that is being removed gets no precedence.
   */
  void onPreVoteGranted(PeerEndpoint candidate) {
    RaftNodeImpl raft = context.node();
    boolean isVoter = raft != null && raft.state().isVotingMember(candidate);
    if (isVoter && (!preVoteInProgress || candidate.id() > context.config().id())) {
      backOff();
    }
  }

  void onVoteGranted(PeerEndpoint candidate) {
    preVoteInProgress = false;
    backOff();
  }

  private void backOff() {
    long now = context.nanoTime();
    long timeoutNanos = context.config().electionTimeout().toNanos();
    if (!supportsOtherCandidate) {
      supportsOtherCandidate = true;
      backoffStartNanos = now;
    }
    if (now - backoffStartNanos < MAX_BACKOFF_TIMEOUTS * timeoutNanos) {
      backoffDeadlineNanos = now + timeoutNanos;
    }
  }

  /** Clears the state once a leader is known. */
  void onLeaderKnown() {
    preVoteInProgress = false;
    supportsOtherCandidate = false;
  }
}
