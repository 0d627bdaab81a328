package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.cli.client.CliJson;
import io.quorate.config.AuditLevel;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.RateLimiter;
import io.quorate.state.Command;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Writes marked secrets and searches the output of the HTTP API and the CLI for them. {@code
 * TracingIT} does the same for logs and traces, and {@code RulesConsoleIT} for the console.
 */
class SecretMaskingTest {
  private static final String MARKER = "hunter2";
  private static final String OLD = MARKER + "-old";
  private static final String NEW = MARKER + "-new";
  private static final byte[] BINARY = {-1, -2, 'h', 'u', 'n', 't', 'e', 'r', '2'};

  private static final List<AuditLog.Event> AUDITED = new CopyOnWriteArrayList<>();
  private static WebServer server;
  private static RawHttpClient http;

  @TempDir Path dir;
  private String oldZxid = "";
  private String oldRevision = "";

  @BeforeAll
  static void start() {
    // The default audit level.
    server = WebServer.start(new AuditLog(AuditLevel.REFUSED, AUDITED::add), RateLimiter.NONE);
    http = server.http();
    var rules = List.of(new Rule(Glob.parse("db/**"), null, null, true, 0));
    server.member.submit(new Command.SetRules(new RuleScope.Subtree(ZPath.of("/shop")), rules));
    server.member.submit(new Command.SetRules(new RuleScope.KeyPrefix(Bytes.utf8("app/")), rules));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void writeSecrets() {
    http.delete("/znodes/shop?recursive=true");
    http.delete("/znodes/copy?recursive=true");
    http.put("/znodes/shop/colour?parents=true", "blue");
    http.send("PUT", "/znodes/shop/db/keystore?parents=true", BINARY);
    http.put("/znodes/shop/db/retired", OLD);
    oldZxid = http.put("/znodes/shop/db/login", OLD).header("Quorate-Zxid");
    http.put("/znodes/shop/db/login", NEW);
    http.delete("/znodes/shop/db/retired");
    putKey("app/colour", "blue");
    oldRevision = putKey("app/db/login", OLD);
    putKey("app/db/login", NEW);
    AUDITED.clear();
  }

  private static RawResponse postJson(String target, Object body) {
    return server
        .http()
        .with("Content-Type", "application/json")
        .post(target, CliJson.MAPPER.writeValueAsString(body));
  }

  private static String putKey(String key, String value) {
    return postJson("/txn", Map.of("then", List.of(Map.of("put", key, "value", value))))
        .json()
        .at("/results/0/revision")
        .asString();
  }

  /** Runs a command and returns its standard output and standard error. */
  private static String cli(List<String> arguments) {
    Result result =
        CliTestBase.runAt("http://127.0.0.1:" + server.port, arguments.toArray(String[]::new));
    assertThat(result.status() == 0 || result.err().contains("--yes")).as(result.err()).isTrue();
    return result.out() + result.err();
  }

  private static String cli(String... arguments) {
    return cli(List.of(arguments));
  }

  private static String rows(String sql) {
    RawResponse response = http.post("/query", sql);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.json().path("rows").toString();
  }

  private static List<String> revealed() {
    return AUDITED.stream()
        .filter(event -> event.operation().equals("Reveal"))
        .map(AuditLog.Event::path)
        .toList();
  }

  /** Asserts that an output has no secret, and that its revealed variant has and is audited. */
  private static void assertMaskedUnlessRevealed(Object source, Function<Boolean, String> output) {
    AUDITED.clear();
    assertThat(output.apply(false))
        .as("%s", source)
        .doesNotContain(
            MARKER, Base64.getEncoder().encodeToString(BINARY), HexFormat.of().formatHex(BINARY));
    assertThat(revealed()).as("%s", source).isEmpty();
    assertThat(output.apply(true)).as("%s, revealed", source).contains(MARKER);
    assertThat(revealed()).as("%s, revealed", source).isNotEmpty();
  }

  private String directory(String login) throws IOException {
    Files.createDirectories(dir.resolve("shop/db"));
    Files.writeString(dir.resolve("shop/colour"), "blue");
    Files.writeString(dir.resolve("shop/db/login"), login);
    return dir.resolve("shop").toString();
  }

  @Test
  void listingsMaskSecretsUnlessRevealed() {
    for (String target :
        List.of(
            "/znodes/shop?view=tree",
            "/znodes/shop/db/login?view=tree",
            "/tree?path=/shop&at=" + oldZxid,
            "/znodes/shop/db?view=children&include=data",
            "/children/details?path=/shop/db",
            "/diff?path=/shop&from=" + oldZxid)) {
      assertMaskedUnlessRevealed(
          target, reveal -> http.get(target + (reveal ? "&reveal=true" : "")).text());
    }

    JsonNode children = http.get("/tree?path=/shop").json().path("children");
    assertThat(children.at("/0/data").asString()).isEqualTo("blue");
    assertThat(children.at("/1/children/1").propertyNames())
        .containsExactly("name", "secret", "stat", "children");
    assertThat(children.at("/1/children/1/secret").booleanValue()).isTrue();
  }

  @Test
  void laterPagesAreMaskedLikeTheFirst() {
    assertMaskedUnlessRevealed(
        "second page",
        reveal -> {
          String link =
              http.get("/children/details?path=/shop/db&limit=1&reveal=" + reveal).header("Link");
          return http.get(link.substring(1, link.indexOf('>'))).text();
        });
  }

  @Test
  void plainReadsReturnSecretsAndMaskOnRequest() {
    assertThat(http.get("/znodes/shop/db/login").text()).isEqualTo(NEW);
    assertThat(cli("get", "/shop/db/login")).isEqualTo(NEW);
    assertThat(postJson("/txn", Map.of("then", List.of(Map.of("get", "/shop/db/login")))).text())
        .contains(NEW);
    assertThat(cli("watch", "/shop/db/login", "--data", "--count=1", "--since", oldZxid))
        .contains(NEW);
    for (String target : List.of("/node?path=/shop/db/login", "/keys/entry?key=app/db/login")) {
      AUDITED.clear();
      assertThat(http.get(target).text()).contains(NEW);
      assertThat(revealed()).isEmpty();
      assertMaskedUnlessRevealed(target, reveal -> http.get(target + "&reveal=" + reveal).text());
    }

    RawResponse raw = http.get("/znodes/shop/db/login?reveal=false");
    assertThat(raw.status()).isEqualTo(400);
    assertThat(raw.text()).contains("view=node").doesNotContain(MARKER);
    assertThat(http.get("/tree?path=/shop&reveal=yes").status()).isEqualTo(400);
  }

  @Test
  void revealRequiresReadPermission() {
    server
        .http()
        .with("Content-Type", "application/json")
        .put("/acl?path=/shop/db/login", "[{\"scheme\":\"world\",\"perms\":[\"write\"]}]");

    assertThat(http.get("/node?path=/shop/db/login&reveal=true").status()).isEqualTo(401);
    assertThat(http.get("/tree?path=/shop&reveal=true").text()).doesNotContain(MARKER);
    assertThat(revealed()).containsExactly("/shop/db/keystore");
  }

  @Test
  void listingForACopyMustChooseExplicitly() {
    for (String target :
        List.of(
            "/tree?path=/shop&include=acl", "/children/details?path=/shop/db&include=data,acl")) {
      RawResponse rejected = http.get(target);
      assertThat(rejected.status()).isEqualTo(400);
      assertThat(rejected.text()).contains("reveal=true").doesNotContain(MARKER);
      assertMaskedUnlessRevealed(target, reveal -> http.get(target + "&reveal=" + reveal).text());
    }
    assertThat(http.get("/tree?path=/shop&include=acl&depth=1").status()).isEqualTo(200);
  }

  @Test
  void queriesCannotObserveSecrets() {
    for (String sql :
        List.of(
            "SELECT * FROM znodes",
            "SELECT * FROM changes WHERE path LIKE '/shop/%'",
            "SELECT * FROM keys",
            "SELECT string_agg(text, ',') FROM znodes",
            "SELECT (SELECT max(value) FROM keys)",
            "SELECT data::text FROM znodes")) {
      for (String route : List.of("/query", "/query/csv")) {
        assertMaskedUnlessRevealed(
            sql, reveal -> http.post(route + (reveal ? "?reveal=true" : ""), sql).text());
      }
    }
    http.put("/znodes/shop/db/json", "{\"a\":1}");

    assertThat(rows("SELECT path FROM znodes WHERE text LIKE 'hunter%' OR json->>'a' = '1'"))
        .isEqualTo("[]");
    assertThat(
            rows(
                "SELECT path FROM changes WHERE path LIKE '/shop/%' AND (text_before > 'h' OR"
                    + " text_after > 'h')"))
        .isEqualTo("[]");
    assertThat(rows("SELECT key FROM keys JOIN znodes ON value = text"))
        .isEqualTo("[[\"app/colour\"]]");
    assertThat(rows("SELECT name FROM znodes WHERE parent = '/shop/db' ORDER BY data, name DESC"))
        .isEqualTo("[[\"login\"],[\"keystore\"],[\"json\"]]");
    assertThat(rows("SELECT key, secret FROM keys"))
        .isEqualTo("[[\"app/colour\",false],[\"app/db/login\",true]]");
  }

  @Test
  void commandsMaskSecretsUnlessRevealed() throws IOException {
    String files = directory(MARKER + "-next");
    Files.writeString(dir.resolve("shop/db/added"), MARKER);
    String export =
        Files.writeString(
                dir.resolve("export"),
                "{\"path\":\"db/login\",\"data\":\"" + OLD + "\",\"sequence\":3}")
            .toString();

    for (List<String> command :
        List.of(
            List.of("tree", "/shop"),
            List.of("tree", "/shop", "-o", "json"),
            List.of("diff", "/shop", "--from", oldZxid, "-o", "json"),
            List.of("query", "SELECT text FROM znodes"),
            List.of("query", "SELECT value FROM keys", "-o", "raw"),
            List.of("plan", files, "/shop", "--delete"),
            List.of("apply", files, "/shop"),
            List.of("import", export, "/shop", "--dry-run"))) {
      var revealing = new ArrayList<>(command);
      revealing.add("--reveal");
      assertMaskedUnlessRevealed(command, reveal -> cli(reveal ? revealing : command));
    }
    assertThat(cli("history", "/shop/db/login", "-o", "json")).doesNotContain(MARKER);
    assertThat(cli("ls", "-l", "/shop/db", "-o", "json")).doesNotContain(MARKER);
    assertThat(cli("plan", files, "/shop", "--delete"))
        .isEqualTo(
            """
            + /shop/db/added (secret)
            ~ /shop/db/login (secret)
            - /shop/db/keystore (secret)
            1 to create, 1 to change, 1 to delete
            """);
  }

  @Test
  void applyComparesWithTheRealValue() throws IOException {
    assertThat(cli("plan", directory(NEW), "/shop")).startsWith("0 to create, 0 to change");

    // One value has the size of the current one, and one is what a masked listing appears to hold.
    for (String value : List.of(OLD, "")) {
      assertThat(cli("apply", directory(value), "/shop", "--yes")).contains("1 to change");
      assertThat(http.get("/znodes/shop/db/login").text()).isEqualTo(value);
    }
    assertThat(cli("plan", directory(NEW), "/shop")).contains("(secret)").doesNotContain(MARKER);
    assertThat(http.get("/znodes/shop/db/keystore").body()).isEqualTo(BINARY);
  }

  @Test
  void exportCopyAndRestoreCarryRealValues() {
    String file = dir.resolve("export").toString();
    cli("export", "/shop", file);
    assertThat(revealed()).containsExactly("/shop/db/keystore", "/shop/db/login");
    assertThat(cli("import", file, "/shop")).startsWith("0 to create, 0 to change");

    for (String line : List.of("import " + file + " /copy/imported", "copy /shop /copy/copied")) {
      assertThat(CliTestBase.runAt("http://127.0.0.1:" + server.port, line.split(" ")).err())
          .contains("2 secret values would be unmasked");
      cli((line + " --allow-wider-access").split(" "));
    }
    for (String root : List.of("/znodes/copy/imported", "/znodes/copy/copied")) {
      assertThat(http.get(root + "/db/login").text()).isEqualTo(NEW);
      assertThat(http.get(root + "/db/keystore").body()).isEqualTo(BINARY);
    }
    http.delete("/znodes/copy?recursive=true");

    cli("restore", "/shop", "--at", oldZxid, "--yes");
    cli("restore", "--prefix", "app/", "--revision", oldRevision, "--yes");
    assertThat(http.get("/znodes/shop/db/login").text()).isEqualTo(OLD);
    assertThat(http.get("/znodes/shop/db/retired").text()).isEqualTo(OLD);
    assertThat(http.get("/keys/entry?key=app/db/login").text()).contains(OLD);
  }

  @Test
  void rejectionsDoNotQuoteSecrets() {
    for (RawResponse response :
        List.of(
            http.put("/znodes/shop/db/login?version=99", OLD),
            server.http().with("If-None-Match", "*").put("/znodes/shop/db/login", OLD),
            http.get("/counters/shop/db/login"),
            postJson("/counters/shop/db/login", Map.of("add", 1)),
            postJson(
                "/txn",
                Map.of("then", List.of(Map.of("create", "/shop/db/login", "data", OLD)))))) {
      assertThat(response.status()).as(response.text()).isBetween(400, 499);
      assertThat(response.text()).doesNotContain(MARKER);
    }
  }

  @Test
  @Tag("campaign")
  void auditRecordsAndMatchedPathsAreLimited() {
    int limit = SecretMask.MAX_AUDITED_NAMES;
    var creates =
        IntStream.range(0, limit + 5)
            .mapToObj(i -> Map.of("create", "/shop/db/" + i, "data", "x"))
            .toList();
    postJson("/txn", Map.of("then", creates.subList(0, 500)));
    postJson("/txn", Map.of("then", creates.subList(500, creates.size())));

    http.post("/query?reveal=true", "SELECT data, text FROM znodes");
    // They are too many for one recursive delete.
    creates.forEach(create -> http.delete("/znodes" + create.get("create")));

    assertThat(revealed()).hasSize(limit + 1).doesNotHaveDuplicates().endsWith("and more secrets");
    assertThat(postJson("/secrets/match", Map.of("paths", List.of("/shop/db/x", "/shop/x"))).text())
        .isEqualTo("{\"secret\":[\"/shop/db/x\"]}");
    for (Object paths : List.of(Collections.nCopies(1_001, "/a"), List.of(1), List.of("a"), "/a")) {
      assertThat(postJson("/secrets/match", Map.of("paths", paths)).status()).isEqualTo(400);
    }
  }

  @Test
  void rejectedExportIsNotRepeatedWithoutMasking() throws IOException {
    var unknown = MockResponse.of(400, "{\"code\":\"BADARGUMENTS\",\"detail\":\"any wording\"}");
    var tree = MockResponse.of(200, "{\"data\":\"blue\",\"stat\":{}}");
    try (var member = new MockMember(request -> request.contains("reveal=") ? unknown : tree)) {
      Path file = dir.resolve("export");

      Result result = CliTestBase.runAt(member.url(), "export", "/shop", file.toString());

      assertThat(result.status()).isOne();
      assertThat(result.err()).contains("any wording");
      assertThat(file).doesNotExist();
    }
  }
}
