package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.microraft.Simulation.SimMember;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Interrupts each kind of membership change at each step: before its entry is replicated, durable,
 * committed and known to be committed. The simulation's invariants must hold, and the cluster must
 * serve writes and reads again. {@code -Dquorate.seed=N} varies the timing.
 */
@Tag("campaign")
class MembershipCrashPointsTest {
  private static final long SEED = Long.getLong("quorate.seed", 1);

  /** The duration of a disk write, and of a frame's trip. */
  private static final int STEP_MS = 10;

  private static final int STEPS = 5;

  private enum Change {
    REMOVE_LEADER,
    REMOVE_FOLLOWER,
    ADD_LEARNER,
    PROMOTE
  }

  private enum Fault {
    RESTART_LEADER,
    RESTART_OTHERS,
    RESTART_ALL,
    PARTITION_LEADER
  }

  private final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();

  @AfterEach
  void restoreLogging() {
    Simulation.restoreLogging(errorAppender);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void clusterRecoversFromInterruptedChange(int voters) {
    for (Change change :
        voters == 1 ? List.of(Change.ADD_LEARNER, Change.PROMOTE) : List.of(Change.values())) {
      for (Fault fault : Fault.values()) {
        for (int step = 0; step < STEPS; step++) {
          try {
            run(voters, change, fault, step);
          } catch (AssertionError e) {
            throw new AssertionError(
                "-Dquorate.seed=%d: %s, %s at step %d: %s"
                    .formatted(SEED, change, fault, step, e.getMessage()),
                e);
          }
        }
      }
    }
  }

  private void run(int voters, Change change, Fault fault, int step) {
    var simulation = new Simulation(SEED * STEPS + step);
    errorAppender.current = simulation;
    simulation.createMembers(voters, 0);
    simulation.members.forEach(member -> member.disk.stalls = false);
    simulation.healAndVerify();
    SimMember leader = Objects.requireNonNull(simulation.leader());

    start(simulation, leader, change);
    simulation.propose(leader);
    simulation.runFor(1 + (long) step * STEP_MS);
    List<SimMember> others =
        simulation.members.stream().filter(member -> member != leader).toList();
    switch (fault) {
      case RESTART_LEADER -> leader.crash();
      case RESTART_OTHERS -> others.forEach(SimMember::crash);
      case RESTART_ALL -> simulation.members.forEach(SimMember::crash);
      case PARTITION_LEADER ->
          simulation.isolate(leader.id, others.stream().map(member -> member.id).toList());
    }
    simulation.runFor(simulation.random.nextInt(2_000));
    simulation.healAndVerify();

    // A checkpoint moves the configuration out of the log.
    simulation.members.forEach(member -> member.running().replicator.requestCheckpoint());
    simulation.runFor(300);
    simulation.members.forEach(SimMember::crash);
    simulation.healAndVerify();
    var read =
        Objects.requireNonNull(simulation.leader())
            .running()
            .replicator
            .readIndex()
            .toCompletableFuture();
    simulation.await("the read completes", 5_000, read::isDone);
    assertThat(read).isCompleted();
  }

  /** Runs until the leader has appended the change. */
  private static void start(Simulation simulation, SimMember leader, Change change) {
    var state = SimulatedClusterTestBase.nodeOf(leader).state();
    int voters = state.votingMemberCount();
    if (change == Change.REMOVE_LEADER || change == Change.REMOVE_FOLLOWER) {
      SimMember removed =
          change == Change.REMOVE_LEADER ? leader : simulation.member(leader.id % voters + 1);
      simulation.expectRemovalOf(removed);
      leader.running().replicator.removeMember(removed.id);
    } else {
      SimMember added = simulation.createUnlistedMember();
      added.start();
      leader
          .running()
          .replicator
          .addMember(new Member(added.id, "member" + added.id + ":1", Role.VOTER));
    }
    for (SimMember member : simulation.members) {
      member.disk.queueMs = STEP_MS;
      simulation.setLatency(member.id, STEP_MS / 2 - 1);
    }
    for (int ms = 0;
        (change == Change.PROMOTE ? state.votingMemberCount() : state.memberCount()) == voters;
        ms++) {
      assertThat(ms).as("simulated time until the change starts").isLessThan(10_000);
      simulation.runFor(1);
    }
  }
}
