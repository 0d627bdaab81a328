package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.etcd.EtcdTestServer;
import io.quorate.protocol.http.WebServer;
import io.quorate.testing.FreePorts;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.Waits;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests 2 members whose names, like those of their sources, have Docker's underscores. */
class UnderscoreHostsIT {
  private static final List<MemberProcess> MEMBERS = new ArrayList<>();

  private static Map<String, String> environment;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    Path hosts = directory.resolve("hosts");
    Files.writeString(hosts, "127.0.0.1 localhost shop_one shop_two shop_source\n");
    environment = Map.of("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file=" + hosts);
    String voters = "1@shop_one:%d,2@shop_two:%d".formatted(FreePorts.take(), FreePorts.take());
    for (int id = 1; id <= 2; id++) {
      List<String> options = List.of("--quorate.id=" + id, "--quorate.members=" + voters);
      Path data = directory.resolve("member" + id);
      MEMBERS.add(
          MemberProcess.start(
              List.of(), "127.0.0.1", data, FreePorts.take(), options, environment));
    }
    for (MemberProcess member : MEMBERS) {
      member.awaitReady();
    }
  }

  @AfterAll
  static void stop() {
    MEMBERS.forEach(MemberProcess::close);
  }

  @Test
  void cliReachesAMember() throws Exception {
    String server = "--server=http://shop_one:" + MEMBERS.getFirst().httpPort();

    assertThat(MemberProcess.command(environment, server, "cluster")).contains("shop_two:");
  }

  @Test
  void mirrorFollowsItsSource() throws Exception {
    try (var source = WebServer.start()) {
      source.http().put("/znodes/shop/colour?parents=true", "blue");
      String mirror =
          """
          {"from":"http://shop_source:%d","path":"/shop","into":"/shop","partial":true,"policies":false}
          """;

      HttpResponse<String> started = send("POST", "/mirror", mirror.formatted(source.port));

      assertThat(started.statusCode()).as(started.body()).isEqualTo(202);
      await()
          .pollInterval(Waits.SLOW_POLL)
          .until(() -> send("GET", "/znodes/shop/colour", "").body().equals("blue"));
    }
  }

  @Test
  void migrationReachesItsSource() throws Exception {
    try (var etcd = new EtcdTestServer(Optional.empty())) {
      String migration = "{\"kind\":\"etcd\",\"from\":\"http://shop_source:%d\"}";

      HttpResponse<String> response = send("POST", "/migration", migration.formatted(etcd.port()));

      assertThat(etcd.callCounts).as(response.body()).isNotEmpty();
    }
  }

  private static HttpResponse<String> send(String method, String target, String json)
      throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(MEMBERS.getFirst().uri(target))
              .header("Content-Type", "application/json")
              .method(method, HttpRequest.BodyPublishers.ofString(json))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }
}
