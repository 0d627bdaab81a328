package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs fixed seeds; {@code tools/simulate --suite mirror} runs new ones. */
class MirrorSimulationTest {
  @Test
  void standbyEqualsItsSourceUnderRandomFaults() {
    var runner = new MirrorSimulationRunner();

    // Fewer than 2 seeds may not reach both branches.
    for (long seed = 1; seed <= Math.max(2, Seeds.scaled(8)); seed++) {
      runner.run(seed, MirrorSimulationRunner.STEPS);
    }

    assertThat(runner.reached)
        .contains(
            MirrorSimulation.Branch.ZNODE_RESYNC,
            MirrorSimulation.Branch.STATUS_BEFORE_RESYNC_IS_APPLIED);
  }

  @Test
  @Tag("campaign")
  void seedGivesTheSameTraceAgain() {
    var first = new MirrorSimulationRunner();
    var second = new MirrorSimulationRunner();

    first.run(1, 10);
    second.run(1, 10);

    assertThat(second.hash).isEqualTo(first.hash);
  }
}
