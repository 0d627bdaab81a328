package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hangs the disk of 1 of 3 members, which has clients of each protocol. */
@Tag("campaign")
@Requires({Prerequisite.LINUX, Prerequisite.C_COMPILER})
class HungDiskIT {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final int[] ETCD_PORTS = MemberProcess.freePorts(4);

  @TempDir static Path dir;
  private static HungDisks disks;
  private static LocalCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    disks = new HungDisks(dir);
    cluster =
        new LocalCluster(
            3, dir, List.of("--quorate.log.stall-timeout=5s"), HungDiskIT::environment);
  }

  private static Map<String, String> environment(int id) {
    var variables = new HashMap<>(disks.environment(id));
    variables.put("QUORATE_ETCD_PORT", Integer.toString(ETCD_PORTS[id]));
    return variables;
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"follower", "leader"})
  void stalledMemberDropsItsClientsAndRecovers(String role) throws Exception {
    int hung = role.equals("leader") ? cluster.leader() : cluster.leader() % 3 + 1;
    int healthy = hung % 3 + 1;
    String znode = "/znodes/" + role;
    write(hung, znode, "old");
    var watchKey = Map.of("create_request", Map.of("key", EtcdGateway.base64(role)));
    try (var zooKeeper =
            new ZooKeeper("127.0.0.1:" + cluster.zooKeeperPort(hung), 15_000, event -> {});
        InputStream znodeWatch =
            open(HttpRequest.newBuilder(cluster.uri(hung, "/watch?path=/")).build());
        InputStream keyWatch = open(EtcdGateway.at(ETCD_PORTS[hung]).request("watch", watchKey))) {
      await().until(() -> zooKeeper.getState().isConnected());
      var longPoll = HTTP.sendAsync(longPoll(hung, znode), BodyHandlers.ofString());

      disks.hang(hung);
      write(healthy, "/znodes/other", "x");

      znodeWatch.readAllBytes(); // returns when the member ends the stream
      assertThat(new String(keyWatch.readAllBytes(), StandardCharsets.UTF_8))
          .contains("is stalled");
      assertThat(longPoll.get().body()).contains("is stalled");
      await().until(() -> !zooKeeper.getState().isConnected());
      assertThat(get(hung, znode + "?consistency=local")).contains("is stalled");
      assertThat(get(hung, "/actuator/health/readiness")).contains("OUT_OF_SERVICE");
      assertThat(get(hung, "/actuator/health/liveness")).contains("UP");
      assertThat(get(hung, "/actuator/prometheus")).containsPattern("quorate_stalled\\S* 1\\.0");
      await()
          .pollInterval(Waits.SLOW_POLL)
          .untilAsserted(
              () ->
                  assertThat(get(healthy, "/cluster"))
                      .containsPattern("\"health\":\"(stalled|unreachable)\"")
                      .contains("\"id\":" + hung + ",\"role\":\"follower\""));
      write(healthy, znode, "new");
    } finally {
      disks.resume(hung);
    }

    cluster.member(hung).awaitReady();
    await().pollInterval(Waits.SLOW_POLL).until(() -> get(hung, znode), "new"::equals);
  }

  private static HttpRequest longPoll(int member, String znode) throws Exception {
    String etag = cluster.send(member, "GET", znode, "").headers().firstValue("ETag").orElseThrow();
    return HttpRequest.newBuilder(cluster.uri(member, znode))
        .header("If-None-Match", etag)
        .header("Prefer", "wait=60")
        .build();
  }

  private static InputStream open(HttpRequest request) throws Exception {
    var response = HTTP.send(request, BodyHandlers.ofInputStream());
    assertThat(response.statusCode()).isEqualTo(200);
    return response.body();
  }

  private static String get(int member, String path) throws Exception {
    return cluster.send(member, "GET", path, "").body();
  }

  /** Retries, because the leader may be changing. */
  private static void write(int member, String znode, String value) {
    await()
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> cluster.send(member, "PUT", znode, value).statusCode() < 300);
  }
}
