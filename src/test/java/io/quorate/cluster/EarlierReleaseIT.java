package io.quorate.cluster;

import static io.quorate.testing.EtcdGateway.base64;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.state.FormatLevel;
import io.quorate.testing.ClientIdentity;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.InitDirectory;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Releases;
import io.quorate.testing.Requires;
import io.quorate.testing.TestKeys;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.URI;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Backward compatibility of the on-disk and peer formats: the data of each earlier release opens,
 * and a cluster of the last one survives a rolling upgrade while clients write.
 */
@Tag("campaign")
@NullUnmarked // members are started before they are accessed
@Requires(Prerequisite.UNIX_TOOLS)
class EarlierReleaseIT {
  private static final String LEVEL_0_RELEASE = "b1337a1";
  private static final String LEVEL_1_RELEASE = "a3920b5";
  private static final String LEVEL_3_RELEASE = "87b010b";
  private static final String LEVEL_4_RELEASE = "8cef8fb";
  private static final String LEVEL_5_RELEASE = "d09f558d";
  private static final String LEVEL_6_RELEASE = "eaeeaab6";
  private static final String LEVEL_7_RELEASE = "5c19e24a";
  private static final String LEVEL_8_RELEASE = "04f29699";
  private static final String LEVEL_9_RELEASE = "9cb5cd70";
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

