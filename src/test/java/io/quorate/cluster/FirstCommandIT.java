package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Runs {@code tools/quorate} against a freshly built jar that has no AOT cache yet. */
@Requires(Prerequisite.UNIX_TOOLS)
class FirstCommandIT {
  /** Runs without a home directory, as a systemd service does. */
  @Test
  void commandDoesNotWaitForAotCache(@TempDir Path project) throws Exception {
    Path tools = Files.createDirectory(project.resolve("tools"));
    Path target = Files.createDirectory(project.resolve("target"));
    Files.copy(Path.of("tools/quorate"), tools.resolve("quorate"));
    FileSystemUtils.copyRecursively(Path.of("tools/lib"), tools.resolve("lib"));
    Files.createSymbolicLink(
        target.resolve("quorate.jar"), Path.of("target/quorate.jar").toAbsolutePath());
    // Prevents the cache from being built, so a command that waited for it would fail.
    Files.createDirectory(target.resolve("quorate.lock"));
    Path staleCache = Files.createDirectories(target.resolve("app"));
    Files.writeString(staleCache.resolve("commands.aot"), "cache of the previous build");
    var command = new ProcessBuilder("/bin/bash", tools.resolve("quorate").toString(), "--version");
    command.environment().clear();
    command.environment().put("JAVA_HOME", System.getProperty("java.home"));

    Process first = command.redirectErrorStream(true).start();
    String output = new String(first.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(first.waitFor()).as(output).isZero();
    assertThat(output).startsWith("Quorate ").hasLineCount(1);
    awaitBackgroundProcesses(project);
  }

  /** Waits for the background processes that build the cache after the first command. */
  private static void awaitBackgroundProcesses(Path project) {
    await()
        .atMost(Duration.ofMinutes(5))
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () ->
                ProcessHandle.allProcesses()
                    .noneMatch(
                        process ->
                            process
                                .info()
                                .commandLine()
                                .orElse("")
                                .contains(project + File.separator)));
  }
}
