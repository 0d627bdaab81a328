package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.microraft.Simulation.SimMember;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RebuildTest extends SimulatedClusterTestBase {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void emptyVotersFormAClusterOnlyWithBootstrap(boolean bootstrap) {
    simulation.createMembers(3, 0);
    simulation.members.forEach(member -> member.bootstrap = bootstrap);

    simulation.members.forEach(SimMember::start);
    simulation.runFor(30_000);

    assertThat(simulation.leader() != null).isEqualTo(bootstrap);
  }
}
