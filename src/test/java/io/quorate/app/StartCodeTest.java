package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

class StartCodeTest {
  /** A pattern that the JVM does not understand is no exception, only a sentence. */
  @Test
  void theJvmTakesTheDirectiveWithoutAComplaint() throws Exception {
    Object said = StartCode.addDirective(ManagementFactory.getPlatformMBeanServer());

    assertThat(said).asString().isEqualToIgnoringNewLines("1 compiler directives added");
  }
}
