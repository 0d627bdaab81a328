package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.InstallSnapshotResponse;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the MicroRaft workarounds for checkpoints, restarts and lagging members. */
class CheckpointWorkaroundsTest extends SimulatedClusterTestBase {
  @Test
  void oldLeaderWithSnapshotAndUnreplicatedEntriesResyncs() {
    startCluster(3, 0);
    SimMember oldLeader = leader();
    proposeAt(oldLeader, 30);
    simulation.runFor(500);
    oldLeader.running().replicator.requestCheckpoint();
    simulation.runFor(1_000);
    assertThat(oldLeader.checkpoint.point().index()).isPositive();
    simulation.isolate(oldLeader.id, otherIds(oldLeader));
    proposeAt(oldLeader, 10);
    simulation.runFor(300);
    oldLeader.crash();
    simulation.await("a new leader is elected", 5_000, () -> simulation.leader() != null);
    proposeAt(leader(), 10);
    simulation.runFor(500);
    simulation.heal();
    oldLeader.start();

    simulation.healAndVerify();
  }

  @Test
  void restartedFollowersElectNewLeaderAfterLeaderCrash() {
    startCluster(3, 0);
    SimMember first = leader();
    for (SimMember follower : simulation.members) {
      if (follower != first) {
        follower.crash();
        follower.start();
        simulation.runFor(700);
      }
    }
    assertThat(simulation.leader()).isSameAs(first);

    first.crash();

    simulation.await("a new leader is elected", 5_000, () -> simulation.leader() != null);
  }

  @Test
  void laggingFollowerCatchesUpAfterLeaderRestartAndSnapshot() {
    startCluster(3, 0);
    proposeAt(leader(), 20);
    simulation.runFor(500);
    SimMember lagging = follower();
    lagging.crash();
    proposeAt(leader(), 20);
    simulation.runFor(500);
    SimMember leader = leader();
    leader.running().replicator.requestCheckpoint();
    simulation.runFor(1_000);
    leader.crash();
    leader.start();
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    proposeAt(leader(), 5);
    simulation.runFor(500);
    simulation.members.stream()
        .filter(SimMember::isUp)
        .forEach(m -> m.running().replicator.requestCheckpoint());
    simulation.runFor(1_000);
    lagging.start();

    simulation.healAndVerify();
  }

  @Test
  void restartedLeaderIgnoresRequestForSnapshotThatItLost() {
    startCluster(3, 0);
    SimMember leader = leader();
    SimMember follower = follower();
    proposeAt(leader, 20);
    simulation.runFor(500);
    leader.running().replicator.requestCheckpoint();
    simulation.await("the leader takes a snapshot", 1_000, () -> snapshotIndexOf(leader) > 0);
    long lostIndex = snapshotIndexOf(leader);
    restartInIsolation(leader);
    assertThat(snapshotIndexOf(leader)).isLessThan(lostIndex);

    requestSnapshot(leader, follower, lostIndex);

    simulation.healAndVerify();
  }

  @Test
  void restartedLeaderCreatesNoSnapshotForLateRequest() throws IOException {
    startCluster(3, 0);
    SimMember leader = leader();
    SimMember follower = follower();
    proposeAt(leader, 20);
    simulation.runFor(500);
    leader.running().replicator.requestCheckpoint();
    simulation.runFor(1_000);
    restartInIsolation(leader);
    assertThat(snapshotIndexOf(leader)).isPositive();

    requestSnapshot(leader, follower, snapshotIndexOf(leader));

    assertThat(leader.disk.list()).noneMatch(name -> name.startsWith("outgoing"));
  }

  /** The member stays in its term, as a follower. */
  private void restartInIsolation(SimMember member) {
    simulation.isolate(member.id, otherIds(member));
    member.crash();
    member.start();
    simulation.runFor(50);
  }

  /** Delivers a request that was sent while {@code to} led its current term. */
  private void requestSnapshot(SimMember to, SimMember from, long index) {
    PeerEndpoint sender = from.running().replicator.member().identity().self();
    InstallSnapshotResponse request =
        new DefaultRaftModelFactory()
            .createInstallSnapshotResponseBuilder()
            .setGroupId("")
            .setSender(sender)
            .setTerm(nodeOf(to).state().term())
            .setSnapshotIndex(index)
            .setRequestedSnapshotChunkIndex(0)
            .setQuerySequenceNumber(0)
            .setFlowControlSequenceNumber(0)
            .build();
    deliver(to, sender, new PeerFrame.Raft(request, 0));
    simulation.runFor(100);
  }

