package io.quorate.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.calls.CallClient;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.server.Coordinator;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.testing.TestWebSocket;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Sends one request at each limit of docs/operating/limits.md, and one just above it. {@code
 * LimitsPageTest} compares the page with the constants.
 */
class DocumentedLimitsTest {
  private static final int MB = 1 << 20;

  private static WebServer server;
  private static int pathCounter;

  /**
   * @param row the start of the limit's row on the page
   * @param request sends a request of the given size, in the limit's unit
   */
  record Limit(String row, String unit, int max, IntFunction<RawResponse> request) {
    @Override
    public String toString() {
      return row + ": " + max + " " + unit;
    }
  }

  @BeforeAll
  static void start() {
    server = WebServer.start(ClusterSettings.DEFAULT);
    // The default history is shorter than the largest diff.
    require(
        operator()
            .send("PATCH", "/cluster/settings", "{\"historyEvents\":200000}".getBytes(UTF_8)));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @MethodSource({
    "writeLimits",
    "readLimits",
    "queryLimits",
    "recipeLimits",
    "ruleLimits",
    "socketLimits"
  })
  void limitIsReachableAndItsRejectionNamesIt(Limit limit) throws IOException {
    RawResponse above = limit.request.apply(limit.max + 1);
    RawResponse at = limit.request.apply(limit.max);

    assertThat(Files.readString(Path.of("docs/operating/limits.md"))).contains("| " + limit.row);
    assertThat(at.status()).as("%.500s", at).isBetween(200, 299);
    assertThat(above.status()).as("%.500s", above).isBetween(400, 499);
    assertThat(above.json().path("detail").asString())
        .containsPattern("\\b" + limit.max + "(?!\\d)");
  }

  @Test
  void pageHasAtMostItsLimitOfChildren() {
    String folder = folder();
    require(createChildren(folder, 0, 10_000));
    require(createChildren(folder, 10_000, 1));

    JsonNode page = server.http().get("/znodes" + folder + "?view=children&limit=10001").json();

    assertThat(page.path("children").size()).isEqualTo(10_000);
    assertThat(page.hasNonNull("next")).isTrue();
  }

  @Test
  void lockListsAtMostItsLimitOfNodes() {
    String lock = folder();
    RawHttpClient session = operator().with("Quorate-Session", openSession());
    String create = "{'create':'" + lock + "/lock-','sequential':true,'mode':'ephemeral'}";

    for (int added : List.of(10_000, 1)) {
      String body = "{'then':" + list(added, i -> create) + "}";
      require(session.post("/txn", body.replace('\'', '"')));

      JsonNode listed = server.http().get("/locks" + lock).json();
      assertThat(listed.path("holders").size() + listed.path("waiting").size()).isEqualTo(10_000);
    }
  }

  @Test
  void locationIsOmittedOnlyAboveItsLimit() {
    String target = "/znodes/" + "u".repeat(6_144 - "/znodes/".length());

    assertThat(require(put(target, "")).header("Location")).isEqualTo(target);
    assertThat(require(put(target + "u", "")).has("Location")).isFalse();
  }

  @Test
  void queryResultIsTruncatedOnlyAboveItsLimit() {
    String digits = "WITH d AS (SELECT 0" + " UNION ALL SELECT 0".repeat(9) + ") ";
    String sql = digits + "SELECT 1 FROM " + joined(5, i -> "d d" + i);

    JsonNode at = query(sql).json();
    JsonNode above = query(sql + " UNION ALL SELECT 1").json();

    assertThat(at.path("rows").size()).isEqualTo(above.path("rows").size()).isEqualTo(100_000);
    assertThat(at.path("truncated").asBoolean()).isFalse();
    assertThat(above.path("truncated").asBoolean()).isTrue();
  }

  static List<Limit> writeLimits() {
    return List.of(
        new Limit("znode data", "bytes", MB, n -> server.http().put(znode(), "x".repeat(n))),
        new Limit("operations per", "creates", 10_000, n -> createChildren(folder(), 0, n)),
        new Limit("operations per", "reads", 100, n -> transact(list(n, i -> "{'get':'/'}"))),
        new Limit("transaction body", "bytes", 4 * MB, DocumentedLimitsTest::transactCommas),
        new Limit("copy, move", "copied znodes", 10_000, n -> copy(n, false)),
        new Limit("copy, move", "moved znodes", 10_000, n -> copy(n, true)),
        new Limit("copy, move", "restored znodes", 10_000, DocumentedLimitsTest::restore),
        new Limit("path depth", "segments", 500, n -> createChain(path(), n)),
        new Limit(
            "path depth", "parents", 100, n -> put(znode() + "/a".repeat(n) + "?parents=true", "")),
        new Limit("path length", "bytes", 16_384, n -> put("/znodes/" + "n".repeat(n - 1), "")),
        new Limit(
            "path length",
            "encoded bytes",
            16_384,
            n ->
                transact(
                    "[{'create':'/%s'}]".formatted("€".repeat(1_000) + "n".repeat(n - 9_001)))),
        new Limit("ACL", "entries", 1_000, n -> setAcl(list(n, i -> aclEntry("group", "g" + i)))),
        new Limit(
            "ACL",
            "characters",
            65_536,
            n -> setAcl("[" + aclEntry("jwt", "€".repeat(n - 3)) + "]")),
        new Limit(
            "ACL",
            "entries of a new znode",
            1_000,
            n ->
                transact(
                    "[{'create':'%s','acl':%s}]"
                        .formatted(path(), list(n, i -> aclEntry("group", "g" + i))))),
        new Limit(
            "ACL or policy", "grants", 1_000, n -> setPolicy(list(n, i -> grant("group:g" + i)))),
        new Limit(
            "ACL or policy",
            "characters",
            65_536,
            n -> setPolicy("[" + grant("jwt:" + "j".repeat(n - 3)) + "]")),
        new Limit(
            "`Idempotency-Key`",
            "characters",
            256,
            n -> server.http().with("Idempotency-Key", "k".repeat(n)).put(znode(), "")),
        new Limit(
            "`Content-Type`",
            "characters",
            128,
            n -> server.http().with("Content-Type", "a/" + "b".repeat(n - 2)).put(znode(), "x")),
        new Limit(
            "`digest` user",
            "characters",
            1_000,
            n -> server.http().as("u".repeat(n) + ":password").get("/identity")),
        new Limit(
            "session timeout",
            "ms",
            3_600_000,
            n -> post("/locks" + path(), "{'ttl':'%dms'}".formatted(n))));
  }

  static List<Limit> readLimits() {
    return List.of(
        new Limit(
            "`POST /get`",
            "paths",
            100_000,
            n -> post("/get", "{'paths':%s}".formatted(list(n, i -> "'/" + i + "'")))),
        new Limit("`POST /get`", "bytes", 4 * MB, n -> post("/get", padded("{'paths':[]}", n))),
        new Limit(
            "page of children", "keys", 1_000, n -> server.http().get("/keys?prefix=&limit=" + n)),
        new Limit("`view=tree`", "levels", 200, DocumentedLimitsTest::readChain),
        new Limit(
            "`view=tree`",
            "znodes",
            100_000,
            n -> server.http().get("/znodes" + LargeTree.withSize(n) + "?view=tree")),
        new Limit("`/diff`", "znodes", 100_000, LargeTree::diff),
        new Limit("recursive delete", "znodes", 100_000, LargeTree::delete));
  }

  static List<Limit> queryLimits() {
    String row = "SQL statement";
    return List.of(
        new Limit(row, "characters", 65_536, n -> query("SELECT" + " ".repeat(n - 7) + "1")),
        new Limit(row, "parentheses", 50, n -> query("SELECT " + nested(n, "(", ")"))),
        new Limit(row, "subqueries", 50, n -> query("SELECT " + nested(n, "(SELECT ", ")"))),
        new Limit(
            row, "CASE", 50, n -> query("SELECT " + nested(n, "CASE WHEN true THEN ", " END"))),
        new Limit(row, "operators", 2_000, n -> query("SELECT 1" + "+1".repeat(n))),
        new Limit(row, "unions", 2_000, n -> query("SELECT 1" + " UNION ALL SELECT 1".repeat(n))),
        // The other terms are the result, the column, IN and the first value.
        new Limit(
            row,
            "terms",
            20_000,
            n -> query("SELECT 1 FROM znodes WHERE path IN ('/'" + ",''".repeat(n - 4) + ")")),
        new Limit(
            row, "tables", 20, n -> query("SELECT 1 FROM " + joined(n, i -> "(SELECT 1) t" + i))),
        new Limit(
            row,
            "parameters",
            1_000,
            n ->
                post(
                    "/query",
                    "{'sql':'SELECT 1 IN (%s)','parameters':%s}"
                        .formatted(joined(n, i -> "?"), list(n, i -> "1")))),
        new Limit("SQL memory", "characters", 4 * MB, DocumentedLimitsTest::concatenate));
  }

  static List<Limit> recipeLimits() {
    return List.of(
        new Limit(
            "items per `take`", "items", 1_000, n -> post("/queues" + path() + "?take=" + n, "")),
        new Limit("permits of", "permits", 10_000, n -> enter("/locks", "'permits':" + n)),
        new Limit("permits of", "parties", 10_000, n -> enter("/barriers", "'parties':" + n)),
        new Limit("`owner` of", "characters", 1_000, n -> enter("/locks", text("owner", n))),
        new Limit("`owner` of", "characters of id", 1_000, n -> enter("/groups", text("id", n))),
        new Limit(
            "`owner` of", "characters of data", 1_000, n -> enter("/groups", text("data", n))));
  }

  static List<Limit> ruleLimits() {
    return List.of(
        new Limit("policies per", "characters", MB, DocumentedLimitsTest::fillPolicies),
        new Limit("rules", "per cluster", 2_000, DocumentedLimitsTest::fillRuleCount),
        new Limit("rules", "bytes", 4 * MB, DocumentedLimitsTest::fillRuleBytes),
        new Limit(
            "rules",
            "per path",
            32,
            n -> setRules(list(n, i -> "{'match':'%d','secret':true}".formatted(i)))),
        new Limit(
            "`match`",
            "characters",
            256,
            n -> setRules("[{'match':'%s','secret':true}]".formatted("m".repeat(n)))),
        new Limit(
            "`match`",
            "alternatives",
            16,
            n -> setRules("[{'match':'{%s}','secret':true}]".formatted(joined(n, i -> "a" + i)))),
        new Limit(
            "`keepVersions`",
            "versions",
            1_000,
            n -> setRules("[{'keepVersions':%d}]".formatted(n))),
        new Limit(
            "`keepVersions`",
            "paths",
            1_000,
            n -> post("/secrets/match", "{'paths':%s}".formatted(list(n, i -> "'/a'")))));
  }

  static List<Limit> socketLimits() {
    String row = "WebSocket requests";
    return List.of(
        new Limit("[call]", "bytes of body", 65_536, n -> call("PUT " + znode(), "x".repeat(n))),
        new Limit("[call]", "bytes of head", 16_384, n -> call(padded("GET /znodes\nX: x", n), "")),
        new Limit("[call]", "headers", 100, n -> call("GET /znodes" + "\nX: x".repeat(n), "")),
        new Limit("calls in flight", "writes", 1_000, n -> sendWrites(n, "PUT")),
        new Limit("calls in flight", "deletes", 1_200, n -> sendWrites(n, "DELETE")),
        new Limit("calls in flight", "waits", 750, DocumentedLimitsTest::sendLongPolls),
        new Limit("WebSocket message", "characters", 65_536, DocumentedLimitsTest::sendMessage),
        new Limit(
            row,
            "subscriptions",
            1_000,
            n -> sendFrames(n, i -> "{'op':'subscribe','id':'%d','path':'/quiet'}".formatted(i))),
        new Limit(
            row,
            "locks",
            1_000,
            n ->
                sendFrames(
                    n, i -> "{'op':'lock','id':'%d','path':'/held%s'}".formatted(i, path()))),
        new Limit(
            row,
            "takes",
            20,
            n -> sendFrames(n, i -> "{'op':'take','id':'%d','path':'/empty'}".formatted(i))),
        new Limit(
            "identities per WebSocket",
            "identities",
            20,
            n -> sendFrames(n - 1, DocumentedLimitsTest::authenticateFrame)));
  }

  /** A subtree of about 100 000 znodes that several limits share, because it is slow to create. */
  private static final class LargeTree {
    private static final String ROOT = "/large";
    private static final int BATCH = 10_000;
    private static int size;
    private static String zxidBefore = "";

    /** Returns its path, once it has {@code count} znodes including its root. */
    static String withSize(int count) {
      if (size == 0) {
        zxidBefore = server.http().get("/znodes").header("Quorate-Zxid");
        require(put("/znodes" + ROOT, ""));
        size = 1;
      }
      while (size < count) {
        int added = Math.min(BATCH, count - size);
        require(createChildren(ROOT, size, added));
        size += added;
      }
      while (size > count) {
        require(server.http().delete("/znodes" + ROOT + "/" + --size));
      }
      return ROOT;
    }

    static RawResponse diff(int count) {
      return server.http().get("/diff?path=" + withSize(count) + "&from=" + zxidBefore);
    }

    static RawResponse delete(int count) {
      RawResponse response = server.http().delete("/znodes" + withSize(count) + "?recursive=true");
      size = response.status() == 204 ? 0 : size;
      return response;
    }
  }

  /** Sends 4 values that consist of commas. */
  private static RawResponse transactCommas(int bodyBytes) {
    String commas = ",".repeat(MB - 100);
    String creates = list(4, i -> "{'create':'%s','data':'%s'}".formatted(path(), commas));
    return post("/txn", padded("{'then':" + creates + "}", bodyBytes));
  }

  private static RawResponse copy(int znodes, boolean isMove) {
    String from = folder();
    require(createChildren(from, 0, znodes - 1));
    return post("/copy", "{'from':'%s','to':'%s','move':%s}".formatted(from, path(), isMove));
  }

  private static RawResponse restore(int znodes) {
    String root = folder();
    String zxid = require(createChildren(root, 0, znodes - 1)).header("Quorate-Zxid");
    require(server.http().delete("/znodes" + root + "?recursive=true"));
    return post("/restore", "{'path':'%s','at':'%s'}".formatted(root, zxid));
  }

  private static RawResponse createChain(String root, int depth) {
    return transact(list(depth, i -> "{'create':'%s'}".formatted(root + "/a".repeat(i))));
  }

  private static RawResponse readChain(int levels) {
    String root = path();
    require(createChain(root, levels + 1));
    return server.http().get("/znodes" + root + "?view=tree");
  }

  private static RawResponse concatenate(int length) {
    String sql =
        "SELECT length(concat(%s, ?)) FROM (SELECT ? AS s) t".formatted(joined(64, i -> "s"));
    String parameters = "['%s','%s']".formatted("x".repeat(length % 64), "x".repeat(length / 64));
    return post("/query", "{'sql':'%s','parameters':%s}".formatted(sql, parameters));
  }

  private static RawResponse createChildren(String parent, int first, int count) {
    return transact(list(count, i -> "{'create':'" + parent + "/" + (first + i) + "'}"));
  }

  private static RawResponse setAcl(String entries) {
    return put("/znodes" + folder() + "?view=acl", entries);
  }

  private static String aclEntry(String scheme, String id) {
    return "{'scheme':'%s','id':'%s','perms':['read','write','create','delete','admin']}"
        .formatted(scheme, id);
  }

  private static RawResponse setPolicy(String grants) {
    return put("/policies?path=" + path(), "{'grants':" + grants + "}");
  }

  private static String grant(String who) {
    return "{'who':'" + who + "','perms':['all']}";
  }

  private static RawResponse setRules(String rules) {
    return put("/rules?path=" + path(), rules);
  }

  /** Raises the total size of all policies to {@code chars}, and then undoes that. */
  private static RawResponse fillPolicies(int chars) {
    try (var filler = new Filler("/policies")) {
      while (chars - policyChars() > 2 * Filler.CHUNK) {
        require(filler.add(grantOfLength(Filler.CHUNK)));
      }
      require(filler.add(grantOfLength(Filler.CHUNK / 2)));
      return filler.replaceLast(grantOfLength(Filler.CHUNK / 2 + chars - policyChars()));
    }
  }

  private static int policyChars() {
    return state().policies().all().stream()
        .mapToInt(policy -> policy.path().toString().length() + policy.grants().chars())
        .sum();
  }

  private static String grantOfLength(int length) {
    return "{'grants':[" + grant("jwt:" + "j".repeat(length)) + "]}";
  }

  private static RawResponse fillRuleCount(int count) {
    IntFunction<String> rules = n -> list(n, i -> "{'match':'%d','secret':true}".formatted(i));
    try (var filler = new Filler("/rules")) {
      while (count - state().rules().count() > 32) {
        require(filler.add(rules.apply(32)));
      }
      return filler.add(rules.apply(count - state().rules().count()));
    }
  }

  private static RawResponse fillRuleBytes(int bytes) {
    IntFunction<String> rule =
        n -> "[{'format':'json','schema':{'description':'%s'}}]".formatted("d".repeat(n));
    try (var filler = new Filler("/rules")) {
      do {
        require(filler.add(rule.apply(Filler.CHUNK)));
      } while (bytes - state().rules().sizeBytes() > Filler.CHUNK * 3 / 2);
      return filler.replaceLast(rule.apply(Filler.CHUNK + bytes - state().rules().sizeBytes()));
    }
  }

  /** Sets policies or rules on new paths, and deletes them when it is closed. */
  private static final class Filler implements AutoCloseable {
    /** 2.5 times this fits in one policy or schema, and has an encoded length of the same size. */
    static final int CHUNK = 20_000;

    private final String resource;
    private final List<String> targets = new ArrayList<>();

    Filler(String resource) {
      this.resource = resource;
    }

    RawResponse add(String json) {
      targets.add(resource + "?path=" + path());
      return replaceLast(json);
    }

    RawResponse replaceLast(String json) {
      return put(targets.getLast(), json);
    }

    @Override
    public void close() {
      targets.forEach(operator()::delete);
    }
  }

  private static State state() {
    return server.bean(Coordinator.class).state();
  }

  private static RawResponse enter(String recipe, String field) {
    return post(recipe + path(), "{'ttl':'1h'," + field + "}");
  }

  private static String text(String field, int length) {
    return "'" + field + "':'" + "€".repeat(length) + "'";
  }

  private static RawResponse call(String head, String body) {
    try (var client = new CallClient(server.port)) {
      return client.call(head, body);
    }
  }

  /** Keeps {@code count} writes in flight, and returns the response to the last. */
  private static RawResponse sendWrites(int count, String method) {
    String folder = folder();
    require(createChildren(folder, 0, count));
    var resumed = new CompletableFuture<Boolean>();
    try (var client = new CallClient(server.port)) {
      server.replicator().blockProposalThread(resumed::join);
      int lastId = 0;
      for (int i = 0; i < count; i++) {
        lastId = client.start(1, method + " /znodes" + folder + "/" + i, "");
      }
      client.awaitPong();
      resumed.complete(true);
      return client.response(lastId);
    } finally {
      resumed.complete(true);
    }
  }

  private static RawResponse sendLongPolls(int count) {
    String target = "/znodes" + folder();
    String etag = server.http().get(target).header("ETag");
    try (var client = new CallClient(server.port)) {
      int firstId =
          client.start(count, "GET " + target + "\nPrefer: wait=60\nIf-None-Match: " + etag, "");
      client.awaitPong();
      require(server.http().put(target, "changed"));
      return client.response(firstId + count - 1);
    }
  }

  /** Sends a ping of this length, and returns the pong or the close frame as a response. */
  private static RawResponse sendMessage(int length) {
    var pong = new CompletableFuture<String>();
    try (var http = HttpClient.newHttpClient();
        var socket = TestWebSocket.open(http.newWebSocketBuilder(), watchUri(), pong::complete)) {
      socket.send(padded("{\"op\":\"ping\"}", length));
      String received =
          pong.applyToEither(socket.closeStatus(), text -> text)
              .orTimeout(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .join();
      http.shutdownNow();
      int status = received.contains("pong") ? 200 : 413;
      return new RawResponse(status, Map.of(), Json.bytes(Map.of("detail", received)));
    }
  }

  private static URI watchUri() {
    return URI.create("ws://localhost:" + server.port + "/watch");
  }

  private static String openSession() {
    return post("/sessions", "{'timeout':'1h'}").json().path("token").asString();
  }

  /** Sends frames without waiting, and returns the first error frame, if any, as a response. */
  private static RawResponse sendFrames(int count, IntFunction<String> frame) {
    try (var http = HttpClient.newHttpClient();
        var socket =
            TestWebSocket.open(
                http.newWebSocketBuilder().header("Quorate-Session", openSession()), watchUri())) {
      IntStream.range(0, count).forEach(i -> socket.send(frame.apply(i).replace('\'', '"')));
      socket.send("{\"op\":\"ping\"}");
      JsonNode received;
      do {
        received = Json.MAPPER.readTree(socket.next());
      } while (!List.of("error", "pong").contains(received.path("op").asString()));
      http.shutdownNow();
      return new RawResponse(received.path("status").asInt(200), Map.of(), Json.bytes(received));
    }
  }

  private static String authenticateFrame(int user) {
    String basic = Base64.getEncoder().encodeToString((user + ":password").getBytes(UTF_8));
    return "{'op':'authenticate','authorization':'Basic " + basic + "'}";
  }

  private static RawResponse query(String sql) {
    return server.http().post("/query", sql);
  }

  private static String nested(int levels, String open, String close) {
    return open.repeat(levels) + "1" + close.repeat(levels);
  }

  private static RawResponse transact(String operations) {
    return post("/txn", "{'then':" + operations + "}");
  }

  private static RawResponse post(String target, String json) {
    return operator().post(target, json.replace('\'', '"'));
  }

  private static RawResponse put(String target, String json) {
    return operator().put(target, json.replace('\'', '"'));
  }

  private static RawHttpClient operator() {
    return server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  private static RawResponse require(RawResponse response) {
    assertThat(response.status()).as("%.500s", response).isBetween(200, 299);
    return response;
  }

  private static String padded(String json, int length) {
    return json + " ".repeat(length - json.length());
  }

  private static String list(int count, IntFunction<String> item) {
    return "[" + joined(count, item) + "]";
  }

  private static String joined(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(joining(","));
  }

  /** Returns a path that no other request uses. */
  private static String path() {
    return "/p" + pathCounter++;
  }

  private static String znode() {
    return "/znodes" + path();
  }

  private static String folder() {
    String path = path();
    require(put("/znodes" + path, ""));
    return path;
  }
}
