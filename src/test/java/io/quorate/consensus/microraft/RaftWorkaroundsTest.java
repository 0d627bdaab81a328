package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.PreVoteResponse;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Triggers known issues of MicroRaft in simulated time and checks their workarounds. */
class RaftWorkaroundsTest extends SimulatedClusterTestBase {
  @Test
  void idleClusterKeepsItsLeader() {
    startCluster(3, 0);
    Leadership before = leader().running().replicator.leadership();

    simulation.runFor(600_000);

    assertThat(leader().running().replicator.leadership()).isEqualTo(before);
  }

  /** Without the workaround, one in several hundred writes takes 100 to 250 ms. */
  @Test
  void writeDuringReadIndexRoundDoesNotWaitForTimer() {
    startCluster(3, 0);
    simulation.members.forEach(member -> member.disk.stalls = false);
    simulation.runFor(1_000);
    MicroRaftReplicator leader = leader().running().replicator;
    MicroRaftReplicator other = follower().running().replicator;
    int maxLatencyMs = 0;

    for (int i = 0; i < 600; i++) {
      MicroRaftReplicator proposer = i % 2 == 0 ? leader : other;
      leader.readIndex();
      simulation.runFor(i % 3);
      CompletableFuture<ProposalResult> write =
          proposer.propose(simulation.entry("w" + i)).toCompletableFuture();
      int latencyMs = 0;
      for (; !write.isDone(); latencyMs++) {
        simulation.runFor(1);
      }
      maxLatencyMs = Math.max(maxLatencyMs, latencyMs);
    }

    assertThat(maxLatencyMs).isLessThan(30);
  }

  @Test
  void crashedLeaderIsReplacedWithinTwoElectionTimeouts() {
    for (int i = 0; i < 10; i++) {
      if (simulation.members.isEmpty()) {
        startCluster(3, 0);
      }
      SimMember oldLeader = leader();
      oldLeader.crash();

      simulation.await("a new leader is elected", 2_000, () -> simulation.leader() != null);

      oldLeader.start();
      simulation.runFor(3_000);
    }
  }

  @Test
  void appendResponseFromOlderTermIsIgnored() {
    startCluster(3, 0);
    SimMember leader = leader();
    SimMember follower = follower();
    simulation.isolate(leader.id, otherIds(leader));
    proposeAt(leader, 5);
    long match = matchIndexOf(leader, follower);
    PeerEndpoint sender = follower.running().replicator.member().identity().self();
    AppendEntriesSuccessResponse stale =
        new DefaultRaftModelFactory()
            .createAppendEntriesSuccessResponseBuilder()
            .setGroupId("")
            .setSender(sender)
            .setTerm((int) leader.running().replicator.leadership().term() - 1)
            .setLastLogIndex(match + 3)
            .setQuerySequenceNumber(0)
            .setFlowControlSequenceNumber(0)
            .build();

    deliver(leader, sender, new PeerFrame.Raft(stale, 0));
    simulation.runFor(20);

    assertThat(matchIndexOf(leader, follower)).isEqualTo(match);
  }

  @Test
  void rejectedPreVoteWithHigherTermUpdatesTerm() {
    startCluster(3, 0);
    SimMember newestLog = leader();
    SimMember higherTerm = follower();
    thirdMember(newestLog, higherTerm).crash();
    simulation.isolate(newestLog.id, otherIds(newestLog));
    proposeAt(newestLog, 5);
    simulation.runFor(100);
    newestLog.crash();
    RaftNodeImpl node = nodeOf(higherTerm);
    higherTerm.running().thread.execute(() -> node.toFollower(node.state().term() + 3));
    simulation.runFor(100);
    simulation.heal();
    newestLog.start();

    simulation.await("the member with the newest log becomes leader", 10_000, newestLog::isLeader);
  }

  @Test
  void preVoteRejectedForStaleLogDoesNotRaiseTerm() {
    startCluster(3, 0);
    SimMember partitioned = follower();
    PeerEndpoint rejecter = leader().running().replicator.member().identity().self();
    simulation.isolate(partitioned.id, otherIds(partitioned));
    simulation.runFor(3_000);
    RaftNodeImpl node = nodeOf(partitioned);
    assertThat(node.state().leader()).isNull();
    int term = node.state().term();
    PreVoteResponse rejection =
        new DefaultRaftModelFactory()
            .createPreVoteResponseBuilder()
            .setGroupId("")
            .setSender(rejecter)
            .setTerm(term + 1)
            .setGranted(false)
            .build();

    deliver(partitioned, rejecter, new PeerFrame.Raft(rejection, 0));
    simulation.runFor(20);

    assertThat(node.state().term()).isEqualTo(term);
  }

  @Test
  void leaderStopsOnFsyncFailureAndIsReplaced() {
    startCluster(3, 0);
    SimMember broken = leader();
    List<Throwable> failures = new ArrayList<>();
    simulation.onFailure(failures::add);
    broken.disk.failFsyncs();
    errorAppender.current = null;
    proposeAt(broken, 1);
    simulation.runFor(200);

    assertThat(failures).hasSize(1);
    assertThat(failures.getFirst()).hasMessageContaining("Input/output error");
    assertThat(broken.isLeader()).isFalse();
    simulation.await("a new leader is elected", 5_000, () -> simulation.leader() != null);
  }

  @Test
  void internalEntriesAdvanceAppliedIndex() {
    startCluster(3, 1);
    simulation.await(
        "the observer joins",
        20_000,
        () -> leader().running().replicator.membership().progress().size() == 4);
    simulation.runFor(1_000);

    CompletableFuture<Long> readIndex =
        leader().running().replicator.readIndex().toCompletableFuture();
    simulation.runFor(200);

    assertThat(readIndex).isCompleted();
    assertThat(leader().running().logConsumer.lastIndex).isGreaterThanOrEqualTo(readIndex.join());
  }

