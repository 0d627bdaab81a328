package io.quorate.app.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StartCodeTest {
  /** A pattern that the JVM does not understand is no exception, only a sentence. */
  @Test
  void theJvmTakesTheDirectiveWithoutAComplaint() throws Exception {
    assertThat(StartCode.addDirective()).isEqualToIgnoringNewLines("1 compiler directives added");
  }
}
