package io.quorate.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ConfigValuesTest {
  /** What Java makes of "zürich" without a locale. */
  private static final String MANGLED = "z\ufffd\ufffdrich";

  @Test
  void undecodableValueIsRejected() {
    var values = new ConfigValues(Map.of("quorate.operators", "x509:CN=" + MANGLED));

    assertThatThrownBy(() -> MemberConfiguration.from(values))
        .hasMessageContaining("quorate.operators")
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            e -> assertThat(e.action()).contains("LC_ALL=C.UTF-8"));
  }

  @Test
  void undecodableMembersSecretStaysAsDecoded() {
    var values = new ConfigValues(Map.of("quorate.members-secret", MANGLED));

    assertThat(values.get(ConfigKeys.MEMBERS_SECRET)).contains(MANGLED);
  }
}