  @Test
  void responsesToPreviousProcessAreIgnored() {
    startCluster(3, 0);
    SimMember follower = follower();
    follower.crash();
    follower.start();
    simulation.await(
        "the follower's Raft node starts",
        5_000,
        () -> follower.running().replicator.member().node() != null);
    simulation.runFor(1_000);
    proposeAt(leader(), 5);
    simulation.runFor(200);
    CompletableFuture<Long> readIndex =
        follower.running().replicator.readIndex().toCompletableFuture();
    CompletableFuture<ProposalResult> proposal =
        follower.running().replicator.propose(simulation.entry("late")).toCompletableFuture();
    PeerEndpoint leader = leader().running().replicator.member().identity().self();
    for (int staleRequestId = 0; staleRequestId < 10; staleRequestId++) {
      deliver(follower, leader, new PeerFrame.ReadIndexResponse(staleRequestId, 1, ""));
      deliver(
          follower,
          leader,
          new PeerFrame.ProposeResponse(staleRequestId, new ProposalResult.Rejected("no leader")));
    }
    simulation.runFor(200);

    assertThat(readIndex.join()).isGreaterThan(5);
    assertThat(proposal.join()).isInstanceOf(ProposalResult.Committed.class);
  }

  @Test
  void laterReadIndexDoesNotJoinRoundInFlight() {
    startCluster(3, 0);
    MicroRaftReplicator leader = leader().running().replicator;
    CompletableFuture<Long> first = leader.readIndex().toCompletableFuture();
    simulation.runFor(1);
    CompletableFuture<Long> later = leader.readIndex().toCompletableFuture();
    List<Boolean> completedWithFirst = new ArrayList<>();
    first.thenRun(
        () -> leader().running().thread.execute(() -> completedWithFirst.add(later.isDone())));
    simulation.runFor(200);

    assertThat(completedWithFirst).containsExactly(false);
    assertThat(later).isCompleted();
  }

  @Test
  void leadershipTransferCompletesUnderLoad() {
    startCluster(3, 0);
    SimMember target = follower();
    CompletableFuture<Void> done =
        leader().running().replicator.transferLeadership(target.id).toCompletableFuture();
    for (int i = 0; i < 200 && !done.isDone(); i++) {
      proposeAt(leaderOr(target), 3);
      simulation.runFor(5);
    }

    assertThat(done).isCompleted();
    assertThat(target.isLeader()).isTrue();
    simulation.healAndVerify();
  }

  @Test
  void leaderReachingOnlyObserversStepsDown() {
    startCluster(3, 2);
    simulation.await(
        "both observers join",
        30_000,
        () -> leader().running().replicator.membership().progress().size() == 5);
    simulation.runFor(2_000);
    SimMember oldLeader = leader();
    simulation.members.stream().filter(m -> m.id <= 3 && m != oldLeader).forEach(SimMember::crash);
    CompletableFuture<Long> readIndex =
        oldLeader.running().replicator.readIndex().toCompletableFuture();
    simulation.runFor(2_500);

    assertThat(oldLeader.isLeader()).isFalse();
    assertThat(readIndex).isCompletedExceptionally();
    simulation.healAndVerify();
  }

  @Test
  void twoOfFourVotersAreNotAQuorum() {
    startCluster(4, 0);
    SimMember leader = leader();
    SimMember follower = follower();
    simulation.members.stream().filter(m -> m != leader && m != follower).forEach(SimMember::crash);
    MicroRaftReplicator replicator = leader.running().replicator;
    CompletableFuture<ProposalResult> proposal =
        replicator.propose(simulation.entry("half")).toCompletableFuture();
    CompletableFuture<Long> readIndex = replicator.readIndex().toCompletableFuture();
    simulation.runFor(500);

    assertThat(nodeOf(follower).state().log().lastLogOrSnapshotIndex())
        .isEqualTo(nodeOf(leader).state().log().lastLogOrSnapshotIndex());
    assertThat(proposal).isNotDone();
    assertThat(readIndex).isNotDone();
    simulation.await("the leader steps down", 2_500, () -> !leader.isLeader());
    simulation.healAndVerify();
  }

  @Test
  void followerSkipsDuplicateResponseToCommit() {
    startCluster(3, 0);
    SimMember follower = follower();
    int before = follower.running().framesSent;

    for (int i = 0; i < 50; i++) {
      proposeAt(leader(), 1);
      simulation.runFor(40);
    }

    assertThat(follower.running().framesSent - before).isBetween(50, 75);
  }

  /** The follower's response takes longer than MicroRaft's retransmission timeout. */
  @Test
  void largeEntriesAreNotResentToSlowFollower() {
    startCluster(3, 0, 64 << 20);
    simulation.runFor(5_000);
    SimMember.SimProcess leader = leader().running();
    long before = leader.bytesSent;

    follower().running().thread.pause(350_000_000);
    for (int i = 0; i < 10; i++) {
      leader.replicator.propose(simulation.entry("large" + i, 80_000));
      simulation.runFor(10);
    }
    simulation.runFor(2_000);

    // Each entry goes to each of the 2 followers once.
    assertThat(leader.bytesSent - before).isBetween(20 * 80_000L, 20 * 80_000L + 40_000);
  }

  private SimMember leaderOr(SimMember member) {
    SimMember leader = simulation.leader();
    return leader == null ? member : leader;
  }

  private static long matchIndexOf(SimMember leader, SimMember follower) {
    return leader.running().replicator.membership().progress().stream()
        .filter(p -> p.member().id() == follower.id)
        .findFirst()
        .orElseThrow()
        .matchIndex();
  }
}
