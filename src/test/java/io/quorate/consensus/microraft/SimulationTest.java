package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs randomized simulations, one per seed; a failure prints its seed. {@code -Dquorate.seed=N}
 * replays one run, {@code -Dquorate.seeds=N} sets the number of runs, and {@code tools/simulate}
 * runs any number.
 */
class SimulationTest {
  /**
   * Static, so that the retry of a failed test uses the same seeds and a bug cannot pass for a
   * flake.
   */
  private static final long FIRST_SEED = Long.getLong("quorate.first", System.currentTimeMillis());

  private final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();

  @BeforeEach
  @AfterEach
  void detachSimulation() {
    errorAppender.current = null;
  }

  @AfterEach
  void restoreLogging() {
    Simulation.restoreLogging(errorAppender);
  }

  @Test
  void invariantsHoldUnderRandomFaults() {
    Long singleSeed = Long.getLong("quorate.seed");
    long first = singleSeed == null ? FIRST_SEED : singleSeed;
    long seeds = singleSeed == null ? Long.getLong("quorate.seeds", Seeds.scaled(300)) : 1;
    int steps = Integer.getInteger("quorate.steps", 40);
    int acknowledged = 0;
    for (long seed = first; seed < first + seeds; seed++) {
      Simulation simulation = new Simulation(seed);
      errorAppender.current = simulation;
      acknowledged += simulation.run(steps).acknowledged();
    }
    System.out.printf(
        "%d simulations from seed %d: %d proposals acknowledged%n", seeds, first, acknowledged);
    assertThat(acknowledged).isPositive();
  }

  /** Guards against a workload that stops reaching the decisions which its model checks. */
  @Test
  void keyWorkloadCoversPermittedAndDeniedWrites() {
    int permitted = 0;
    int denied = 0;
    for (long seed = 1; seed <= 50; seed++) {
      Simulation simulation = new Simulation(seed);
      errorAppender.current = simulation;
      simulation.run(40);
      permitted += simulation.keyWorkload.permitted;
      denied += simulation.keyWorkload.denied;
    }

    assertThat(permitted).isGreaterThan(200);
    assertThat(denied).isGreaterThan(200);
  }

  /**
   * Regression seed: of 4 voters, the one with the newest log had a lower term than 2 of the
   * others.
   */
  @Test
  void onlyElectableMemberLearnsHigherTermFromRejectedPreVote() {
    replay(1795829282731L);
  }

  /**
   * Regression seed: 2 of 4 voters committed an entry, while the other 2, whose log removed one of
   * the first 2, elected a leader without that entry.
   */
  @Test
  void committedEntriesSurviveShrinkingFromFourToThreeVoters() {
    replay(1795837025140L);
  }

  /**
   * Replays a seed that predates partitions, added latency, CPU starvation and the key workload.
   */
  private void replay(long seed) {
    Simulation simulation = new Simulation(seed);
    simulation.injectsPartitions = false;
    simulation.injectsLatency = false;
    simulation.injectsCpuStarvation = false;
    simulation.usesKeys = false;
    errorAppender.current = simulation;

    assertThat(simulation.run(40).acknowledged()).isPositive();
  }
}
