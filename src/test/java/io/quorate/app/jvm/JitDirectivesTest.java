package io.quorate.app.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class JitDirectivesTest {
  @Test
  void hotSpotAcceptsTheDirectives() {
    assertThat(JitDirectives.install()).isTrue();
  }
}
