package io.quorate.consensus.microraft;

import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.LeaderState;
import io.microraft.impl.task.RaftNodeStatusAwareTask;
import java.util.concurrent.TimeUnit;

/**
 * Completes MicroRaft's heartbeat check on a member whose log holds its own removal (Raft thesis
 * §4.2.2, workaround 33).
 *
 * <p>As leader, it counts itself in the quorum check, so it keeps followers that the others need
 * for an election. As follower, it starts no election if only 1 voter remains, although that voter
 * may lack the removal and then cannot be elected either.
 */
final class OwnRemovalTask extends RaftNodeStatusAwareTask {
  OwnRemovalTask(RaftNodeImpl node) {
    super(node);
  }

  @Override
  protected void doRun() {
    LeaderState leaderState = state.leaderState();
    if (leaderState != null) {
      if (countResponsiveVoters(leaderState) < state.leaderElectionQuorumSize()) {
        node.toFollower(state.term());
      }
    } else if (state.role() == RaftRole.FOLLOWER && state.preCandidateState() == null) {
      node.runPreVote(); // does nothing while a leader is known
    }
  }

  private long countResponsiveVoters(LeaderState leaderState) {
    long sinceMs =
        node.getClock().millis() - TimeUnit.SECONDS.toMillis(RaftSettings.HEARTBEAT_TIMEOUT_SECS);
    return state.remoteVotingMembers().stream()
        .filter(voter -> leaderState.getFollowerState(voter).responseTimestamp() > sinceMs)
        .count();
  }
}
