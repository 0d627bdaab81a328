package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.microraft.impl.log.RaftLog;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.microraft.Simulation.SimMember;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what waits for an fsync and what does not, in simulated time. */
class SlowDiskTest extends SimulatedClusterTestBase {
  private static final int SLOW_MS = 200;
  private static final int STALL_MS = 10_000;

  /** Allowance for network jitter, which is up to 5 ms per frame. */
  private static final int SLACK_MS = 30;

  private int nextName;

  @BeforeEach
  void start() {
    startCluster(3, 0);
    simulation.members.forEach(member -> member.disk.stalls = false);
    simulation.runFor(2_000);
  }

  @Test
  void writeIsAcknowledgedOnlyAfterAQuorumHasSyncedIt() {
    SimMember fast = follower();
    leader().disk.queueMs = SLOW_MS;
    thirdMember(leader(), fast).disk.queueMs = SLOW_MS;

    CompletableFuture<ProposalResult> write = propose(leader());

    simulation.runFor(SLOW_MS - 1);
    assertThat(write).isNotDone();
    simulation.runFor(SLACK_MS);
    assertThat(write.getNow(null)).isInstanceOf(ProposalResult.Committed.class);
  }

  @Test
  void leaderAloneDoesNotCommitWhatFollowersHaveNotSynced() {
    simulation.members.forEach(member -> member.disk.queueMs = member.isLeader() ? 0 : SLOW_MS);

    CompletableFuture<ProposalResult> write = propose(leader());
    leader().running().replicator.readIndex(); // draws an immediate response from the followers

    simulation.runFor(SLOW_MS - 1);
    assertThat(write).isNotDone();
    simulation.runFor(SLACK_MS);
    assertThat(write).isDone();
  }

  @Test
  void writeWaitsForAtMostTwoFsyncsWhateverIsInFlight() {
    simulation.members.forEach(member -> member.disk.queueMs = SLOW_MS / 10);
    List<CompletableFuture<ProposalResult>> writes = new ArrayList<>();
    int maxLatencyMs = 2 * SLOW_MS / 10 + SLACK_MS;

    for (int ms = 0; ms < 200; ms++) {
      writes.add(propose(simulation.members.get(ms % 3), 0));
      simulation.runFor(1);
      if (ms >= maxLatencyMs) {
        assertThat(writes.get(ms - maxLatencyMs)).as("write %d", ms - maxLatencyMs).isDone();
      }
    }
  }

  @Test
  void readIndexDoesNotWaitForAnFsync() {
    simulation.members.forEach(member -> member.disk.queueMs = SLOW_MS);
    propose(leader());
    simulation.runFor(10);

    var reads =
        simulation.members.stream()
            .map(member -> member.running().replicator.readIndex().toCompletableFuture())
            .toList();
    simulation.runFor(SLACK_MS);

    assertThat(reads).allMatch(read -> read.isDone() && !read.isCompletedExceptionally());
  }

  @Test
  void leaderWithStalledDiskKeepsCommitting() {
    Leadership before = leader().running().replicator.leadership();
    leader().disk.queueMs = STALL_MS;

    for (int i = 0; i < 5; i++) {
      CompletableFuture<ProposalResult> write = propose(leader());
      simulation.runFor(SLACK_MS);
      assertThat(write.getNow(null)).isInstanceOf(ProposalResult.Committed.class);
      simulation.runFor(1_000);
    }

    assertThat(leader().running().replicator.leadership()).isEqualTo(before);
  }

  @Test
  void followersWithStalledDisksKeepTheirLeader() {
    Leadership before = leader().running().replicator.leadership();
    simulation.members.forEach(member -> member.disk.queueMs = STALL_MS / 2);

    CompletableFuture<ProposalResult> write = propose(leader());
    simulation.runFor(STALL_MS / 2 + SLACK_MS);

    assertThat(write.getNow(null)).isInstanceOf(ProposalResult.Committed.class);
    assertThat(leader().running().replicator.leadership()).isEqualTo(before);
  }

  @Test
  void writesCommittedWithoutTheLeadersDiskSurviveAPowerFailure() {
    leader().disk.queueMs = STALL_MS;
    proposeAt(leader(), 3);
    simulation.runFor(100);
    List<String> committed = List.copyOf(leader().running().logConsumer.state());
    assertThat(committed).hasSize(3);

    simulation.members.forEach(SimMember::crash);
    simulation.members.forEach(member -> member.disk.queueMs = 0);
    simulation.healAndVerify();

    assertThat(leader().running().logConsumer.state()).containsAll(committed);
  }

  @Test
  void followerThatCommittedPastTheLeadersSnapshotNeedsNone() {
    SimMember slow = follower();
    slow.disk.queueMs = 1_000;
    proposeAt(leader(), 5);
    simulation.runFor(100);
    leader().running().replicator.requestCheckpoint();
    simulation.runFor(100);
    proposeAt(leader(), 5);
    simulation.runFor(100);
    // The acknowledgements are lost, and the leader has nothing before its snapshot.
    simulation.blockLink(slow.id, leader().id);
    simulation.runFor(2_000);
    RaftLog log = nodeOf(leader()).state().log();
    new LogRingBuffer(log).trim(log.snapshotIndex(), 0);
    simulation.heal();
    slow.disk.queueMs = 0;

    proposeAt(leader(), 1);

    simulation.await(
        "the follower catches up", 5_000, () -> slow.running().logConsumer.state().size() == 11);
    assertThat(simulation.snapshotInstalls).isZero();
  }

  private CompletableFuture<ProposalResult> propose(SimMember member) {
    return propose(member, 10);
  }

  private CompletableFuture<ProposalResult> propose(SimMember member, int bytes) {
    return member
        .running()
        .replicator
        .propose(simulation.entry("entry" + nextName++, bytes))
        .toCompletableFuture();
  }
}
