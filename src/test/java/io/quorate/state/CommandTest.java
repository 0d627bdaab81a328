package io.quorate.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings.Access;
import io.quorate.state.tree.ZPath;
import org.junit.jupiter.api.Test;

class CommandTest {
  private static final ClusterSettings INITIAL =
      ClusterSettings.DEFAULT.withRevision(ClusterSettings.BOOTSTRAP_REVISION);

  @Test
  void commandsOfTheBootstrapNeedNoLevel() {
    assertThat(new Command.Configure(INITIAL).requiredLevel()).isZero();
    assertThat(new Command.RaiseLevel(FormatLevel.NEWEST).requiredLevel()).isZero();
  }

  /** The first release could decode the deletion, but would apply it by its own rules. */
  @Test
  void commandsOfClientsNeedTheMinimumLevel() {
    assertThat(new Command.Delete(ZPath.of("/a"), Precondition.NONE).requiredLevel())
        .isEqualTo(FormatLevel.MIN_SERVING);
    assertThat(new Command.Configure(INITIAL.withRevision(1)).requiredLevel())
        .isEqualTo(FormatLevel.MIN_SERVING);
    assertThat(new Command.Configure(INITIAL.withAccess(Access.CLOSED)).requiredLevel())
        .isEqualTo(FormatLevel.MIN_SERVING);
  }
}
