package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.AppendEntriesRequest;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.node.TestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests pipelined replication among 3 members with a round-trip time of 80 ms, in simulated time.
 */
class ReplicationPipelineTest {
  private static final long MS = 1_000_000;
  private static final long ROUND_TRIP_MS = 80;

  /** Allowance for fsyncs and a few milliseconds of network jitter. */
  private static final long SLACK_MS = 30;

  private final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();
  private final Simulation simulation = new Simulation(11);
  private final List<Long> latenciesMs = new ArrayList<>();

  @BeforeEach
  void start() {
    errorAppender.current = simulation;
    simulation.createMembers(3, 0);
    simulation.members.forEach(member -> member.snapshotTriggerBytes = 1 << 20);
    simulation.members.forEach(member -> simulation.setLatency(member.id, ROUND_TRIP_MS / 4));
    simulation.members.forEach(member -> member.disk.stalls = false);
    simulation.members.forEach(SimMember::start);
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    simulation.runFor(5_000);
  }

  @AfterEach
  void restoreLogging() {
    Simulation.restoreLogging(errorAppender);
  }

  @Test
  void commitTakesOneRoundTripWithEntriesInFlight() {
    for (int i = 0; i < 100; i++) {
      measure(leader(), propose(leader(), "entry" + i));
      simulation.runFor(7);
    }
    simulation.runFor(1_000);

    assertThat(latenciesMs).hasSize(100);
    assertThat(p90LatencyMs()).isBetween(ROUND_TRIP_MS, ROUND_TRIP_MS + SLACK_MS);
  }

  @Test
  void followerWriteTakesTwoRoundTripsWithEntriesInFlight() {
    SimMember follower = follower();
    for (int i = 0; i < 100; i++) {
      propose(leader(), "other" + i);
      simulation.runFor(7);
      long startNanos = follower.running().thread.nanoTime();
      String name = "entry" + i;
      propose(follower, name);
      while (!follower.running().logConsumer.state().contains(name)) {
        simulation.runFor(1);
      }
      recordLatency(startNanos, follower);
    }

    assertThat(p90LatencyMs()).isBetween(2 * ROUND_TRIP_MS, 2 * ROUND_TRIP_MS + SLACK_MS);
  }

  @Test
  void readIndexTakesOneRoundTripWithEntriesInFlight() {
    for (int i = 0; i < 20; i++) {
      propose(leader(), "entry" + i);
      simulation.runFor(7);
      measure(leader(), leader().running().replicator.readIndex());
      simulation.runFor(ROUND_TRIP_MS + SLACK_MS);
    }

    assertThat(latenciesMs).hasSize(20);
    assertThat(p90LatencyMs()).isBetween(ROUND_TRIP_MS, ROUND_TRIP_MS + SLACK_MS);
  }

  @Test
  void followerReadIndexTakesOneRoundTripWithOthersPending() {
    SimMember follower = follower();
    for (int i = 0; i < 100; i++) {
      measure(follower, follower.running().replicator.readIndex());
      simulation.runFor(3);
    }
    simulation.runFor(1_000);

    assertThat(latenciesMs).hasSize(100);
    assertThat(p90LatencyMs()).isBetween(ROUND_TRIP_MS, ROUND_TRIP_MS + SLACK_MS);
  }

  /**
   * The follower may have committed later entries; MicroRaft would lower its commit index and fail.
   */
  @Test
  void appendRequestCommitIndexIsCappedAtItsLastEntry() {
    var peer = new PeerEndpoint(2, 22, "");
    AppendEntriesRequest request =
        new DefaultRaftModelFactory()
            .createAppendEntriesRequestBuilder()
            .setGroupId("group")
            .setSender(new PeerEndpoint(1, 11, ""))
            .setTerm(3)
            .setPreviousLogTerm(3)
            .setPreviousLogIndex(40)
            .setCommitIndex(44)
            .setLogEntries(List.of())
            .build();

    var pipeline = new ReplicationPipeline(new TestContext());
    assertThat(Objects.requireNonNull(pipeline.rewriteRequest(peer, request)).getCommitIndex())
        .isEqualTo(40);
  }

  private SimMember follower() {
    return simulation.members.stream()
        .filter(member -> !member.isLeader())
        .findFirst()
        .orElseThrow();
  }

  private SimMember leader() {
    return Objects.requireNonNull(simulation.leader());
  }

  private CompletionStage<ProposalResult> propose(SimMember member, String name) {
    return member.running().replicator.propose(simulation.entry(name));
  }

  private void measure(SimMember member, CompletionStage<?> result) {
    long startNanos = member.running().thread.nanoTime();
    result.thenRun(() -> recordLatency(startNanos, member));
  }

  private void recordLatency(long startNanos, SimMember member) {
    latenciesMs.add((member.running().thread.nanoTime() - startNanos) / MS);
  }

  /** Returns the p90 latency rather than the maximum, because 1 in 200 fsyncs can stall. */
  private long p90LatencyMs() {
    return latenciesMs.stream().sorted().toList().get(latenciesMs.size() * 9 / 10);
  }
}
