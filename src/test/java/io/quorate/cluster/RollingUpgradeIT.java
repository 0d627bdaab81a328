package io.quorate.cluster;

import static io.quorate.testing.EtcdGateway.base64;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.state.FormatLevel;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Releases;
import io.quorate.testing.Requires;
import io.quorate.testing.TestKeys;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A cluster of the last release survives a rolling upgrade, a rollback and the finalization, while
 * clients of all 3 protocols write.
 */
@Tag("campaign")
@NullUnmarked // members are started before they are accessed
@Requires(Prerequisite.UNIX_TOOLS)
class RollingUpgradeIT {
  private static final String ADD_ONE = "{\"add\":1}";
  private static final String RULE = "{\"schema\":{\"type\":\"integer\"},\"keepVersions\":3}";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(2))
          .build();
  private final Map<Integer, MemberProcess> members = new TreeMap<>();
  private final Map<Integer, Integer> httpPorts = new TreeMap<>();
  private final Map<Integer, Integer> zooKeeperPorts = new TreeMap<>();
  private final Map<Integer, Integer> etcdPorts = new TreeMap<>();

  @AfterEach
  void stopMembers() {
    members.values().forEach(MemberProcess::close);
  }

  /** Old and new members accept each other's tokens, passwords and user changes. */
  @Test
  void etcdUsersWorkThroughoutARollingUpgrade(@TempDir Path dir) throws Exception {
    List<String> options = startCluster(Releases.last(), dir);
    await().ignoreExceptions().until(() -> etcd(1).put("ready", "yes") > 0);
    etcd(1).addUser("web", "password", "app/", "app0");
    String root = etcd(1).enableAuth("password").token();

    for (int id = 1; id <= 3; id++) {
      members.get(id).terminate(Waits.TIMEOUT);
      start(id, dir.resolve("m" + id), "", options).awaitReady();
      var upgraded = new EtcdGateway(etcdPorts.get(id), root);
      await().ignoreExceptions().until(() -> upgraded.get("ready").equals("yes"));
      String user = "user" + id;
      upgraded.addUser(user, "password", "app/", "app0");
      String token = upgraded.login(user, "password").token();

      var last = new EtcdGateway(etcdPorts.get(3), token);
      await().ignoreExceptions().until(() -> last.put("app/" + user, "written") > 0);
      assertThat(last.login(user, "password").get("app/" + user)).isEqualTo("written");
      assertThatThrownBy(() -> last.put("other", "1")).hasMessageContaining("permission denied");
      new EtcdGateway(etcdPorts.get(3), root).call("auth/role/add", Map.of("name", "role" + id));
    }

    for (int id = 1; id <= 3; id++) {
      assertThat(login(id, "web", "password").get("app/user1")).isEqualTo("written");
      assertThat(members.get(id).output()).doesNotContain("ERROR");
    }
  }

  private EtcdGateway etcd(int id) {
    return EtcdGateway.at(etcdPorts.get(id));
  }

  /** Retries until the etcd port serves. */
  private EtcdGateway login(int id, String user, String password) {
    return await().ignoreExceptions().until(() -> etcd(id).login(user, password), Objects::nonNull);
  }

  /**
   * The cluster is encrypted, and has rules and kept versions. The test starts 13 JVMs under load,
   * and takes several times as long beside other clusters.
   */
  @Test
  @Tag("exclusive")
  void rollbackFinalizationAndMoveLoseNoWriteOrSession(@TempDir Path dir) throws Exception {
    String release = Releases.last();
    List<String> options =
        startCluster(
            release,
            dir,
            "--quorate.encryption.key-file=" + TestKeys.create(dir).file(),
            // With less, large puts wait for checkpoints, which C1 encrypts in software.
            "--quorate.log.checkpoint-after=4MB");
    var manual = new ArrayList<>(options);
    manual.add("--quorate.upgrade.finalize=manual");
    assertThat(write("/znodes/app/size?parents=true", "1")).isTrue();
    await().until(() -> write("/rules?path=/app", RULE) && write("/rules?prefix=app/", RULE));
    await().ignoreExceptions().until(() -> etcd(1).put("app/size", "1") > 0);
    try (var load =
        new ThreeProtocolLoad(
            List.copyOf(httpPorts.values()),
            List.copyOf(zooKeeperPorts.values()),
            List.copyOf(etcdPorts.values()))) {
      load.start();
      restart("", manual, dir, load, 2);
      assertThat(send(2, "POST", "/cluster/upgrade", "").statusCode()).isEqualTo(409);
      restart("", manual, dir, load, 1, 3);
      writePastACheckpoint();
      writeRecipesThatShareAPath();
      assertSequencedKeysAreDeduplicated();
      JsonNode recipes = recipeZnodes(1);

      // The old build reads a snapshot, the files of a crash, and those of a clean shutdown.
      members.get(3).kill();
      Files.move(dir.resolve("m3"), dir.resolve("lost"));
      restart(release, options, dir, load, 3);
      await().until(() -> !get(1, "/cluster").body().contains("observer"));
      assertThat(members.get(3).output()).containsPattern("Install(ing|ed the) snapshot");
      members.get(1).kill();
      restart(release, options, dir, load, 1, 2);
      load.assertNothingLost();
      for (int id = 1; id <= 3; id++) {
        assertThat(recipeZnodes(id)).isEqualTo(recipes);
      }
      assertSequencedKeysAreDeduplicated();
      assertRulesAndKeptVersions();

      restart("", manual, dir, load, 1, 2, 3);
      assertThat(formatLevel(get(1, "/cluster"))).isEqualTo(FormatLevel.MIN_SERVING);
      await().until(() -> send(1, "POST", "/cluster/upgrade", "").statusCode() == 200);
      for (int id = 1; id <= 3; id++) {
        assertThat(formatLevel(send(id, "POST", "/cluster/upgrade", "")))
            .isEqualTo(FormatLevel.NEWEST);
      }
      assertSequencedKeysAreDeduplicated();

      String address = "127.0.0.1:" + MemberProcess.freePort();
      etcd(3)
          .call("cluster/member/update", Map.of("ID", 3, "peerURLs", List.of("http://" + address)));
      restart("", manual, dir, load, 3);
      assertThat(get(1, "/cluster").body()).contains(address);
      assertThat(members.get(3).output()).contains("This member was moved");
      load.assertNothingLost();
      assertRulesAndKeptVersions();
    }
    members.values().forEach(member -> assertThat(member.output()).doesNotContain("ERROR"));
  }

  private void restart(
      String release, List<String> options, Path dir, ThreeProtocolLoad load, int... ids)
      throws InterruptedException {
    for (int id : ids) {
      members.get(id).terminate(Waits.TIMEOUT);
      start(id, dir.resolve("m" + id), release, options).awaitReady();
      load.awaitProgress();
    }
  }

  /** A new rule, a purged deletion, and a mass delete whose checkpoint record is fragmented. */
  private void writePastACheckpoint() throws Exception {
    assertThat(write("/znodes/app/size", "2")).isTrue();
    assertThat(write("/znodes/other/gone?parents=true", "1")).isTrue();
    assertThat(write("/rules?path=/other", RULE)).isTrue();
    assertThat(send(1, "DELETE", "/znodes/other/gone", "").statusCode()).isEqualTo(204);
    assertThat(send(1, "DELETE", "/history?path=/other", "").statusCode()).isEqualTo(200);
    for (int round = 0; round < 2; round++) { // the second one triggers a checkpoint of the first
      for (int i = 0; i < 45; i++) {
        etcd(1).put("large/" + i, "\0".repeat(100_000));
      }
      etcd(1)
          .call("kv/deleterange", Map.of("key", base64("large/"), "range_end", base64("large0")));
    }
  }

  /** A value on a lock's path, and a queue on the path of a value. */
  private void writeRecipesThatShareAPath() throws Exception {
    assertThat(send(1, "POST", "/locks/recipes/lock", "{\"ttl\":\"1h\"}").statusCode())
        .isEqualTo(201);
    assertThat(write("/znodes/recipes/lock", "value")).isTrue();
    assertThat(write("/znodes/recipes/queue", "value")).isTrue();
    assertThat(write("/queues/recipes/queue", "{\"maxItems\":5}")).isFalse();
    assertThat(send(1, "POST", "/queues/recipes/queue", "item").statusCode()).isEqualTo(201);
  }

  /** Write 2 acknowledges write 1. Later calls are retries, and get the same results. */
  private void assertSequencedKeysAreDeduplicated() throws Exception {
    String counter = "/counters/recipes/sequenced";

    assertThat(send(1, "POST", counter, ADD_ONE, sequencedKey("a", 2)).body())
        .contains("\"value\":1");
    assertThat(send(2, "POST", counter, ADD_ONE, sequencedKey("a", 1)).body()).contains("KEYSTALE");
  }

  /** Returns a key that acknowledges all earlier writes of a client whose ID repeats one digit. */
  private static String sequencedKey(String digit, int number) {
    return "qseq1." + digit.repeat(24) + "." + number + ".." + "a".repeat(16);
  }

  private JsonNode recipeZnodes(int id) throws Exception {
    String tree = get(id, "/znodes/recipes?view=tree&depth=9&include=data,stat,acl").body();
    return JSON.readTree(tree).required("children");
  }

  private void assertRulesAndKeptVersions() throws Exception {
    for (int id = 1; id <= 3; id++) {
      assertThat(send(id, "PUT", "/znodes/app/size", "true").statusCode()).isEqualTo(422);
      assertThat(JSON.readTree(get(id, "/znodes/app/size?view=history").body())).hasSize(2);
    }
  }

  private static int formatLevel(HttpResponse<String> cluster) {
    return JSON.readTree(cluster.body()).path("formatLevel").asInt(-1);
  }

  /** Starts three members of a release, and returns their common options. */
  private List<String> startCluster(String release, Path dir, String... moreOptions)
      throws InterruptedException {
    var addresses = new ArrayList<String>();
    for (int id = 1; id <= 3; id++) {
      addresses.add(id + "@127.0.0.1:" + MemberProcess.freePort());
    }
    var options = new ArrayList<>(List.of(moreOptions));
    options.addFirst("--quorate.members=" + String.join(",", addresses));
    for (int id = 1; id <= 3; id++) {
      start(id, dir.resolve("m" + id), release, options);
    }
    for (MemberProcess member : members.values()) {
      member.awaitReady();
    }
    return options;
  }

  /** Starts a release, or the current build if {@code release} is empty. */
  private MemberProcess start(int id, Path data, String release, List<String> options) {
    int port = httpPorts.computeIfAbsent(id, any -> MemberProcess.freePort());
    var allOptions = new ArrayList<>(options);
    allOptions.add("--quorate.id=" + id);
    allOptions.add(
        "--quorate.zookeeper.port="
            + zooKeeperPorts.computeIfAbsent(id, any -> MemberProcess.freePort()));
    allOptions.add(
        "--quorate.etcd.port=" + etcdPorts.computeIfAbsent(id, any -> MemberProcess.freePort()));
    MemberProcess member =
        release.isEmpty()
            ? MemberProcess.start(data, port, allOptions)
            : MemberProcess.startRelease(release, data, port, allOptions);
    members.put(id, member);
    return member;
  }

  /** Tries each member once until one acknowledges the write. Returns false if none does. */
  private boolean write(String path, String value) {
    for (int id : httpPorts.keySet()) {
      try {
        if (send(id, "PUT", path, value).statusCode() < 300) {
          return true;
        }
      } catch (IOException e) {
        // That member is being replaced.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
    return false;
  }

  private HttpResponse<String> get(int id, String path) throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(members.get(id).uri(path)).timeout(Duration.ofSeconds(10)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> send(int id, String method, String path, String body)
      throws IOException, InterruptedException {
    return client.send(
        request(id, method, path, body).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> send(
      int id, String method, String path, String body, String idempotencyKey)
      throws IOException, InterruptedException {
    return client.send(
        request(id, method, path, body).header("Idempotency-Key", idempotencyKey).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(int id, String method, String path, String body) {
    return HttpRequest.newBuilder(members.get(id).uri(path))
        .header(
            "Content-Type", body.startsWith("{") ? "application/json" : "application/octet-stream")
        .method(method, HttpRequest.BodyPublishers.ofString(body))
        .timeout(Duration.ofSeconds(10));
  }
}
