package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.MockMember.MockResponse;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ClusterSettings;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A command exits with 0 only if it has done all that it was asked. */
class ExitStatusTest extends RecipeTestBase {
  private static final String JOIN =
      "SELECT a.name, b.name FROM znodes a JOIN znodes b ON a.parent = b.parent"
          + " WHERE a.parent = '/many'";

  /**
   * Each form of each command that takes a znode path, and whether it accepts a trailing slash.
   * Words in capitals stand for the arguments that a script may take from a variable.
   */
  private static final String PATH_COMMANDS =
      """
      rejects | get PATH
      rejects | get PATH --at ZXID
      accepts | ls PATH
      accepts | tree PATH
      rejects | stat PATH
      rejects | watch PATH --since ZXID --count 1
      rejects | history PATH
      rejects | diff PATH --from ZXID
      rejects | set PATH x
      rejects | create PATH/new
      rejects | delete PATH/a
      rejects | delete PATH --recursive
      rejects | delete PATH --recursive --in-batches
      rejects | restore PATH --at ZXID --yes
      rejects | restore PATH --at ZXID --changed-in LATEST --yes
      rejects | purge PATH --yes
      rejects | acl PATH
      rejects | acl PATH world:anyone:all
      rejects | acl PATH world:anyone:all --recursive
      rejects | policy PATH --who group:a
      rejects | policy PATH world:anyone:all
      rejects | policy PATH --add group:b:r
      rejects | policy PATH --revoke WHO
      rejects | policy PATH --recursive --revoke WHO
      rejects | policy PATH --remove
      rejects | rule PATH
      rejects | rule PATH --match GLOB --secret
      rejects | rule PATH --file RULES
      rejects | rule PATH --remove
      rejects | plan TREE PATH
      rejects | plan TREE PATH --delete
      rejects | apply TREE PATH --yes
      rejects | apply TREE PATH --delete --yes
      rejects | copy PATH PATH-copy
      rejects | move PATH PATH-moved
      rejects | export PATH OUTPUT
      rejects | import EXPORT PATH
      rejects | run PATH -- true
      rejects | pull PATH OUTPUT
      rejects | lock PATH
      rejects | lock PATH -- true
      rejects | lead PATH
      rejects | lead PATH -- true
      rejects | locks PATH
      rejects | queues PATH
      rejects | put PATH/mail x
      rejects | take PATH/mail
      rejects | done PATH/mail ITEM FENCE
      rejects | requeue PATH/mail PATH/retry
      """;

  /** The other commands that send requests. A closed cluster denies them to an anonymous client. */
  private static final List<String> CLUSTER_COMMANDS =
      List.of(
          "query SELECT(1)",
          "txn {\"then\":[{\"create\":\"/a\"}]}",
          "restore --all-keys --revision 1 --yes",
          "purge --prefix a --yes",
          "policy",
          "rule",
          "rule --all-keys --secret",
          "export --etcd OUTPUT",
          "register web --id a --port 80",
          "services",
          "services web",
          "drain web a",
          "enable web a",
          "cluster",
          "member remove 2",
          "top --once",
          "sessions",
          "sessions 0x1",
          "sessions 0x1 --close",
          "doctor",
          "backup OUTPUT",
          "migrate");

  /** The commands that neither read nor write the data of a running cluster. */
  private static final List<String> LOCAL_COMMANDS =
      List.of(
          "server",
          "init",
          "login",
          "logout",
          "recover",
          "etcd-config",
          "certificates",
          "encryption-key",
          "decrypt",
          "completion",
          "manual");

  private static final String OPERATOR = "--user=admin:secret";
  private static final Pattern VARIABLE = Pattern.compile("^[A-Z]{3,}");
  private static int subtreeCount;
  private static int deletedCount;

  @BeforeAll
  static void createZnodes() {
    // Each write of the CLI takes a key, and the cases share one member.
    send("PATCH", "/cluster/settings", "{'idempotencyKeys':100000}");
    String children =
        IntStream.range(0, 320)
            .mapToObj("{'create':'/many/%d','parents':true}"::formatted)
            .collect(Collectors.joining(","));
    send("POST", "/txn", "{'then':[" + children + "]}");
    String digest = "digest:ann:" + WebServer.digest("ann:pw") + ":all";
    set("/denied/a", "1");
    runOk("acl", "/denied/a", digest, "--allow-lockout");
    set("/masked/a", "1");
    runOk("acl", "/masked/a", digest, "world:anyone:r", "--allow-lockout");
    set("/protected/path", "/nonexistent");
    set("/services/odd/instance", "not JSON");
    ok(server.http().put("/znodes/expiring/a?parents=true&ttl=1h", "1"));
  }

