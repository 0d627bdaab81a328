package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.microraft.Simulation.SimMember;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests elections under CPU starvation and with slow disks, in simulated time. */
class ElectionGuardTest {
  private final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();
  private final Simulation simulation = new Simulation(7);

  ElectionGuardTest() {
    errorAppender.current = simulation;
    simulation.createMembers(3, 0);
    simulation.members.forEach(SimMember::start);
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    simulation.runFor(2_000);
  }

  @AfterEach
  void restoreLogging() {
    Simulation.restoreLogging(errorAppender);
  }

  @Test
  void cpuStarvedClusterKeepsItsLeader() {
    Leadership before = leadership();

    simulation.starveCpu(700);
    for (int i = 0; i < 100; i++) {
      simulation.propose(leader());
      simulation.runFor(500);
    }

    assertThat(leadership()).isEqualTo(before);
  }

  @Test
  void cpuStarvedClusterReplacesCrashedLeaderQuickly() {
    simulation.starveCpu(700);

    replaceLeaders();
  }

  @Test
  void clusterWithSlowDisksReplacesCrashedLeaderQuickly() {
    simulation.members.forEach(member -> member.disk.setExtraLatency(300));

    replaceLeaders();
  }

  private void replaceLeaders() {
    for (int i = 0; i < 20; i++) {
      awaitLeader(); // a starved cluster may be in the middle of another election
      SimMember oldLeader = leader();
      oldLeader.crash();

      awaitLeader();

      oldLeader.start();
      simulation.runFor(5_000);
    }
  }

  private void awaitLeader() {
    simulation.await("a leader is elected", 5_000, () -> simulation.leader() != null);
  }

  private SimMember leader() {
    return Objects.requireNonNull(simulation.leader());
  }

  private Leadership leadership() {
    return leader().running().replicator.leadership();
  }
}
