package io.quorate.protocol.http.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the fields with which a stream keeps a cache consistent. */
class CacheSignalsTest {
  private static WebServer server;
  private static RawHttpClient admin;

  @BeforeAll
  static void start() {
    server = WebServer.start();
    admin = server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static RawResponse replay(String path, String since) {
    return server.http().get("/watch?depth=*&duration=0s&path=" + path + "&since=" + since);
  }

  private static String put(String path) {
    return admin.put("/znodes" + path + "?parents=true", "").header("Quorate-Zxid");
  }

  private static String text(String query) {
    return server.http().get("/watch?duration=0s&path=" + query).text();
  }

  private static List<JsonNode> messages(String query) {
    return text(query)
        .lines()
        .filter(line -> line.startsWith("data: "))
        .map(line -> Json.MAPPER.readTree(line.substring(6)))
        .toList();
  }

  private static String setReadable(String path, boolean isReadable) {
    String acl =
        "[{\"scheme\":\"world\",\"perms\":[\"%s\"]}]".formatted(isReadable ? "read" : "write");
    return admin.put("/znodes" + path + "?view=acl&recursive=false", acl).header("Quorate-Zxid");
  }

  @Test
  void onlyAStreamWithoutPositionOrSnapshotStartsWithAnId() {
    String zxid = put("/start");

    assertThat(text("/start")).matches("(?s): (0x\\w+)\n\nid: \\1\n\nevent: bookmark.*");
    assertThat(text("/start&since=" + zxid)).doesNotContain("\n\nid:");
    assertThat(text("/start&initial=snapshot")).doesNotContain("\n\nid:");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1", "*", "*&include=node"})
  void bookmarkEndsATransactionWhoseLastChangeIsElsewhere(String depth) {
    String path = "/" + UUID.randomUUID();
    String since = put(path);
    String txn = "{'then':[{'create':'@/a'},{'set':'@','data':'1'},{'create':'@-log'}]}";
    String zxid =
        admin.post("/txn", txn.replace("@", path).replace('\'', '"')).header("Quorate-Zxid");
    String later = put(path);
    String query = path + "&depth=" + depth + "&since=";

    for (String start : List.of(since, zxid + ".2")) {
      assertThat(
              messages(query + start).stream()
                  .filter(message -> !message.has("more"))
                  .map(message -> message.path("pos").asString()))
          .startsWith(zxid, later + ".0");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/a&depth=0", "&depth=1", "&depth=*"})
  void aclRequestsAReloadAtEveryDepth(String watch) {
    String path = "/" + UUID.randomUUID();
    put(path + "/a");
    String since = setReadable(path + "/a", false);
    setReadable(path + "/a", true);

    assertThat(text(path + watch + "&since=" + since))
        .contains("\"reload\":true")
        .doesNotContain("event: acl");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "&depth=*&include=node",
        "/ready",
        "/ready&depth=1",
        "/ready/ITEM",
        "/ready&depth=*&include=node"
      })
  void aclOfAQueueRequestsAReloadOfItsItems(String watch) throws InterruptedException {
    String queue = "/" + UUID.randomUUID();
    admin.post("/queues" + queue, "{}");
    String item =
        messages(queue + "/ready&depth=1&initial=snapshot").get(1).path("path").asString();
    String query =
        (watch.endsWith("ITEM") ? item : queue + watch) + "&since=" + setReadable(queue, false);

    try (var live = new FrameClient(server.port, "/watch?path=" + query)) {
      live.await("subscribed");
      live.send("{'op':'ping'}").await("pong");
      setReadable(queue, true);
      live.send("{'op':'ping'}").await("pong");

      assertThat(live.received).anyMatch(frame -> frame.has("reload"));
    }
    assertThat(text(query)).contains("\"reload\":true");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/ready"})
  void watchShowsTheAclThatAnItemHasThroughItsQueue(String below) {
    String queue = "/" + UUID.randomUUID();
    String since = admin.post("/queues" + queue, "{}").header("Quorate-Zxid");
    String watch = queue + below + "&depth=*&include=node";
    String item =
        messages(queue + "/ready&depth=1&initial=snapshot").get(1).path("path").asString();

    setReadable(queue, true);
    JsonNode initial = eventOf(item, messages(watch + "&initial=snapshot"));
    JsonNode read = server.http().get("/znodes" + queue + "?view=acl").json();
    admin.put("/znodes" + item, "changed");

    List<JsonNode> live = messages(watch + "&since=" + since);
    assertThat(List.of(initial, eventOf(item, live)))
        .allSatisfy(
            event -> {
              assertThat(event.path("acl").findValues("perms")).isEqualTo(read.findValues("perms"));
              assertThat(event.path("ownAcl").toString()).contains("admin");
            });
    assertThat(live.getFirst().toString()).contains("\"reload\":true", "\"aclsOnly\":true");
    assertThat(text(queue + below + "&depth=*&since=" + since)).doesNotContain("reload");
  }

  private static JsonNode eventOf(String path, List<JsonNode> messages) {
    return messages.stream()
        .filter(message -> message.path("path").asString("").equals(path))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aclOfAnOrdinaryParentRequestsNoReload() {
    String since = put("/ordinary/ready");
    String denied = setReadable("/ordinary", false);
    setReadable("/ordinary", true);

    assertThat(text("/ordinary/ready&depth=*&include=node&since=" + since))
        .contains("bookmark")
        .doesNotContain("reload", "event: acl");
    assertThat(text("/ordinary&depth=*&include=node&since=" + denied))
        .contains("event: acl")
        .doesNotContain("reload");
  }

  @Test
  void onlyTheLastEventOfATransactionLacksMore() {
    String since = put("/whole");
    put("/whole/a/b/c");

    assertThat(
            replay("/whole", since)
                .text()
                .lines()
                .filter(line -> line.contains("\"created\""))
                .map(line -> line.contains("\"more\":true")))
        .containsExactly(true, true, false);
  }

  @Test
  void aclRequestsAReloadOnlyIfItChangesReadAccess() {
    String since = put("/acl/a");

    admin.put(
        "/znodes/acl/a?view=acl&recursive=false", "[{\"scheme\":\"world\",\"perms\":[\"read\"]}]");
    assertThat(replay("/acl", since).text()).doesNotContain("reload", "/acl/a");
    admin.put(
        "/znodes/acl/a?view=acl&recursive=false", "[{\"scheme\":\"world\",\"perms\":[\"write\"]}]");
    assertThat(replay("/acl", since).text()).contains("\"reload\":true").doesNotContain("/acl/a");
  }

  @Test
  void policyRequestsAReloadOfOpenAndResumedStreams() throws IOException {
    String since = put("/policy/a");
    String access = replay("/policy", since).header("Quorate-Access");
    var uri =
        URI.create("http://127.0.0.1:" + server.port + "/watch?path=/policy&depth=*&duration=60s");

    try (var stream =
        new BufferedReader(
            new InputStreamReader(uri.toURL().openStream(), StandardCharsets.UTF_8))) {
      admin.put(
          "/policies?path=/policy/a",
          "{\"grants\":[{\"who\":\"digest:" + WebServer.SUPER + "\",\"perms\":[\"all\"]}]}");
      put("/policy/a");

      assertThat(stream.lines().anyMatch(line -> line.contains("\"reload\":true"))).isTrue();
    }
    assertThat(replay("/policy", since).header("Quorate-Access")).isNotEqualTo(access);
  }

  @ParameterizedTest
  @CsvSource({
    "/services/a, data, /services/a,       secret,       true",
    "/services/b, data, /services/b/i,     secret,       true",
    "/services/c, data, /services,         secret,       true",
    "/services/d, data, /services/another, secret,       false",
    "/services/e, data, /services/e,       keepVersions, false",
    "/services/f, node, /services/f,       secret,       false",
    "/no-service, data, /no-service,       secret,       false"
  })
  void secretRuleRequestsAReloadOnlyOfAService(
      String path, String include, String scope, String field, boolean reloads)
      throws InterruptedException {
    String since = put(path + "/i");
    String query = path + "&include=" + include;
    String access = replay(query, since).header("Quorate-Access");
    String rules = "[{\"%s\":%s}]".formatted(field, field.equals("secret") ? "true" : "2");
    String subscribe = "{'op':'subscribe','id':'1','depth':'*','path':'%s','include':['%s']}";

    try (var live = new FrameClient(server.port, "/watch")) {
      live.send(subscribe.formatted(path, include)).await("subscribed");

      assertThat(admin.put("/rules?path=" + scope, rules).status()).isBetween(200, 299);
      assertThat(nextBookmark(live).has("reload")).isEqualTo(reloads);
      RawResponse resumed = replay(query, since);
      assertThat(access.equals(resumed.header("Quorate-Access"))).isNotEqualTo(reloads);
      assertThat(resumed.text()).doesNotContain("reload");

      assertThat(admin.delete("/rules?path=" + scope).status()).isBetween(200, 299);
      assertThat(nextBookmark(live).has("reload")).isEqualTo(reloads);
    }
  }

  private static JsonNode nextBookmark(FrameClient live) throws InterruptedException {
    return live.send("{'op':'progress','id':'1'}").await("bookmark");
  }

  @Test
  void memberWithoutAQuorumMarksItsBookmarksStale() {
    String since = put("/stale");
    server.replicator().setQuorum(false);
    try {
      await()
          .until(
              () -> {
                server.member.elapse(Duration.ofSeconds(11));
                return replay("/stale", since).text().contains("\"stale\":true");
              });
    } finally {
      server.replicator().setQuorum(true);
    }

    await().until(() -> !replay("/stale", since).text().contains("\"stale\":true"));
  }
}