  private static long snapshotIndexOf(SimMember member) {
    return nodeOf(member).state().log().snapshotIndex();
  }

  @Test
  void idleClusterTakesCheckpoint() {
    startCluster(3, 0);
    proposeAt(leader(), 300);
    simulation.runFor(1_000);
    long lastIndex = leader().running().logConsumer.lastIndex;
    assertThat(simulation.members).allMatch(m -> m.checkpoint.point().index() < lastIndex);

    simulation.await(
        "all checkpoints cover the last write",
        6_000,
        () -> simulation.members.stream().allMatch(m -> m.checkpoint.point().index() >= lastIndex));
  }

  private SimMember followerAheadOfItsCheckpoint() {
    startCluster(3, 0);
    proposeAt(leader(), 300);
    simulation.runFor(1_000);
    SimMember member = follower();
    assertThat(member.checkpoint.point().index())
        .isLessThan(member.running().logConsumer.lastIndex);
    return member;
  }

  @Test
  void checkpointInterruptedByElectionIsRetried() {
    SimMember member = followerAheadOfItsCheckpoint();
    long lastIndex = member.running().logConsumer.lastIndex;

    member.running().replicator.requestCheckpoint();
    member.running().thread.execute(() -> nodeOf(member).toCandidate(false));

    simulation.await(
        "the checkpoint is taken", 3_000, () -> member.checkpoint.point().index() >= lastIndex);
    assertThat(member.isUp()).isTrue();
  }

  @Test
  void shutdownTakesCheckpointUnlessLogIsShort() {
    SimMember member = followerAheadOfItsCheckpoint();
    long lastIndex = member.running().logConsumer.lastIndex;

    CompletableFuture<Void> shutdownCheckpoint =
        member.running().replicator.checkpointBeforeShutdown().toCompletableFuture();

    assertThat(shutdownCheckpoint).isNotDone();
    simulation.await("the shutdown checkpoint completes", 1_000, shutdownCheckpoint::isDone);
    assertThat(shutdownCheckpoint).isCompleted();
    long checkpointIndex = member.checkpoint.point().index();
    assertThat(checkpointIndex).isGreaterThanOrEqualTo(lastIndex);

    proposeAt(leader(), 2);
    simulation.runFor(500);
    CompletableFuture<Void> again =
        member.running().replicator.checkpointBeforeShutdown().toCompletableFuture();
    simulation.runFor(100);
    assertThat(again).isCompleted();
    assertThat(member.checkpoint.point().index())
        .as("too few new entries for another checkpoint")
        .isEqualTo(checkpointIndex);
  }

  @Test
  void leaderFindsMatchIndexOfLaggingFollowerInFewRoundTrips() {
    startCluster(3, 0);
    SimMember lagging = follower();
    lagging.crash();
    for (int i = 0; i < 300; i++) {
      proposeAt(leader(), 4);
      simulation.runFor(30);
    }
    SimMember oldLeader = leader();
    oldLeader.running().replicator.transferLeadership(thirdMember(oldLeader, lagging).id);
    simulation.await(
        "leadership is transferred", 5_000, () -> thirdMember(oldLeader, lagging).isLeader());
    lagging.start();

    long applied = Objects.requireNonNull(simulation.leader()).running().logConsumer.lastIndex;
    simulation.await(
        "the follower catches up", 3_000, () -> lagging.running().logConsumer.lastIndex >= applied);
  }

  @Test
  void laggingMemberCatchesUpUnderSustainedLoad() {
    startCluster(3, 0);
    SimMember lagging = follower();
    lagging.crash();
    simulation.members.forEach(m -> m.snapshotTriggerBytes = 8_000);
    for (SimMember member : List.copyOf(simulation.members)) {
      if (member != lagging) {
        member.crash();
        member.start();
      }
    }
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    for (int i = 0; i < 200; i++) {
      proposeAt(leader(), 3);
      simulation.runFor(10);
    }
    lagging.start();

    long[] lag = {Long.MAX_VALUE};
    for (int i = 0; i < 2_000 && lag[0] > 50; i++) {
      proposeAt(leader(), 3);
      simulation.runFor(10);
      lag[0] = leader().running().logConsumer.lastIndex - lagging.running().logConsumer.lastIndex;
    }

    assertThat(lag[0]).isLessThanOrEqualTo(50);
    assertThat(simulation.snapshotInstalls).isPositive();
  }
}
