package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts the packaged server with a wrong configuration or a broken environment, and checks its
 * exit status and diagnostics.
 */
class MisconfigurationIT {
  @TempDir Path directory;

  @Test
  @Tag("campaign")
  void memberExitsWhenOutOfMemory() throws Exception {
    try (MemberProcess member = start("data", List.of()).awaitReady()) {
      fill(member);
      assertThat(filesAccessibleToOthers(directory.resolve("data"))).isEmpty();
      member.terminate(Duration.ofSeconds(60));
    }

    try (MemberProcess member = start("data", List.of("-Xmx96m"))) {
      assertThat(member.awaitExit(Duration.ofSeconds(120))).isEqualTo(70);
      assertThat(member.output()).contains("it has run out of memory", "-Xmx");
    }
  }

  private static void fill(MemberProcess member) throws IOException, InterruptedException {
    HttpClient client = HttpClient.newHttpClient();
    byte[] value = new byte[1_000_000];
    for (int i = 0; i < 100; i++) {
      int status =
          client
              .send(
                  HttpRequest.newBuilder(member.uri("/znodes/n" + i))
                      .timeout(Duration.ofSeconds(20))
                      .PUT(HttpRequest.BodyPublishers.ofByteArray(value))
                      .build(),
                  HttpResponse.BodyHandlers.discarding())
              .statusCode();
      assertThat(status).isEqualTo(201);
    }
  }

  private static List<String> filesAccessibleToOthers(Path data) throws IOException {
    try (Stream<Path> files = Files.walk(data)) {
      return files
          .map(
              file -> {
                try {
                  return PosixFilePermissions.toString(Files.getPosixFilePermissions(file))
                      + " "
                      + file;
                } catch (IOException vanished) {
                  return "rw------- " + file;
                }
              })
          .filter(line -> !line.startsWith("------", 3))
          .toList();
    }
  }

  /** Simulates a container with a read-only file system. */
  @Test
  @Tag("campaign")
  void memberStartsWithUnwritableTempDirectory() throws Exception {
    Path regularFile = Files.writeString(directory.resolve("tmp"), "");
    var options = Map.of("JDK_JAVA_OPTIONS", "-Djava.io.tmpdir=" + regularFile);

    try (MemberProcess member =
        MemberProcess.start(
            List.of(),
            "127.0.0.1",
            directory.resolve("data"),
            MemberProcess.freePort(),
            List.of(),
            options)) {
      member.awaitReady();

      assertThat(member.output()).contains("Picked up JDK_JAVA_OPTIONS").doesNotContain("\tat ");
    }
  }

  @Test
  void unusableDataDirectoryIsReportedWithReason() throws Exception {
    Files.writeString(directory.resolve("data"), "no directory");

    try (MemberProcess member = start("data", List.of())) {
      assertThat(member.awaitExit(Duration.ofSeconds(120))).isEqualTo(1);
      assertThat(member.output())
          .contains("The data directory " + directory.resolve("data") + " cannot be used")
          .contains("quorate.data-dir");
    }
  }

  @Test
  void invalidYamlIsReportedWithLineNumber() throws Exception {
    Path file = Files.writeString(directory.resolve("own.yaml"), "quorate:\n  id: 1\n   zone: a\n");

    try (MemberProcess member = start("data", List.of("--spring.config.location=" + file))) {
      assertThat(member.awaitExit(Duration.ofSeconds(120))).isEqualTo(1);
      assertThat(member.output()).contains("not valid YAML", "line 3").doesNotContain("zone: a");
    }
  }

  @Test
  @Tag("campaign")
  void customConfigLocationKeepsBuiltInDefaults() throws Exception {
    Path file = Files.writeString(directory.resolve("own.yaml"), "quorate.zone: a\n");
    int[] ports = MemberProcess.freePorts(2);
    String members = "1@127.0.0.1:%d,2@127.0.0.1:%d".formatted(ports[0], ports[1]);

    try (MemberProcess member =
        start(
            "data", List.of("--spring.config.location=" + file, "--quorate.members=" + members))) {
      assertThat(firstStatus(member, "/actuator/health/readiness")).isEqualTo(503);
      assertThat(firstStatus(member, "/actuator/prometheus")).isEqualTo(200);
    }
  }

  /** Retries until the member accepts connections, and returns the first HTTP status. */
  private static int firstStatus(MemberProcess member, String path) {
    HttpClient client = HttpClient.newHttpClient();
    HttpRequest request = HttpRequest.newBuilder(member.uri(path)).build();
    return await()
        .atMost(Duration.ofMinutes(4))
        .pollInterval(Waits.SLOW_POLL)
        .failFast(() -> assertThat(member.isAlive()).as(member::output).isTrue())
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(
            () -> client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode(),
            status -> true);
  }

  @Test
  @Requires(Prerequisite.UNIX_TOOLS)
  @Tag("campaign")
  void checkpointWithoutLogIsReportedBeforeExit() throws Exception {
    Path data = Files.createDirectory(directory.resolve("data"));
    Path fixture = Path.of("src/test/resources/releases/a3920b5/data.tar.gz");
    var unpack =
        new ProcessBuilder(
            "tar", "xzf", fixture.toString(), "-C", data.toString(), "--exclude=log");
    assertThat(unpack.inheritIO().start().waitFor()).isZero();

    try (MemberProcess member = start("data", List.of())) {
      assertThat(member.awaitExit(Duration.ofSeconds(120))).isEqualTo(1);
      assertThat(member.output()).contains("has no log, but a checkpoint", "mount it");
    }
  }

  private MemberProcess start(String data, List<String> options) {
    return MemberProcess.start(directory.resolve(data), MemberProcess.freePort(), options);
  }
}