  /** The fixture comes from a killed member: a checkpoint and the log after it. */
  @Test
  void dataOfLevelZeroOpensUnchanged(@TempDir Path dir) throws Exception {
    MemberProcess member = open(LEVEL_0_RELEASE, dir);

    assertThat(get(1, "/znodes/app/colour?at=0x100").body()).startsWith("value 254 xxx");
    assertThat(get(1, "/znodes/closed").statusCode()).isEqualTo(401);
    assertThat(send(1, "PUT", "/znodes/app/colour", "black").statusCode()).isEqualTo(200);
    JsonNode changes = JSON.readTree(get(1, "/znodes/app/colour?view=history").body());
    assertThat(changes.get(0).get("by").get("identity").asString()).isEqualTo("ip:127.0.0.1");
    assertThat(changes.get(1).get("by").isNull())
        .as("that release did not record the author")
        .isTrue();
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /**
   * The log after the checkpoint has commands that newer rules decide differently: a quota whose
   * counts take 1 KB, a queue with settings after line 16, and a client whose policies use more
   * than 1/2 of the policy capacity.
   */
  @Test
  void logOfLevelOneReplaysWithItsOriginalRules(@TempDir Path dir) throws Exception {
    MemberProcess member = open(LEVEL_1_RELEASE, dir);

    assertThat(get(1, "/policies?path=/p599&who=group:" + "g".repeat(1_000)).body())
        .contains("/p599");
    assertThat(send(1, "POST", "/queues/small", "a third item").statusCode())
        .as("the newer rule, by which the limit is 9 and not 2")
        .isEqualTo(201);
    assertThat(member.output()).doesNotContain("ERROR");
  }

  @Test
  void dataOfLevelThreeOpensAndAcceptsKeys(@TempDir Path dir) throws Exception {
    MemberProcess member = open(LEVEL_3_RELEASE, dir);

    assertThat(get(1, "/znodes/app/late").body()).isEqualTo("after the checkpoint");
    assertThat(get(1, "/policies").body()).contains("/app");
    await().ignoreExceptions().until(() -> etcd(1).put("a", "1") == 2);
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /**
   * The user {@code web} is in the checkpoint; {@code auditor} and {@code auth enable} follow it.
   */
  @Test
  void keysLeasesAndUsersOfLevelFourOpen(@TempDir Path dir) throws Exception {
    MemberProcess member = open(LEVEL_4_RELEASE, dir);
    EtcdGateway root = login(1, "root", "root-password");
    EtcdGateway web = etcd(1).login("web", "web-password");
    EtcdGateway auditor = etcd(1).login("auditor", "auditor-password");
    Path keys = Releases.fixture(LEVEL_4_RELEASE).resolve("keys.json");

    assertThat(root.call("kv/range", Map.of("key", "AA==", "range_end", "AA==")).get("kvs"))
        .isEqualTo(JSON.readTree(Files.readString(keys)));
    assertThat(root.call("kv/range", Map.of("key", base64("app/colour"), "revision", 5)).toString())
        .contains(base64("value 3"));
    assertThat(root.call("lease/timetolive", Map.of("ID", 7, "keys", true)).toString())
        .contains("86400", base64("app/leased"));
    assertThatThrownBy(() -> etcd(1).get("app/late")).hasMessageContaining("user name is empty");
    assertThatThrownBy(() -> etcd(1).login("web", "wrong")).hasMessageContaining("failed");
    assertThatThrownBy(() -> web.get("other")).hasMessageContaining("permission denied");
    assertThatThrownBy(() -> auditor.put("other", "1")).hasMessageContaining("permission denied");
    assertThat(auditor.get("other")).isEqualTo("closed");
    assertThat(web.put("app/colour", "black")).isEqualTo(16);
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The rules are in the checkpoint; a rejected value, a purge and a compaction follow it. */
  @Test
  void rulesAndKeptVersionsOfLevelFiveOpen(@TempDir Path dir) throws Exception {
    MemberProcess member = open(LEVEL_5_RELEASE, dir);

    assertThat(send(1, "PUT", "/znodes/app/size", "true").statusCode()).isEqualTo(422);
    assertThat(get(1, "/znodes/app/size?at=0xa").body()).isEqualTo("4");
    assertThat(get(1, "/znodes/vault/password").body()).isEqualTo("second");
    assertThat(get(1, "/znodes/vault/password?at=0xa").statusCode()).isEqualTo(410);
    assertThat(get(1, "/keys/entry?key=app/size&revision=5").body()).contains("\"5\"");
    await().ignoreExceptions().until(() -> etcd(1).get("app/size").equals("6"));
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The log after the checkpoint has puts whose lifetime that release ignored. */
  @Test
  void putsOfLevelSixKeepTheOldLifetime(@TempDir Path dir) throws Exception {
    MemberProcess member = open(LEVEL_6_RELEASE, dir);

    assertThat(get(1, "/znodes/app/colour?view=stat").body()).doesNotContain("ttlMs");
    assertThat(get(1, "/znodes/app/job?view=stat").body()).contains("ttlMs");
    assertThat(get(1, "/keys/entry?key=app/size").body()).contains("\"2\"");
    assertThat(send(1, "POST", "/queues/work", "third").statusCode()).isEqualTo(201);
    assertThat(send(1, "POST", "/queues/work?take=1", "").body()).contains("first");
    assertThat(member.output()).doesNotContain("ERROR");
  }

  @Test
  void dataOfLevelSevenOpensUnchanged(@TempDir Path dir) throws Exception {
    MemberProcess member = open(LEVEL_7_RELEASE, dir);

    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The same recipes are below {@code /checkpoint} and {@code /log}. */
  @Test
  void recipesOfLevelEightOpenUnchangedAndKeepWorking(@TempDir Path dir) throws Exception {
    // Once finalized, the tree shows the queue's current ACL on its items.
    MemberProcess member =
        open(LEVEL_8_RELEASE, dir, "&include=data,stat,acl", "--quorate.upgrade.finalize=manual");
    await().until(() -> formatLevel(send(1, "POST", "/cluster/upgrade", "")) == FormatLevel.NEWEST);

    for (String root : List.of("/checkpoint", "/log")) {
      assertThat(send(1, "POST", "/locks" + root + "/held/value", "{\"ttl\":\"1m\"}").body())
          .contains("LOCKED");
      assertThat(get(1, "/groups" + root + "/group?view=leader").body()).contains("\"one\"");
      assertThat(send(1, "POST", "/counters" + root + "/hits/home", "{\"add\":1}").body())
          .contains("\"value\":6");
      String lastParty = "{\"parties\":2,\"ttl\":\"1m\"}";
      assertThat(send(1, "POST", "/barriers" + root + "/barrier", lastParty).statusCode())
          .isEqualTo(201);
      String queue = "/queues" + root + "/mail";
      assertThat(send(1, "POST", queue + "?take=1&lease=1s", "").body()).isEqualTo("third");
      await("the third dead letter")
          .until(() -> JSON.readTree(get(1, queue + "-dead").body()).path("ready").asInt() == 3);
    }
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The same requests were sent below {@code /checkpoint} and {@code /log}. */
  @Test
  void retriesOfLevelNineAreNotAppliedAgainBeforeOrAfterFinalization(@TempDir Path dir)
      throws Exception {
    MemberProcess member =
        open(LEVEL_9_RELEASE, dir, "&include=data,stat,acl", "--quorate.upgrade.finalize=manual");

    assertRetriesChangeNothing("checkpoint", sequencedKey("1", 1));
    assertRetriesChangeNothing("log", sequencedKey("2", 1));
    await().until(() -> formatLevel(send(1, "POST", "/cluster/upgrade", "")) == FormatLevel.NEWEST);
    assertRetriesChangeNothing("checkpoint", sequencedKey("1", 1));
    assertRetriesChangeNothing("log", sequencedKey("2", 1));

    assertThat(get(1, "/services/log?view=health").body()).contains("drained");
    assertThat(get(1, "/policies").body()).contains("/checkpoint/shared", "/log/shared");
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** Repeats requests of the fixture, whose plain keys are named after {@code root}. */
  private void assertRetriesChangeNothing(String root, String acknowledgedKey) throws Exception {
    String order = "/znodes/" + root + "/orders?name=order-&sequential=true";
    String value = "/znodes/" + root + "/value";
    String counter = "/counters/" + root + "/sequenced";
    String ttl = "{\"ttl\":\"1h\"}";

    assertThat(send(1, "POST", order, "pens", root + "-order").body()).contains("order-0000000000");
    assertThat(send(1, "PUT", value, "first", root + "-put").statusCode()).isEqualTo(201);
    assertThat(send(1, "PUT", value + "?version=1", "never", root + "-rejected").statusCode())
        .as("a cached rejection, although the version now matches")
        .isEqualTo(412);
    assertThat(get(1, value).body()).isEqualTo("second");
    assertThat(send(1, "POST", counter, ADD_ONE, acknowledgedKey).body()).contains("\"value\":1");
    assertThat(get(1, counter).body()).contains("\"value\":5");
    assertThat(send(1, "POST", "/locks/" + root + "/held", ttl, root + "-held").statusCode())
        .isEqualTo(201);
    assertThat(send(1, "POST", "/locks/" + root + "/released", ttl, root + "-released").body())
        .contains("NOTHELD");
  }

  @ParameterizedTest
  @ValueSource(strings = {LEVEL_8_RELEASE, LEVEL_9_RELEASE})
  void clusterFromInitKeepsItsGrantsAndGetsNewClients(String release, @TempDir Path dir)
      throws Exception {
    Path directory = unpack(release, "init", dir);
    InitDirectory init = InitDirectory.existing(directory);
    int etcdPort = MemberProcess.freePort();
    MemberProcess member =
        init.start(
            1,
            List.of(),
            "127.0.0.1",
            init.member(1).resolve("data"),
            MemberProcess.freePort(),
            List.of(
                "--quorate.etcd.port=" + etcdPort,
                "--quorate.members-listen=127.0.0.1:" + MemberProcess.freePort()),
            Map.of());
    members.put(1, member);
    member.awaitReady();
    ClientIdentity app = init.client("app");
    URI colour = member.uri("/znodes/app/colour");
    URI other = member.uri("/znodes/other");
    URI range = URI.create("https://127.0.0.1:" + etcdPort + "/v3/kv/range");
    String key = JSON.writeValueAsString(Map.of("key", base64("app/colour")));

    assertThat(app.send("GET", colour, "").body()).isEqualTo("blue");
    assertThat(app.send("GET", other, "").statusCode()).isEqualTo(403);
    assertThat(init.stranger().send("GET", colour, "").statusCode()).isEqualTo(403);
    await()
        .ignoreExceptions()
        .until(() -> app.send("POST", range, key).body().contains(base64("blue")));
    assertThat(init.stranger().send("POST", range, key).body()).contains("user name is empty");

    MemberProcess.command("init", directory.toString(), "--client", "added");
    init.grant(member.uri("/"), "added", "/other", "read");

    assertThat(init.client("added").send("GET", other, "").body()).isEqualTo("hidden");
    assertThat(member.output()).doesNotContain("ERROR");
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

  /** Retries, because an earlier release opens its etcd port after it is ready. */
  private EtcdGateway login(int id, String user, String password) {
    return await().ignoreExceptions().until(() -> etcd(id).login(user, password), Objects::nonNull);
  }

  private MemberProcess open(String release, Path dir) throws Exception {
    return open(release, dir, "");
  }

  /** Starts a member on the release's data and checks that the tree is unchanged. */
  private MemberProcess open(String release, Path dir, String treeParameters, String... options)
      throws Exception {
    Path fixture = Releases.fixture(release);
    MemberProcess member =
        start(1, unpack(release, "data", dir), "", List.of(options)).awaitReady();

    JsonNode expectedTree = JSON.readTree(Files.readString(fixture.resolve("tree.json")));
    JsonNode actualTree =
        JSON.readTree(get(1, "/znodes/?view=tree&depth=9" + treeParameters).body());
    assertThat(stableNodes(actualTree)).isEqualTo(stableNodes(expectedTree));
    return member;
  }

  private static Path unpack(String release, String name, Path parent) throws Exception {
    Path archive = Releases.fixture(release).resolve(name + ".tar.gz");
    Path directory = Files.createDirectory(parent.resolve(name));
    run("tar", "xzf", archive.toString(), "-C", directory.toString());
    return directory;
  }

  /**
   * Returns the comparable nodes, omitting the parents' stats and the znode whose 20 s TTL has
   * expired.
   */
  private static List<JsonNode> stableNodes(JsonNode root) {
    var nodes = new ArrayList<JsonNode>();
    for (JsonNode top : root.path("children")) {
      for (JsonNode child : top.path("children")) {
        if (!child.path("name").asString().equals("short")) {
          nodes.add(child);
        }
      }
      var withoutChildren = (ObjectNode) top.deepCopy();
      withoutChildren.remove(List.of("children", "stat"));
      nodes.add(withoutChildren);
    }
    return nodes;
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

  /** Starts an earlier release, or the current build if {@code release} is empty. */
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

  private static void run(String... command) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
  }
}
