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

/** The data directory of a single member of each release opens, and its contents keep working. */
@Tag("campaign")
@NullUnmarked // the member is started before it is accessed
@Requires(Prerequisite.UNIX_TOOLS)
class ReleasedDataIT {
  private static final String LEVEL_0_RELEASE = "b1337a1";
  private static final String LEVEL_1_RELEASE = "a3920b5";
  private static final String LEVEL_3_RELEASE = "87b010b";
  private static final String LEVEL_4_RELEASE = "8cef8fb";
  private static final String LEVEL_5_RELEASE = "d09f558d";
  private static final String LEVEL_6_RELEASE = "eaeeaab6";
  private static final String LEVEL_7_RELEASE = "5c19e24a";
  private static final String LEVEL_8_RELEASE = "04f29699";
  private static final String LEVEL_9_RELEASE = "9cb5cd70";
  private static final String LEVEL_10_RELEASE = "6df058be";
  private static final String LEVEL_11_RELEASE = "8ac48094";
  private static final String LEVEL_12_RELEASE = "70d4f9f8a";
  private static final String WITH_ACLS = "&include=data,stat,acl";
  private static final List<String> ITEM_FOLDERS = List.of("ready", "taken", "delayed");

  /** Computed for a response, not stored. 0.11 added the first, and 0.12 the second. */
  private static final List<String> DERIVED_FIELDS = List.of("restricted", "recipe");

