package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs fixed seeds; {@code tools/simulate --suite mirror} runs new ones. */
class MirrorSimulationTest {
  private static final int MAX_SEEDS = 30;
  private static final List<MirrorSimulation.Branch> REQUIRED =
      List.of(
          MirrorSimulation.Branch.ZNODE_RESYNC,
          MirrorSimulation.Branch.POLICY_MIRRORED,
          MirrorSimulation.Branch.RESTRICTION_WIDENED,
          MirrorSimulation.Branch.STATUS_BEFORE_RESYNC_IS_APPLIED);

  @Test
  void standbyEqualsItsSourceUnderRandomFaults() {
    var runner = new MirrorSimulationRunner();

    // Any change of the workload changes which seeds reach a branch.
    for (long seed = 1;
        seed <= Seeds.scaled(8) || (seed <= MAX_SEEDS && !runner.reached.containsAll(REQUIRED));
        seed++) {
      runner.run(seed, MirrorSimulationRunner.STEPS);
    }

    assertThat(runner.reached).containsAll(REQUIRED);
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