  @BeforeEach
  void createFiles() throws IOException {
    Files.writeString(Files.createDirectory(dir.resolve("tree")).resolve("a"), "2");
    Files.writeString(dir.resolve("consul"), "[{\"key\":\"a\",\"flags\":42,\"value\":\"\"}]");
    Files.writeString(dir.resolve("previous"), "previous");
  }

  /** Each case compares the whole tree, which would otherwise grow. */
  @AfterEach
  void deleteSubtrees() {
    for (; deletedCount < subtreeCount; deletedCount++) {
      server
          .http()
          .as("admin:secret")
          .delete("/znodes/case-" + (deletedCount + 1) + "?recursive=true");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | txn {"if":[{"path":"/many","version":7}],"then":[]}           | a condition is false
          0 | txn {"if":[{"path":"/many","version":7}],"then":[],"else":[]} | ''
          0 | txn {"if":[{"path":"/many","version":0}],"then":[]}           | ''
          1 | query JOIN -o raw                                             | truncated
          1 | query JOIN -o csv                                             | truncated
          1 | query JOIN -o json                                            | truncated
          1 | query JOIN                                                    | truncated
          1 | rule /shpo --validate DIR/previous                            | no format or schema
          1 | rule /shpo --validate DIR/previous --require-rule             | no format or schema
          0 | rule /shpo --validate DIR/previous --no-require-rule          | ''
          1 | rule /denied --format json --dry-run                          | not all existing values
          1 | tree /denied                                                  | incomplete
          1 | tree /denied -o json                                          | incomplete
          1 | services odd                                                  | skipped 1
          1 | services odd -o json                                          | skipped 1
          1 | export /denied DIR/previous                                   | was not changed
          1 | export /masked DIR/previous                                   | omitted 1 ACLs
          1 | export /absent DIR/previous                                   | was not changed
          1 | export /denied -                                              | incomplete
          1 | import DIR/consul /shop                                       | Consul flags
          1 | apply DIR/tree /expiring --yes                                | stays a TTL znode
          1 | run /protected -- true                                        | --allow PATH
          1 | lock /team --                                                 | COMMAND is missing
          1 | lock /team --every 1h                                         | COMMAND is missing
          1 | lead /team --id a                                             | COMMAND is missing
          0 | lock /team -o json                                            | ''
          1 | policy --remove                                               | need PATH
          1 | policy /many world:anyone:all --remove                        | mutually exclusive
          1 | migrate --finish --abandon                                    | mutually exclusive
          1 | migrate --data-dir DIR/new                                    | requires DIR
          """)
  void statusSaysWhetherTheCommandDidItsJob(int status, String line, String error) {
    Result result =
        run(
            Stream.of(line.split(" "))
                .map(word -> word.replace("DIR", dir.toString()).replace("JOIN", JOIN))
                .toArray(String[]::new));

    assertThat(result.status()).as(result.err()).isEqualTo(status);
    assertThat(result.err()).contains(error);
    assertThat(dir.resolve("previous")).hasContent("previous");
    assertThat(dir.toFile().list()).containsOnly("tree", "consul", "previous");
  }

  @Test
  void everyCommandHasACase() {
    var root = Cli.commandLine(new UnsupportedOfflineCommands(), OutputStream.nullOutputStream());
    Set<String> covered =
        Stream.of(pathCommands(), CLUSTER_COMMANDS.stream(), LOCAL_COMMANDS.stream())
            .flatMap(lines -> lines)
            .map(line -> line.split(" ")[0])
            .collect(Collectors.toSet());

    assertThat(covered).containsExactlyInAnyOrderElementsOf(root.getSubcommands().keySet());
  }

  static Stream<String> pathCommands() {
    return PATH_COMMANDS.lines().map(row -> row.split(" \\| ")[1]);
  }

  @ParameterizedTest
  @MethodSource("pathCommands")
  void callerWithoutPermissionOnThePathGetsAnError(String line) throws IOException {
    Map<String, String> variables = createSubtree();
    String path = Objects.requireNonNull(variables.get("PATH"));
    assertThat(run("policy", path, "group:a:all", OPERATOR).status()).isZero();
    List<JsonNode> before = readState();

    Result result = run(expand(line, variables).toArray(String[]::new));

    assertThat(result.status()).as(result.toString()).isOne();
    assertThat(result.err()).contains("NOAUTH");
    assertThat(readState()).isEqualTo(before);
  }

  @Test
  void anonymousCallerOfAClosedClusterGetsAnError() {
    ClusterSettings settings = WebServer.SETTINGS.withAccess(ClusterSettings.Access.CLOSED);
    try (var closed = WebServer.start(settings, "--quorate.operators=x509:CN=admin")) {
      assertThat(CLUSTER_COMMANDS)
          .allSatisfy(
              line -> {
                List<String> words =
                    expand(line, Map.of("OUTPUT", dir.resolve("output").toString()));
                Result result =
                    runAt("http://127.0.0.1:" + closed.port, words.toArray(String[]::new));

                assertThat(result.status()).as(result.toString()).isOne();
                assertThat(result.err()).contains("NOAUTH");
              });
    }
  }

  @ParameterizedTest
  @MethodSource("pathCommands")
  @Requires(Prerequisite.UNIX_TOOLS)
  void unsetVariableNeverSelectsMore(String line) throws IOException {
    List<String> template = List.of(line.split(" "));
    List<String> words = expand(line, createSubtree());
    boolean acceptsSlash = PATH_COMMANDS.contains("accepts | " + line + "\n");
    List<JsonNode> before = readState();

    for (int i = 0; i < words.size(); i++) {
      if (VARIABLE.matcher(template.get(i)).find()) {
        Result empty = runAsOperator(replace(words, i, ""));
        runAsOperator(replace(words, i));

        assertThat(empty.status()).as("empty %s: %s", template.get(i), empty).isOne();
      }
      if (template.get(i).startsWith("PATH") && !acceptsSlash) {
        Result slash = runAsOperator(replace(words, i, words.get(i) + "/"));

        assertThat(slash.status()).isOne();
        assertThat(slash.err()).contains("ends with a slash");
      }
    }
    assertThat(readState()).isEqualTo(before);

    String validLine = acceptsSlash ? line.replaceAll("PATH\\S*", "$0/") : line;
    Result valid = runAsOperator(expand(validLine, createSubtree()));

    assertThat(valid.status()).as(valid.toString()).isZero();
  }

  /** Creates a subtree on which all {@link #PATH_COMMANDS} succeed, and returns their variables. */
  private Map<String, String> createSubtree() throws IOException {
    String path = "/case-" + ++subtreeCount;
    String zxid = set(path + "/a", "1");
    send("POST", "/queues" + path + "/mail", "1");
    send("POST", "/queues" + path + "/mail", "2");
    send("POST", "/queues" + path + "/retry", "3");
    RawResponse taken = ok(server.http().post("/queues" + path + "/mail?take=1&lease=1h", ""));
    String grants = "[{'who':'world:anyone','perms':['all']},{'who':'group:a','perms':['read']}]";
    send("PUT", "/policies?path=" + path, "{'grants':" + grants + "}");
    send("PUT", "/rules?path=" + path, "[{'keepVersions':2}]");
    return Map.ofEntries(
        Map.entry("PATH", path),
        Map.entry("ZXID", zxid),
        Map.entry("LATEST", set(path + "/a", "3")),
        Map.entry("ITEM", taken.header("Quorate-Item")),
        Map.entry("FENCE", taken.header("Quorate-Fence")),
        Map.entry("WHO", "group:a"),
        Map.entry("GLOB", "a"),
        Map.entry("TREE", dir.resolve("tree").toString()),
        Map.entry("OUTPUT", dir.resolve("output").toString()),
        Map.entry(
            "RULES", Files.writeString(dir.resolve("rules"), "[{\"secret\":true}]").toString()),
        Map.entry(
            "EXPORT", Files.writeString(dir.resolve("export"), "{\"path\":\"/b\"}").toString()));
  }

  private static List<String> expand(String line, Map<String, String> variables) {
    return Stream.of(line.split(" "))
        .map(
            word ->
                VARIABLE
                    .matcher(word)
                    .replaceFirst(
                        name ->
                            Matcher.quoteReplacement(
                                variables.getOrDefault(name.group(), name.group()))))
        .toList();
  }

  private static List<String> replace(List<String> words, int index, String... replacement) {
    var changed = new ArrayList<>(words);
    changed.remove(index);
    changed.addAll(index, List.of(replacement));
    return changed;
  }

  private static Result runAsOperator(List<String> words) {
    return run(replace(words, 0, words.getFirst(), OPERATOR).toArray(String[]::new));
  }

  /** Returns all znodes, policies and rules. A rejected write changes only the zxid. */
  private static List<JsonNode> readState() {
    return Stream.of("/znodes?view=tree&include=acl&reveal=true", "/policies", "/rules")
        .map(target -> (ObjectNode) ok(server.http().as("admin:secret").get(target)).json())
        .<JsonNode>map(document -> document.without("zxid"))
        .toList();
  }

  @Test
  void truncatedListOfASessionFails() throws IOException {
    String page = "{\"rows\":[[\"/a\"]],\"truncated\":true}";
    try (var member = new MockMember(request -> MockResponse.of(200, page))) {
      Result result = runAt(member.url(), "sessions", "0x1");

      assertThat(result.status()).isEqualTo(1);
      assertThat(result.out()).contains("/a");
      assertThat(result.err()).contains("truncated");
    }
  }

  @Test
  void doctorFailsIfItSkipsACheck() throws IOException {
    Result result = doctorOnMock("127.0.0.1:0", /* deniesSessions= */ true);

    assertThat(result.out()).contains("no problems found, but some checks were skipped");
    assertThat(result.status()).isEqualTo(1);
  }

  /** As through a tunnel or a load balancer. The host name is malformed, so it is not looked up. */
  @Test
  void doctorSucceedsFromOutsideTheMembersNetwork() throws IOException {
    Result result = doctorOnMock("[member]:2181", /* deniesSessions= */ false);

    assertThat(result.err()).contains("cannot reach the addresses of member 1");
    assertThat(result.status()).as(result.toString()).isZero();
  }

  private static Result doctorOnMock(String zooKeeperAddress, boolean deniesSessions)
      throws IOException {
    String cluster =
        """
        {"members":[{"id":1,"role":"leader","health":"ok","addresses":{"zookeeper":"%s"}}]}
        """
            .formatted(zooKeeperAddress);
    try (var member =
        new MockMember(
            request ->
                deniesSessions && request.startsWith("GET /diagnostics/doctor")
                    ? MockResponse.of(200, "{\"skipped\":[\"skipped the check of sessions\"]}")
                    : MockResponse.of(200, request.equals("GET /cluster") ? cluster : "{}"))) {
      return runAt(member.url(), "doctor");
    }
  }

  @Test
  @Requires(Prerequisite.LINUX)
  void exportToDevStdoutReachesTheOpenFile() throws Exception {
    try (var export = new CliProcess(dir, url(), "export", "/protected", "/dev/stdout");
        Stream<Path> logs = Files.list(dir).filter(file -> file.toString().endsWith(".log"));
        InputStream openFile = Files.newInputStream(logs.findFirst().orElseThrow())) {
      assertThat(export.awaitExit()).as(export.output()).isZero();
      assertThat(openFile).asString(StandardCharsets.UTF_8).contains("/nonexistent");
    }
  }

  @Test
  void planExplainsTheMarkingOfAnEmptyFolder() throws IOException {
    set("/shop/conf.d", "");
    Files.createDirectory(dir.resolve("tree/conf.d"));

    assertThat(run("plan", dir.resolve("tree").toString(), "/shop").out())
        .contains("~ /shop/conf.d (empty folder)");
  }

  @Test
  void unreadableZnodeIsNoEmptyValue() {
    assertThat(run("tree", "/denied", "-o", "json").out())
        .contains("{\"path\":\"/denied/a\",\"code\":\"NOAUTH\"}");
  }

  @Test
  void exportReplacesTheTargetOfASymbolicLink() throws IOException {
    Path link = Files.createSymbolicLink(dir.resolve("link"), Path.of("previous"));

    runOk("export", "/protected", link.toString());

    assertThat(link).isSymbolicLink();
    assertThat(dir.resolve("previous")).content().contains("/nonexistent");
  }
}
