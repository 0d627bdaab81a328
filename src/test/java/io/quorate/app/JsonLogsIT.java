package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.testing.MemberProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every line is a JSON object, including those logged before Spring has set up logging. */
class JsonLogsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @TempDir Path directory;

  @Test
  void everyLineFromStartToShutdownIsEcs() throws Exception {
    try (var member = start("ecs", List.of())) {
      member.awaitReady();
      member.terminate(TIMEOUT);

      List<JsonObject> lines = lines(member);
      assertThat(lines)
          .allSatisfy(
              line -> {
                assertThat(line.keySet()).contains("@timestamp", "message", "process");
                assertThat(line.getAsJsonObject("log").keySet()).contains("level", "logger");
                assertThat(line.getAsJsonObject("service").get("name").getAsString())
                    .isEqualTo("quorate");
              });
      assertThat(lines)
          .extracting(line -> line.get("message").getAsString())
          .anyMatch(message -> message.startsWith("Starting Raft node: member=1"))
          .anyMatch(message -> message.contains("port is open on"));
    }
  }

  @Test
  @Tag("campaign")
  void failedStartIsReportedInOneLogstashLine() throws Exception {
    try (var member = start("logstash", List.of("--quorate.id=0"))) {
      assertThat(member.awaitExit(TIMEOUT)).isNotZero();

      assertThat(lines(member))
          .filteredOn(line -> line.get("level").getAsString().equals("ERROR"))
          .anyMatch(line -> line.get("message").getAsString().contains("Set quorate.id to"));
    }
  }

  private MemberProcess start(String format, List<String> options) {
    return MemberProcess.start(
        List.of(),
        "127.0.0.1",
        directory.resolve("data"),
        MemberProcess.freePort(),
        options,
        Map.of("LOGGING_STRUCTURED_FORMAT_CONSOLE", format));
  }

  private static List<JsonObject> lines(MemberProcess member) {
    List<String> lines = member.output().lines().toList();
    assertThat(lines).isNotEmpty().allMatch(line -> line.startsWith("{"));
    return lines.stream().map(line -> JsonParser.parseString(line).getAsJsonObject()).toList();
  }
}
