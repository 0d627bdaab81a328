package io.quorate.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks and then shuts down a cluster from {@code quorate init}. */
@Tag("campaign")
@Requires(Prerequisite.LINUX)
class SecureOperationsIT {
  private static final String SECRET = "a text that all three share";
  private static final String MACHINE_FINDING =
      "! (an fsync of|transparent huge pages|the clock of|\\d+ requests took longer) .*";

  @Test
  void clusterHasTheProductionSetupAndStopsWithTheToken(@TempDir Path dir) throws Exception {
    List<String> options =
        List.of(
            "--quorate.archive.directory=" + Files.createDirectory(dir.resolve("archive")),
            "--quorate.members-secret=" + SECRET);
    try (var cluster = SecureCluster.start(dir, 3, options);
        var kubelet = HttpClient.newBuilder().sslContext(cluster.anonymous()).build()) {
      var environment = new HashMap<>(cluster.operator().environment());
      environment.put(
          "QUORATE_SERVER",
          Stream.of(1, 2, 3)
              .map(id -> cluster.uri(id, "").toString())
              .collect(Collectors.joining(",")));

      // A busy machine can cause findings about its speed.
      assertOnlyMachineFindings(doctor(environment));

      byte[] hash =
          MessageDigest.getInstance("SHA-256").digest(("safe-to-stop:" + SECRET).getBytes(UTF_8));
      List<CompletableFuture<HttpResponse<Void>>> hooks =
          Stream.of(1, 2, 3)
              .map(
                  id ->
                      HttpRequest.newBuilder(cluster.uri(id, "/cluster/safe-to-stop"))
                          .header("Quorate-Stop-Token", HexFormat.of().formatHex(hash))
                          .timeout(Duration.ofMinutes(2))
                          .build())
              .map(request -> kubelet.sendAsync(request, HttpResponse.BodyHandlers.discarding()))
              .toList();
      CompletableFuture.anyOf(hooks.toArray(CompletableFuture<?>[]::new)).join();
      int first =
          Stream.of(1, 2, 3).filter(id -> hooks.get(id - 1).isDone()).findFirst().orElseThrow();
      cluster.member(first).kill();

      assertThat(hooks).allMatch(hook -> hook.join().statusCode() == 204);
    }
  }

  /** Accepts a complete report of {@code doctor --production} on a slow or untuned machine. */
  static void assertOnlyMachineFindings(String report) {
    assertThat(report).contains("check by hand").doesNotContain("skipped");
    assertThat(report.lines().filter(line -> line.startsWith("! ")))
        .allMatch(line -> line.matches(MACHINE_FINDING));
  }

  private static String doctor(Map<String, String> environment) throws Exception {
    try {
      return MemberProcess.command(environment, "doctor", "--production");
    } catch (IllegalStateException findings) {
      return String.valueOf(findings.getMessage());
    }
  }
}
