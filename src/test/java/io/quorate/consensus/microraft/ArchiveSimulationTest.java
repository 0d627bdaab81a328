package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs fixed seeds; {@code tools/simulate --suite archive} runs new ones. */
class ArchiveSimulationTest {
  @TempDir Path dir;

  private final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();

  @AfterEach
  void restoreLogging() {
    Simulation.restoreLogging(errorAppender);
  }

  @Test
  void restoreEqualsTheClusterAndReachesItsTargetOrFails() {
    var runner = new ArchiveSimulationRunner(errorAppender, dir);

    Seeds.each(30, seed -> runner.run(seed, SimulationRunner.STEPS));

    assertThat(runner.successfulRestores).isPositive();
  }

  @Test
  @Tag("campaign")
  void seedGivesTheSameTraceWithOtherKeys() {
    var first = new ArchiveSimulationRunner(errorAppender, dir);
    var second = new ArchiveSimulationRunner(errorAppender, dir);

    first.run(1, SimulationRunner.STEPS);
    second.run(1, SimulationRunner.STEPS);

    assertThat(second.hash).isEqualTo(first.hash);
  }
}
