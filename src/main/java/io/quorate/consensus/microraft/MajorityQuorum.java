package io.quorate.consensus.microraft;

import io.microraft.RaftRole;
import io.microraft.impl.state.RaftGroupMembersState;
import io.microraft.impl.state.RaftState;
import io.quorate.consensus.microraft.node.MicroRaftInternals;
import java.lang.reflect.Field;

/**
 * Makes the leader of a cluster with 4 or 6 voters require a strict majority to commit entries,
 * confirm reads and remain leader (workaround 8).
 *
 * <p>MicroRaft accepts half of an even-sized cluster as a quorum, because an election needs one
 * vote more. That is unsafe with single-server membership changes: a partitioned leader whose log
 * holds the removal of the fourth voter can be elected by 2 of the remaining 3, which may be the
 * two that missed the latest commits. The majorities of two configurations that differ by one
 * member always overlap (Raft thesis §4.1); a half and a majority need not.
 *
 * <p>MicroRaft does require a majority while a membership change is uncommitted, which it detects
 * from the log index of the effective configuration. This class therefore substitutes a
 * configuration with a different log index while a task that counts responses runs.
 *
 * <p>Confined to the Raft thread.
 */
final class MajorityQuorum {
  /** Smallest affected cluster size: with 2 voters, MicroRaft already requires both. */
  private static final int MIN_AFFECTED_VOTERS = 4;

  private static final Field EFFECTIVE_MEMBERS_FIELD =
      MicroRaftInternals.field(RaftState.class, "effectiveGroupMembers");

  private MajorityQuorum() {}

  /** Runs a MicroRaft task that counts responses and does not change the membership. */
  static void run(RaftState state, Runnable task) {
    RaftGroupMembersState members = state.effectiveGroupMembers();
    if (state.role() != RaftRole.LEADER
        || members.votingMemberCount() < MIN_AFFECTED_VOTERS
        || members.votingMemberCount() % 2 != 0
        || members != state.committedGroupMembers()) {
      task.run();
      return;
    }
    RaftGroupMembersState substitute =
        new RaftGroupMembersState(
            members.getLogIndex() + 1,
            members.getMembers(),
            members.getVotingMembers(),
            state.localEndpoint());
    setEffectiveMembers(state, substitute);
    try {
      task.run();
    } finally {
      if (state.effectiveGroupMembers() == substitute) {
        setEffectiveMembers(state, members);
      }
    }
  }

  private static void setEffectiveMembers(RaftState state, RaftGroupMembersState members) {
    try {
      EFFECTIVE_MEMBERS_FIELD.set(state, members);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
