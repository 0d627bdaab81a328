package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs fixed seeds of the simulation; {@code tools/simulate} runs new ones. */
class SimulationTest {
  @TempDir Path dir;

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
    var runner = new SimulationRunner(errorAppender, dir);

    for (long seed = 1; seed <= Seeds.scaled(60); seed++) {
      runner.run(seed, SimulationRunner.STEPS);
    }

    assertThat(runner.acknowledged).isPositive();
  }

  /** A change of the simulation's random choices gives these seeds other traces. */
  @ParameterizedTest(name = "{1}")
  @CsvSource({
    "22508005562, a crash tears the header of the first encrypted checkpoint",
    "22508006437, a restarted member with a slow clock is elected",
    "22508011882, the first checkpoint is loaded before it was synced",
    "22508510040, an observer passes the snapshot that it is offered"
  })
  @Tag("campaign")
  void seedsThatFoundBugsPass(long seed, String scenario) {
    var runner = new SimulationRunner(errorAppender, dir);

    runner.run(seed, SimulationRunner.STEPS);

    assertThat(runner.acknowledged).as(scenario).isPositive();
  }

  @Test
  @Tag("campaign")
  void seedsGiveTheSameTraceInAnotherJvm() throws Exception {
    var runner = new SimulationRunner(errorAppender, dir);
    for (long seed = 1; seed <= 12; seed++) {
      runner.run(seed, SimulationRunner.STEPS);
    }
    Path output = dir.resolve("output");

    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dquorate.first=1",
                "-Dquorate.seeds=12",
                "-cp",
                System.getProperty("java.class.path"),
                SimulationRunner.class.getName(),
                dir.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      other.waitFor();
    } finally {
      other.destroyForcibly();
    }

    assertThat(output).content().contains("trace hash %x".formatted(runner.hash));
  }

  /** Guards against a workload that stops reaching the decisions which its model checks. */
  @Test
  @Tag("campaign")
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
