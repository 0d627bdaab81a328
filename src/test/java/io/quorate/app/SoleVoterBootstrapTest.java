package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import io.quorate.member.NewClusterDirectory;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SoleVoterBootstrapTest {
  @TempDir Path data;

  @Test
  void soleVoterThatMayNotBootstrapStartsOnlyAfterARestore() throws IOException {
    MemberConfiguration configuration =
        MemberConfiguration.from(
            new ConfigValues(
                Map.of("quorate.bootstrap", "false", "quorate.data-dir", data.toString())));

    assertThatThrownBy(() -> StandaloneDataCheck.run(configuration, false))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("quorate.bootstrap is false");
    assertThat(data).isEmptyDirectory();

    NewClusterDirectory.create(data, 1, State.initial(ClusterSettings.DEFAULT));

    assertThatCode(() -> StandaloneDataCheck.run(configuration, false)).doesNotThrowAnyException();
  }
}
