package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** {@code tools/quorate} beside a jar that was just built. */
class FirstCommandIT {
  /** Without a home directory, as in a service of systemd. */
  @Test
  void itAnswersBeforeTheClassCacheIsMade(@TempDir Path project) throws Exception {
    Path tools = Files.createDirectory(project.resolve("tools"));
    Path target = Files.createDirectory(project.resolve("target"));
    Files.copy(Path.of("tools/quorate"), tools.resolve("quorate"));
    FileSystemUtils.copyRecursively(Path.of("tools/lib"), tools.resolve("lib"));
    Files.createSymbolicLink(
        target.resolve("quorate.jar"), Path.of("target/quorate.jar").toAbsolutePath());
    // The cache can not be made here: a command that waited for it would fail.
    Files.createDirectory(target.resolve("quorate.lock"));
    Path old = Files.createDirectories(target.resolve("app"));
    Files.writeString(old.resolve("commands.aot"), "a cache of the build before");
    var command = new ProcessBuilder("/bin/bash", tools.resolve("quorate").toString(), "--version");
    command.environment().clear();

    Process first = command.redirectErrorStream(true).start();
    String said = new String(first.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(first.waitFor()).as(said).isZero();
    assertThat(said).startsWith("Quorate ").hasLineCount(1);
    awaitEndOfThoseWhoName(project);
  }

  /** What makes the cache for the next commands goes on behind the first one. */
  private static void awaitEndOfThoseWhoName(Path project) throws InterruptedException {
    while (ProcessHandle.allProcesses()
        .anyMatch(
            each -> each.info().commandLine().orElse("").contains(project + File.separator))) {
      Thread.sleep(20);
    }
  }
}
