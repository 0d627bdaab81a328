package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.microraft.Simulation.SimMember;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An entry is sent again if it was lost, but not because a member is slow. */
class RetransmissionTest extends SimulatedClusterTestBase {
  private static final long MS = 1_000_000;
  private static final int ENTRY_BYTES = 80_000;

  @BeforeEach
  void start() {
    startCluster(3, 0, 64 << 20);
    simulation.members.forEach(member -> member.disk.stalls = false);
    simulation.runFor(5_000);
  }

  @Test
  void pausedFollowerReceivesEntryOnce() {
    SimMember follower = follower();
    long before = leader().running().bytesSent;

    follower.running().thread.pause(3_000 * MS);
    proposeLarge(leader());
    awaitApplied(follower);

    assertThat(copiesSentByLeaderSince(before)).isEqualTo(2);
  }

  @Test
  void followerWithSlowDiskReceivesEntryOnce() {
    SimMember follower = follower();
    long before = leader().running().bytesSent;

    follower.disk.setExtraLatency(2_000);
    proposeLarge(leader());
    simulation.runFor(5_000);
    awaitApplied(follower);

    assertThat(copiesSentByLeaderSince(before)).isEqualTo(2);
  }

  @Test
  void slowFollowerReceivesMissedEntryOnceAfterReconnecting() {
    SimMember follower = follower();
    simulation.isolate(follower.id, List.of(leader().id));
    proposeLarge(leader());
    simulation.runFor(100);
    long before = leader().running().bytesSent;

    follower.running().thread.pause(3_000 * MS);
    simulation.heal();
    awaitApplied(follower);

    assertThat(copiesSentByLeaderSince(before)).isEqualTo(1);
  }

  @Test
  void entryLostWithoutDisconnectIsResent() {
    SimMember follower = follower();

    simulation.setLossRate(1);
    CompletableFuture<ProposalResult> result = proposeLarge(leader());
    simulation.runFor(20);
    simulation.setLossRate(0);
    assertThat(result).isNotDone();

    simulation.await("the entry commits", 500, result::isDone);
    assertThat(result.join()).isInstanceOf(ProposalResult.Committed.class);
    awaitApplied(follower);
  }

  @Test
  void forwardedProposalSurvivesMissedHeartbeats() {
    SimMember leader = leader();
    SimMember follower = follower();
    // Keeps the followers from electing one of themselves.
    simulation.isolate(follower.id, List.of(thirdMember(leader, follower).id));

    leader.running().thread.pause(2_000 * MS);
    CompletableFuture<ProposalResult> result = proposeLarge(follower);
    simulation.await(
        "the follower loses its leader",
        1_900,
        () -> !follower.running().replicator.leadership().hasLeader());
    simulation.await("the proposal completes", 2_000, result::isDone);

    assertThat(result.join()).isInstanceOf(ProposalResult.Committed.class);
  }

  @Test
  void forwardedProposalFailsWhenAnotherLeaderIsElected() {
    SimMember leader = leader();
    SimMember follower = follower();

    leader.running().thread.pause(10_000 * MS);
    CompletableFuture<ProposalResult> result = proposeLarge(follower);
    simulation.await("another leader is elected", 3_000, () -> leader() != leader);
    simulation.runFor(50);

    assertThat(result).isCompletedWithValue(new ProposalResult.Unknown("the leader changed"));
  }

  @Test
  void forwardedProposalFailsWhenTheSilentLeaderDisconnects() {
    SimMember leader = leader();
    SimMember follower = follower();
    simulation.isolate(follower.id, List.of(thirdMember(leader, follower).id));

    leader.running().thread.pause(10_000 * MS);
    CompletableFuture<ProposalResult> result = proposeLarge(follower);
    simulation.await(
        "the follower loses its leader",
        1_900,
        () -> !follower.running().replicator.leadership().hasLeader());
    leader.crash();
    simulation.await("the proposal completes", 2_000, result::isDone);

    assertThat(result.join())
        .isEqualTo(new ProposalResult.Unknown("the connection to the leader was lost"));
  }

  private CompletableFuture<ProposalResult> proposeLarge(SimMember member) {
    byte[] entry = simulation.entry("large", ENTRY_BYTES);
    return member.running().replicator.propose(entry).toCompletableFuture();
  }

  private void awaitApplied(SimMember member) {
    simulation.await(
        "the entry is applied",
        10_000,
        () -> member.running().logConsumer.state().contains("large"));
  }

  private long copiesSentByLeaderSince(long bytesSentBefore) {
    return (leader().running().bytesSent - bytesSentBefore) / ENTRY_BYTES;
  }
}
