package io.quorate.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class TestLogListenerTest {
  /** The samples fail only within {@link #run}, not if an IDE discovers them. */
  private static boolean samplesFail;

  @TempDir Path logs;

  @Test
  void onlyFailedTestsArePrintedAndTheFileHasAll() {
    String printed = run(SampleMethods.class);

    assertThat(printed).contains("failing out", "failing err").doesNotContain("passing out");
    assertThat(logs.resolve(SampleMethods.class.getName() + ".log"))
        .content()
        .contains("failing out", "failing err", "passing out");
  }

  @Test
  void failedClassSetupIsPrinted() {
    assertThat(run(SampleSetup.class)).contains("setup out");
  }

  private String run(Class<?> sample) {
    PrintStream original = System.out;
    var printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    samplesFail = true;
    try {
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectClass(sample))
                  .configurationParameter("quorate.test-logs", logs.toString())
                  .build());
    } finally {
      samplesFail = false;
      System.setOut(original);
    }
    return printed.toString(UTF_8);
  }

  static class SampleMethods {
    @Test
    void passes() {
      System.out.println("passing out");
    }

    @Test
    void fails() {
      System.out.println("failing out");
      System.err.println("failing err");
      assertThat(samplesFail).isFalse();
    }
  }

  static class SampleSetup extends SampleMethods {
    @BeforeAll
    static void setUp() {
      System.out.println("setup out");
      assertThat(samplesFail).isFalse();
    }
  }
}
