package io.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Debian package's default of {@code quorate.bootstrap}, against a fake JVM. */
@Requires({Prerequisite.LINUX, Prerequisite.UNIX_TOOLS})
class DebianLostDataTest {
  private static final String CLUSTER = "1@a:9641,2@b:9641,3@c:9641";

  @TempDir Path root;
  private final Map<String, String> environment = new HashMap<>();
  private Path dataFile;

  @BeforeEach
  void install() throws IOException {
    Files.createDirectories(root.resolve("etc/quorate"));
    dataFile =
        Files.createDirectories(root.resolve("var/lib/quorate/lost+found")).resolveSibling("log");
    Path java =
        Files.createDirectories(root.resolve("usr/lib/quorate/runtime/bin")).resolve("java");
    Files.writeString(java, "#!/bin/bash\necho \"${QUORATE_BOOTSTRAP:-default}\"\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Files.writeString(
        root.resolve("quorate"),
        Files.readString(Path.of("deploy/debian/quorate"))
            .replaceAll("(=|:-)/(usr|var|etc)/", "$1" + root + "/$2/"));
  }

  @Test
  void clusterMemberThatLostItsDataNeverBootstrapsUnlessToldTo() throws Exception {
    environment.put("QUORATE_MEMBERS", CLUSTER);
    assertThat(startService()).isEqualTo("default");
    assertThat(startService()).as("restart before the peers are up").isEqualTo("default");

    Files.delete(dataFile);

    assertThat(startService()).isEqualTo("false");
    assertThat(startService()).as("restart while it waits").isEqualTo("false");
    environment.put("QUORATE_BOOTSTRAP", "true");
    assertThat(startService()).isEqualTo("true");
    environment.remove("QUORATE_BOOTSTRAP");
    Files.delete(root.resolve("etc/quorate/started"));
    assertThat(startService()).isEqualTo("default");
  }

  @Test
  void singleMemberThatLostItsDataStartsAfterARestore() throws Exception {
    tryToStart();
    assertThat(startService()).as("after a start that failed early").isEqualTo("default");
    Files.delete(dataFile);

    assertThat(tryToStart()).isEqualTo("false");
    Files.createFile(dataFile);

    assertThat(startService()).isEqualTo("default");
  }

  @Test
  void emptiedSingleMembersMayFormTheirFirstCluster() throws Exception {
    startService();

    Files.writeString(root.resolve("etc/quorate/application.yaml"), "quorate.members: " + CLUSTER);
    Files.delete(dataFile);

    assertThat(startService()).isEqualTo("default");
    Files.delete(dataFile);
    assertThat(startService()).isEqualTo("false");
  }

  /** Runs the commands of {@code quorate.service}, and returns the member's bootstrap setting. */
  private String startService() throws Exception {
    String bootstrap = tryToStart();
    Files.writeString(dataFile, "");
    launch("--check-settings");
    return bootstrap;
  }

  private String tryToStart() throws Exception {
    launch("--check-settings");
    return launch().getLast();
  }

  private List<String> launch(String... arguments) throws Exception {
    var command = new ArrayList<>(List.of("bash", root.resolve("quorate").toString()));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE"));
    builder.environment().putAll(environment);
    Process process = builder.start();
    List<String> lines = process.inputReader().lines().toList();
    assertThat(process.waitFor()).as(String.join("\n", lines)).isZero();
    return lines;
  }
}
