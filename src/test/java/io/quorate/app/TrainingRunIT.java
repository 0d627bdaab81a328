package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("campaign")
@Tag("scheduled")
class TrainingRunIT {
  @Test
  void trainingClientsSucceedOnFollowerAndLeader(@TempDir Path directory) throws IOException {
    Process member =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-jar",
                System.getProperty("quorate.jar", "target/quorate.jar"),
                "rehearse",
                directory.resolve("data").toString(),
                "1")
            .redirectErrorStream(true)
            .start();
    var lines = new ArrayList<String>();

    try (BufferedReader output = member.inputReader()) {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        lines.add(line);
        if (line.endsWith("The training run is over")) {
          break;
        }
      }
    } finally {
      member.destroy();
      member.onExit().join();
    }

    assertThat(lines).noneMatch(line -> line.contains("Training run client failed"));
    assertThat(lines)
        .filteredOn(line -> line.contains("The training run has clients"))
        .map(line -> line.substring(line.indexOf("led by")))
        .containsExactly("led by member 2", "led by member 1");
    assertThat(lines).last().asString().endsWith("The training run is over");
  }
}
