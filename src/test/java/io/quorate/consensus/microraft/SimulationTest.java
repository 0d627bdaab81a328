package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.testing.ChildJvm;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

  @Test
  void h2AssertionsAreDisabledAsInProduction() throws Exception {
    assertThat(Class.forName("org.h2.mvstore.Page").desiredAssertionStatus())
        .withFailMessage("H2's assertions fail on injected corruption: run with -da:org.h2...")
        .isFalse();
  }

  @Test
  @Tag("campaign")
  void seedsGiveTheSameTraceInAnotherJvm() throws Exception {
    var runner = new SimulationRunner(errorAppender, dir);
    int seeds = Seeds.scaled(12, 4);
    for (long seed = 1; seed <= seeds; seed++) {
      runner.run(seed, SimulationRunner.STEPS);
    }
    Path output = dir.resolve("output");
    List<String> command =
        ChildJvm.command(SimulationRunner.class, "-Dquorate.first=1", "-Dquorate.seeds=" + seeds);
    command.add(dir.toString());

    Process other =
        new ProcessBuilder(command)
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
}
