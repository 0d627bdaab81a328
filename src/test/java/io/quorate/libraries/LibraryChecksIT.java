package io.quorate.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code clients/LIBRARY/check}, a library's unit tests and README examples, against a member.
 */
@Tag("campaign")
@Requires(Prerequisite.UNIX_TOOLS)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class LibraryChecksIT {
  @TempDir static Path directory;
  private static MemberProcess member;

  @BeforeAll
  static void startMember() throws InterruptedException {
    member = MemberProcess.start(directory.resolve("data"), MemberProcess.freePort(), List.of());
    member.awaitReady();
  }

  @AfterAll
  static void stopMember() {
    member.close();
  }

  @Test
  void javaClientPassesItsCheck() throws Exception {
    assertCheckPasses("java");
  }

  @Test
  @Requires(Prerequisite.JAVASCRIPT_CLIENT)
  void javaScriptClientPassesItsCheck() throws Exception {
    assertCheckPasses("javascript");
  }

  @Test
  @Requires({Prerequisite.PYTHON, Prerequisite.PYTEST})
  void pythonClientPassesItsCheck() throws Exception {
    assertCheckPasses("python");
  }

  /** This check is a Maven build of its own. */
  @Test
  void springBootStarterPassesItsCheck() throws Exception {
    assertCheckPasses("spring-boot-starter");
  }

  private static void assertCheckPasses(String library) throws IOException, InterruptedException {
    Path check = Path.of("clients", library, "check").toAbsolutePath();
    Path output = directory.resolve(library + ".out");
    var builder = new ProcessBuilder(check.toString(), member.uri("").toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");

    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();

    try {
      int status = process.waitFor();
      assertThat(status).as("%s", new String(Files.readAllBytes(output), UTF_8)).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
