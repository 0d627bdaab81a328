package io.quorate.consensus.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.impl.state.CandidateState;
import io.microraft.impl.state.RaftState;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides an election or pre-vote: it is won with distinct grants for its term from a majority of
 * the voters.
 *
 * <p>A member whose log holds its own removal may have to lead until that entry commits, but its
 * own vote does not count (Raft thesis §4.2.2). MicroRaft counts it, and checks for a majority
 * after any response, even a rejection. It therefore sees the grants only once they are a majority
 * (workaround 17).
 *
 * <p>Confined to the Raft thread.
 */
final class VoteTally {
  private final Set<RaftEndpoint> grants = new HashSet<>();
  private @Nullable CandidateState currentRound;

  /** Counts a granted pre-vote, and returns whether the pre-vote is won. */
  boolean countPreVote(RaftState state, RaftEndpoint from, int term) {
    return term == state.term() + 1 && count(state, state.preCandidateState(), from);
  }

  /** Counts a granted vote, and returns whether the election is won. */
  boolean countVote(RaftState state, RaftEndpoint from, int term) {
    return term == state.term() && count(state, state.candidateState(), from);
  }

  private boolean count(RaftState state, @Nullable CandidateState round, RaftEndpoint from) {
    if (round == null) {
      return false;
    }
    if (round != currentRound) {
      currentRound = round;
      grants.clear();
      grants.add(state.localEndpoint());
    }
    grants.add(from);
    grants.retainAll(state.votingMembers());
    if (grants.size() < state.leaderElectionQuorumSize()) {
      return false;
    }
    grants.forEach(round::grantVote);
    return true;
  }
}