  private static final String ADD_ONE = "{\"add\":1}";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(2))
          .build();
  private final int etcdPort = MemberProcess.freePort();
  private MemberProcess member;

  @AfterEach
  void stopMember() {
    if (member != null) {
      member.close();
    }
  }

  /** The fixture comes from a killed member: a checkpoint and the log after it. */
  @Test
  void dataOfLevelZeroOpensUnchanged(@TempDir Path dir) throws Exception {
    open(LEVEL_0_RELEASE, dir);

    assertThat(get("/znodes/app/colour?at=0x100").body()).startsWith("value 254 xxx");
    assertThat(get("/znodes/closed").statusCode()).isEqualTo(401);
    assertThat(send("PUT", "/znodes/app/colour", "black").statusCode()).isEqualTo(200);
    JsonNode changes = JSON.readTree(get("/znodes/app/colour?view=history").body());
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
    open(LEVEL_1_RELEASE, dir);

    assertThat(get("/policies?path=/p599&who=group:" + "g".repeat(1_000)).body()).contains("/p599");
    assertThat(send("POST", "/queues/small", "a third item").statusCode())
        .as("the newer rule, by which the limit is 9 and not 2")
        .isEqualTo(201);
    assertThat(member.output()).doesNotContain("ERROR");
  }

  @Test
  void dataOfLevelThreeOpensAndAcceptsKeys(@TempDir Path dir) throws Exception {
    open(LEVEL_3_RELEASE, dir);

    assertThat(get("/znodes/app/late").body()).isEqualTo("after the checkpoint");
    assertThat(get("/policies").body()).contains("/app");
    await().ignoreExceptions().until(() -> etcd().put("a", "1") == 2);
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /**
   * The user {@code web} is in the checkpoint; {@code auditor} and {@code auth enable} follow it.
   */
  @Test
  void keysLeasesAndUsersOfLevelFourOpen(@TempDir Path dir) throws Exception {
    open(LEVEL_4_RELEASE, dir);
    EtcdGateway root = login("root", "root-password");
    EtcdGateway web = etcd().login("web", "web-password");
    EtcdGateway auditor = etcd().login("auditor", "auditor-password");
    Path keys = Releases.fixture(LEVEL_4_RELEASE).resolve("keys.json");

    assertThat(root.call("kv/range", Map.of("key", "AA==", "range_end", "AA==")).get("kvs"))
        .isEqualTo(JSON.readTree(Files.readString(keys)));
    assertThat(root.call("kv/range", Map.of("key", base64("app/colour"), "revision", 5)).toString())
        .contains(base64("value 3"));
    assertThat(root.call("lease/timetolive", Map.of("ID", 7, "keys", true)).toString())
        .contains("86400", base64("app/leased"));
    assertThatThrownBy(() -> etcd().get("app/late")).hasMessageContaining("user name is empty");
    assertThatThrownBy(() -> etcd().login("web", "wrong")).hasMessageContaining("failed");
    assertThatThrownBy(() -> web.get("other")).hasMessageContaining("permission denied");
    assertThatThrownBy(() -> auditor.put("other", "1")).hasMessageContaining("permission denied");
    assertThat(auditor.get("other")).isEqualTo("closed");
    assertThat(web.put("app/colour", "black")).isEqualTo(16);
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The rules are in the checkpoint; a rejected value, a purge and a compaction follow it. */
  @Test
  void rulesAndKeptVersionsOfLevelFiveOpen(@TempDir Path dir) throws Exception {
    open(LEVEL_5_RELEASE, dir);

    assertThat(send("PUT", "/znodes/app/size", "true").statusCode()).isEqualTo(422);
    assertThat(get("/znodes/app/size?at=0xa").body()).isEqualTo("4");
    assertThat(get("/znodes/vault/password").body()).isEqualTo("second");
    assertThat(get("/znodes/vault/password?at=0xa").statusCode()).isEqualTo(410);
    assertThat(get("/keys/entry?key=app/size&revision=5").body()).contains("\"5\"");
    await().ignoreExceptions().until(() -> etcd().get("app/size").equals("6"));
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The log after the checkpoint has puts whose lifetime that release ignored. */
  @Test
  void putsOfLevelSixKeepTheOldLifetime(@TempDir Path dir) throws Exception {
    open(LEVEL_6_RELEASE, dir);

    assertThat(get("/znodes/app/colour?view=stat").body()).doesNotContain("ttlMs");
    assertThat(get("/znodes/app/job?view=stat").body()).contains("ttlMs");
    assertThat(get("/keys/entry?key=app/size").body()).contains("\"2\"");
    assertThat(send("POST", "/queues/work", "third").statusCode()).isEqualTo(201);
    assertThat(send("POST", "/queues/work?take=1", "").body()).contains("first");
    assertThat(member.output()).doesNotContain("ERROR");
  }

  @Test
  void dataOfLevelSevenOpensUnchanged(@TempDir Path dir) throws Exception {
    open(LEVEL_7_RELEASE, dir);

    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The same recipes are below {@code /checkpoint} and {@code /log}. */
  @Test
  void recipesOfLevelEightOpenUnchangedAndKeepWorking(@TempDir Path dir) throws Exception {
    open(LEVEL_8_RELEASE, dir, WITH_ACLS);

    for (String root : List.of("/checkpoint", "/log")) {
      assertThat(send("POST", "/locks" + root + "/held/value", "{\"ttl\":\"1m\"}").body())
          .contains("LOCKED");
      assertThat(get("/groups" + root + "/group?view=leader").body()).contains("\"one\"");
      assertThat(send("POST", "/counters" + root + "/hits/home", "{\"add\":1}").body())
          .contains("\"value\":6");
      String lastParty = "{\"parties\":2,\"ttl\":\"1m\"}";
      assertThat(send("POST", "/barriers" + root + "/barrier", lastParty).statusCode())
          .isEqualTo(201);
      String queue = "/queues" + root + "/mail";
      assertThat(send("POST", queue + "?take=1&lease=1s", "").body()).isEqualTo("third");
      await("the third dead letter")
          .until(() -> JSON.readTree(get(queue + "-dead").body()).path("ready").asInt() == 3);
    }
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The same requests were sent below {@code /checkpoint} and {@code /log}. */
  @Test
  void retriesOfLevelNineAreNotAppliedAgainBeforeOrAfterFinalization(@TempDir Path dir)
      throws Exception {
    open(LEVEL_9_RELEASE, dir, WITH_ACLS, "--quorate.upgrade.finalize=manual");

    assertRetriesChangeNothing("checkpoint", sequencedKey("1", 1, ""));
    assertRetriesChangeNothing("log", sequencedKey("2", 1, ""));
    await().until(() -> formatLevel(send("POST", "/cluster/upgrade", "")) == FormatLevel.NEWEST);
    assertRetriesChangeNothing("checkpoint", sequencedKey("1", 1, ""));
    assertRetriesChangeNothing("log", sequencedKey("2", 1, ""));

    assertThat(get("/services/log?view=health").body()).contains("drained");
    assertThat(get("/policies").body()).contains("/checkpoint/shared", "/log/shared");
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** Repeats requests of the fixture, whose plain keys are named after {@code root}. */
  private void assertRetriesChangeNothing(String root, String acknowledgedKey) throws Exception {
    String order = "/znodes/" + root + "/orders?name=order-&sequential=true";
    String value = "/znodes/" + root + "/value";
    String counter = "/counters/" + root + "/sequenced";
    String ttl = "{\"ttl\":\"1h\"}";

    assertThat(send("POST", order, "pens", root + "-order").body()).contains("order-0000000000");
    assertThat(send("PUT", value, "first", root + "-put").statusCode()).isEqualTo(201);
    assertThat(send("PUT", value + "?version=1", "never", root + "-rejected").statusCode())
        .as("a cached rejection, although the version now matches")
        .isEqualTo(412);
    assertThat(get(value).body()).isEqualTo("second");
    assertThat(send("POST", counter, ADD_ONE, acknowledgedKey).body()).contains("\"value\":1");
    assertThat(get(counter).body()).contains("\"value\":5");
    assertThat(send("POST", "/locks/" + root + "/held", ttl, root + "-held").statusCode())
        .isEqualTo(201);
    assertThat(send("POST", "/locks/" + root + "/released", ttl, root + "-released").body())
        .contains("NOTHELD");
  }

  /** The same requests were sent below {@code /checkpoint} and {@code /log}. */
  @Test
  void sequencedKeysAndRecipesOfLevelTenKeepWorking(@TempDir Path dir) throws Exception {
    open(LEVEL_10_RELEASE, dir, WITH_ACLS, "--quorate.upgrade.finalize=manual");

    assertSequencedRetriesChangeNothing("checkpoint", "1");
    assertSequencedRetriesChangeNothing("log", "2");
    await().until(() -> formatLevel(send("POST", "/cluster/upgrade", "")) == FormatLevel.NEWEST);
    assertSequencedRetriesChangeNothing("checkpoint", "1");
    assertSequencedRetriesChangeNothing("log", "2");

    for (String root : List.of("checkpoint", "log")) {
      assertThat(get("/znodes/" + root + "/claimed").statusCode()).isEqualTo(401);
      assertThat(send("POST", "/locks/" + root + "/held", "{\"ttl\":\"1m\"}").body())
          .contains("LOCKED");
      assertThat(send("PUT", "/znodes/" + root + "/size", "true").statusCode()).isEqualTo(422);
      assertThat(send("PUT", "/znodes/" + root + "/shared", "denied").statusCode()).isEqualTo(401);
      await().ignoreExceptions().until(() -> etcd().get(root + "/leased").equals("alive"));
    }
    etcd().enableAuth("root-password");
    assertThat(etcd().login("checkpoint", "checkpoint-password").get("checkpoint/colour"))
        .isEqualTo("blue");
    assertThatThrownBy(() -> etcd().login("log", "log-password").get("checkpoint/colour"))
        .hasMessageContaining("permission denied");
    assertThat(member.output()).doesNotContain("ERROR");
  }

  /** The same requests were sent below {@code /checkpoint} and {@code /log}. */
  @Test
  void restrictionsOfLevelElevenHoldBeforeAndAfterFinalization(@TempDir Path dir) throws Exception {
    open(LEVEL_11_RELEASE, dir, WITH_ACLS, "--quorate.upgrade.finalize=manual");
    assertThat(formatLevel(get("/cluster"))).isEqualTo(FormatLevel.MIN_SERVING);

    assertRestrictionsHold("checkpoint");
    assertRestrictionsHold("log");
    await().until(() -> formatLevel(send("POST", "/cluster/upgrade", "")) == FormatLevel.NEWEST);
    assertRestrictionsHold("checkpoint");
    assertRestrictionsHold("log");

    assertSequencedRetriesChangeNothing("checkpoint", "1");
    assertSequencedRetriesChangeNothing("log", "2");
    String events = "{\"sql\":\"SELECT description FROM described_changes\"}";
    assertThat(send("POST", "/query", events).body())
        .contains("billing/one failed its health check");
    assertThat(member.output()).doesNotContain("ERROR");
  }

  private void assertRestrictionsHold(String root) throws Exception {
    String znodes = "/znodes/" + root;

    for (String restricted : List.of("/vault/password", "/salaries", "/payroll", "/mail-dead")) {
      assertThat(get(znodes + restricted).statusCode()).as(restricted).isEqualTo(401);
    }
    assertThat(send("DELETE", znodes + "/vault/password", "").statusCode())
        .as("denied by its protective parent")
        .isEqualTo(401);
    assertThat(get(znodes + "/inbox/note").body())
        .as("an open znode in a restricted folder")
        .isEqualTo("for all to read");
  }

  /** The same requests were sent below {@code /checkpoint} and {@code /log}. */
  @Test
  void teamDataOfLevelTwelveHoldsBeforeAndAfterFinalization(@TempDir Path dir) throws Exception {
    open(LEVEL_12_RELEASE, dir, WITH_ACLS, "--quorate.upgrade.finalize=manual");
    assertThat(formatLevel(get("/cluster"))).isEqualTo(12);

    assertTeamDataHolds("checkpoint", "3");
    assertTeamDataHolds("log", "4");
    await().until(() -> formatLevel(send("POST", "/cluster/upgrade", "")) == FormatLevel.NEWEST);
    assertTeamDataHolds("checkpoint", "3");
    assertTeamDataHolds("log", "4");

    assertSequencedRetriesChangeNothing("checkpoint", "1");
    assertSequencedRetriesChangeNothing("log", "2");
    assertThat(send("POST", "/queues/log/retried?take=1", "").body()).contains("once more");
    assertThat(member.output()).doesNotContain("ERROR");
  }

  private void assertTeamDataHolds(String root, String client) throws Exception {
    String znodes = "/znodes/" + root;
    String lock = "/locks/" + root;
    String ttl = "{\"ttl\": \"1h\"}"; // byte for byte that of the first attempt

    for (String inherited : List.of("/inbox/note", "/inbox/drafts/letter", "/inbox/unread")) {
      assertThat(get(znodes + inherited).statusCode()).as(inherited).isEqualTo(401);
    }
    assertThat(send("PUT", znodes + "/team/excess", "x").body()).contains("QUOTAEXCEEDED");
    assertThat(get(lock + "/team/leader").body()).as("in the quota's reserve").contains("fence");
    assertThat(send("POST", lock + "/released", ttl, sequencedKey(client, 1, "")).body())
        .as("a retry of a rejected request, although the lock is free by now")
        .contains("LOCKED");
    assertThat(send("PUT", znodes + "/checked/a?parents=true", "denied").statusCode())
        .isEqualTo(401);
  }

  /** The client's write 3 has acknowledged write 1, but not write 2. */
  private void assertSequencedRetriesChangeNothing(String root, String client) throws Exception {
    String counter = "/counters/" + root + "/sequenced";
    String body = "{\"add\": 1}"; // byte for byte that of the first attempt

    assertThat(send("POST", counter, body, sequencedKey(client, 1, "")).body())
        .contains("KEYSTALE");
    assertThat(send("POST", counter, body, sequencedKey(client, 2, "1")).body())
        .contains("\"value\":2");
    assertThat(get(counter).body()).contains("\"value\":3");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        LEVEL_8_RELEASE,
        LEVEL_9_RELEASE,
        LEVEL_10_RELEASE,
        LEVEL_11_RELEASE,
        LEVEL_12_RELEASE
      })
  void clusterFromInitKeepsItsGrantsAndGetsNewClients(String release, @TempDir Path dir)
      throws Exception {
    Path directory = Releases.unpack(Releases.fixture(release), "init", dir);
    InitDirectory init = InitDirectory.existing(directory);
    member =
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

  private void open(String release, Path dir) throws Exception {
    open(release, dir, "");
  }

  /** Starts a member on the release's data and checks that the tree is unchanged. */
  private void open(String release, Path dir, String treeParameters, String... options)
      throws Exception {
    Path fixture = Releases.fixture(release);
    var allOptions = new ArrayList<>(List.of(options));
    allOptions.add("--quorate.etcd.port=" + etcdPort);
    allOptions.add("--quorate.container-delay=1d");
    Path data = Releases.unpack(fixture, "data", dir);
    member = MemberProcess.start(data, MemberProcess.freePort(), allOptions);
    member.awaitReady();

    JsonNode expectedTree = JSON.readTree(Files.readString(fixture.resolve("tree.json")));
    JsonNode actualTree = JSON.readTree(get("/znodes/?view=tree&depth=9" + treeParameters).body());
    for (String field : DERIVED_FIELDS) {
      if (expectedTree.findParents(field).isEmpty()) {
        actualTree.findParents(field).forEach(node -> ((ObjectNode) node).remove(field));
      }
    }
    if (release.equals(LEVEL_8_RELEASE)) {
      inheritRecipeAcls(expectedTree);
    }
    assertThat(stableNodes(actualTree)).isEqualTo(stableNodes(expectedTree));
  }

  /**
   * From level 9 on, the tree shows the ACL of a restricted queue or lock on its items and lock
   * nodes. {@code ReleasedLogReplayTest} checks the stored ACLs.
   */
  private static void inheritRecipeAcls(JsonNode node) {
    boolean isRestricted = !node.at("/acl/0/scheme").asString().equals("world");
    for (JsonNode child : node.path("children")) {
      String name = child.path("name").asString();
      if (isRestricted && (ITEM_FOLDERS.contains(name) || name.startsWith("_c_"))) {
        ((ObjectNode) child).set("acl", node.get("acl"));
        child.path("children").forEach(item -> ((ObjectNode) item).set("acl", node.get("acl")));
      }
      inheritRecipeAcls(child);
    }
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

  private EtcdGateway etcd() {
    return EtcdGateway.at(etcdPort);
  }

  /** Retries until the etcd port serves. */
  private EtcdGateway login(String user, String password) {
    return await().ignoreExceptions().until(() -> etcd().login(user, password), Objects::nonNull);
  }

  /** Returns a key of a client whose ID repeats one digit. */
  private static String sequencedKey(String digit, int number, String openWrites) {
    return "qseq1.%s.%d.%s.%s".formatted(digit.repeat(24), number, openWrites, "a".repeat(16));
  }

  private static int formatLevel(HttpResponse<String> cluster) {
    return JSON.readTree(cluster.body()).path("formatLevel").asInt(-1);
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(member.uri(path)).timeout(Duration.ofSeconds(10)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> send(String method, String path, String body)
      throws IOException, InterruptedException {
    return client.send(request(method, path, body).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> send(String method, String path, String body, String idempotencyKey)
      throws IOException, InterruptedException {
    return client.send(
        request(method, path, body).header("Idempotency-Key", idempotencyKey).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String method, String path, String body) {
    return HttpRequest.newBuilder(member.uri(path))
        .header(
            "Content-Type", body.startsWith("{") ? "application/json" : "application/octet-stream")
        .method(method, HttpRequest.BodyPublishers.ofString(body))
        .timeout(Duration.ofSeconds(10));
  }
}
