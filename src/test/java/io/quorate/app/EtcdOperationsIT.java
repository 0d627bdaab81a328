package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Starts members from translated etcd flags, and monitors them as an etcd cluster. */
@Tag("campaign")
@Tag("scheduled")
class EtcdOperationsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final HttpClient http = HttpClient.newHttpClient();
  private final int[] peerPorts = MemberProcess.freePorts(2);
  private final int[] clientPorts = MemberProcess.freePorts(2);
  private final int[] metricsPorts = MemberProcess.freePorts(2);
  private final EtcdGateway etcd = EtcdGateway.at(clientPorts[0]);

  @TempDir Path dir;

  @AfterEach
  void closeClient() {
    http.shutdownNow();
  }

  @Test
  void translatedClusterReportsLoadAndFailures() throws Exception {
    try (var first = start(0, 2);
        var second = start(1, 2)) {
      first.awaitReady();
      second.awaitReady();
      etcd.put("a", "v".repeat(100_000));

      assertLoadIsReported();
      assertProgressIsNotified();
      assertThat(metrics()).containsEntry("etcd_server_proposals_pending", 0.0);

      Map<String, Double> before = metrics();
      second.kill();
      assertThatThrownBy(() -> etcd.put("b", "1")).isInstanceOf(IllegalStateException.class);

      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> {
                Map<String, Double> after = metrics();
                for (String series :
                    List.of(
                        "etcd_server_proposals_failed_total",
                        "etcd_network_peer_sent_failures_total{To=\"2\"}")) {
                  assertThat(after.get(series)).as(series).isGreaterThan(before.get(series));
                }
                assertThat(after).containsEntry("etcd_server_has_leader", 0.0);
              });
    }
  }

  /**
   * Uses one member. Test members run without C2 and thus encrypt peer traffic at about 10 MB/s, so
   * replicating this value would make the result depend on the machine's load.
   */
  @Test
  void requestLimitFollowsSettings() throws Exception {
    try (var member = start(0, 1)) {
      member.awaitReady();

      setMaxDataBytes(member, 3 << 20);
      etcd.put("large", "v".repeat(2_500_000));
      assertThat(etcd.get("large")).hasSize(2_500_000);

      setMaxDataBytes(member, 4 << 10);
      assertThatThrownBy(() -> etcd.put("small", "v".repeat(5_000)))
          .hasMessageContaining("request is too large");
    }
  }

  private void assertLoadIsReported() throws Exception {
    String roundTrips = "etcd_network_peer_round_trip_time_seconds_bucket{To=\"2\",le=\"+Inf\"}";
    await().atMost(TIMEOUT).until(() -> metrics().getOrDefault(roundTrips, 0.0) > 0);
    JsonNode status = etcd.call("maintenance/status", Map.of());
    Map<String, Double> metrics = metrics();
    String put = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";
    double size = Double.parseDouble(status.get("dbSize").asString());
    double quota = Double.parseDouble(status.get("dbSizeQuota").asString());

    assertThat(size).isBetween(100_000.0, 210_000.0);
    assertThat(quota).as("half of a 512 MB heap").isBetween(230e6, 270e6);
    assertThat(metrics)
        .containsEntry("grpc_server_started_total{" + put + "}", 1.0)
        .containsEntry("grpc_server_handled_total{grpc_code=\"OK\"," + put + "}", 1.0)
        .containsEntry("grpc_server_handling_seconds_bucket{" + put + ",le=\"+Inf\"}", 1.0)
        .containsEntry("etcd_mvcc_db_total_size_in_bytes", size)
        .containsEntry("etcd_mvcc_db_total_size_in_use_in_bytes", size)
        .containsEntry("etcd_server_quota_backend_bytes", quota);
    assertThat(metrics.get("etcd_network_client_grpc_received_bytes_total"))
        .isBetween(100_000.0, 100_100.0);
    assertThat(metrics.get("etcd_network_peer_sent_bytes_total{To=\"2\"}")).isGreaterThan(100_000);
    for (String series :
        List.of(
            "etcd_server_leader_changes_seen_total",
            "etcd_server_proposals_committed_total",
            "etcd_server_proposals_applied_total",
            "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"}",
            "etcd_network_client_grpc_sent_bytes_total",
            "etcd_network_peer_received_bytes_total{From=\"2\"}")) {
      assertThat(metrics.get(series)).as(series).isPositive();
    }
  }

  private void assertProgressIsNotified() throws Exception {
    var create = Map.of("create_request", Map.of("key", "aWRsZQ==", "progress_notify", true));
    try (Stream<String> lines =
        http.send(etcd.request("watch", create), BodyHandlers.ofLines()).body()) {
      var responses = lines.iterator();
      assertThat(responses.next()).contains("created");
      await().atMost(TIMEOUT).until(responses::hasNext);
      assertThat(responses.next()).contains("revision").doesNotContain("created", "events");
    }
  }

  private void setMaxDataBytes(MemberProcess member, int bytes) throws Exception {
    var request =
        HttpRequest.newBuilder(member.uri("/cluster/settings"))
            .header("Content-Type", "application/json")
            .method("PATCH", BodyPublishers.ofString("{\"maxDataSize\":\"" + bytes + "B\"}"));
    var response = http.send(request.build(), BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
  }

  private Map<String, Double> metrics() throws IOException, InterruptedException {
    var uri = URI.create("http://127.0.0.1:" + metricsPorts[0] + "/metrics");
    return http.send(HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), BodyHandlers.ofString())
        .body()
        .lines()
        .filter(line -> line.startsWith("etcd_") || line.startsWith("grpc_"))
        .map(line -> line.split(" ", 2))
        .collect(Collectors.toMap(parts -> parts[0], parts -> Double.parseDouble(parts[1])));
  }

  private MemberProcess start(int index, int memberCount) throws Exception {
    String cluster =
        IntStream.range(0, memberCount)
            .mapToObj(i -> "m" + i + "=http://127.0.0.1:" + peerPorts[i])
            .collect(Collectors.joining(","));
    Path flags = dir.resolve(index + ".flags");
    Files.writeString(
        flags,
        """
        --name=m%d --initial-cluster=%s
        --listen-client-urls=http://127.0.0.1:%d --listen-metrics-urls=http://127.0.0.1:%d
        --watch-progress-notify-interval=200ms
        """
            .formatted(index, cluster, clientPorts[index], metricsPorts[index]));
    Path yaml = dir.resolve(index + ".yaml");
    Files.write(
        yaml,
        MemberProcess.command("etcd-config", flags.toString())
            .lines()
            .filter(line -> !line.startsWith("quorate: ")) // standard error
            .toList());
    return MemberProcess.start(
        dir.resolve("data" + index),
        MemberProcess.freePort(),
        List.of(
            "--spring.config.additional-location=" + yaml,
            "--quorate.etcd.port=" + clientPorts[index]));
  }
}
