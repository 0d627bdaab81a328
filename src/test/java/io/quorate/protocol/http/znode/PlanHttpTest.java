package io.quorate.protocol.http.znode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.config.AuditLevel;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.security.auth.Sha256;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.RateLimiter;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code POST /plan}. In its JSON, {@code $} stands for the root of the test. */
class PlanHttpTest {
  private static final String READ_ONLY = "[{'scheme':'world','perms':['read']}]";
  private static final String WRITE_ONLY = "[{'scheme':'world','perms':['write','create']}]";
  private static final List<AuditLog.Event> AUDITED = new CopyOnWriteArrayList<>();

  private static WebServer server;
  private static int rootCount;
  private String root = "";

  @BeforeAll
  static void start() {
    server = WebServer.start(new AuditLog(AuditLevel.REFUSED, AUDITED::add), RateLimiter.NONE);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void chooseRoot() {
    root = "/plan" + rootCount++;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 100})
  void importThatStopsAfterAnyTransactionContinues(int pageSize) {
    String records =
        """
        {'path':'$','data':'top','sequence':9,'acl':%1$s}, {'path':'$/a','acl':%1$s},
        {'path':'$/a/n-0000000004','data':'4'}, {'path':'$/a/n-0000000006','data':'6'},
        {'path':'$/a-b','sequence':3}, {'path':'$/b','acl':%1$s}, {'path':'$/b/c/d','data':'d'}
        """
            .formatted(READ_ONLY);
    int firstRunLength = 0;
    boolean wasInterrupted = true;
    while (wasInterrupted) {
      chooseRoot();
      List<ObjectNode> first = transactions("'mode':'import'", records, pageSize);
      first.subList(0, firstRunLength).forEach(PlanHttpTest::commit);
      wasInterrupted = firstRunLength++ < first.size();

      transactions("'mode':'import'", records, pageSize).forEach(PlanHttpTest::commit);

      assertThat(describe())
          .containsExactly(
              "=top next=9 perms=[1]",
              "/a= next=7 perms=[1]",
              "/a-b= next=3 perms=[31]",
              "/a/n-0000000004=4 next=0 perms=[31]",
              "/a/n-0000000006=6 next=0 perms=[31]",
              "/b= next=1 perms=[1]",
              "/b/c= next=1 perms=[1, 20]",
              "/b/c/d=d next=0 perms=[31]");
      assertThat(transactions("'mode':'import'", records, pageSize)).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"import,1", "import,2", "import,100", "restore,1", "restore,2", "restore,100"})
  void repeatedInterruptionsDoNotChangeTheResult(String mode, int pageSize) {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("seed " + seed);
    var random = new Random(seed);
    String options = "'mode':'" + mode + "'";
    String records =
        """
        {'path':'$','data':'top','sequence':9,'acl':%1$s}, {'path':'$/a','sequence':7,'acl':%1$s},
        {'path':'$/a/x','data':'1'}, {'path':'$/a/y','data':'2'}, {'path':'$/a/z','data':'3'},
        {'path':'$/b','sequence':2,'acl':%1$s}, {'path':'$/b/c','data':'4'},
        {'path':'$/b/d','data':'5'}
        """
            .formatted(READ_ONLY);
    List<ObjectNode> uninterrupted = transactions(options, records, pageSize);
    uninterrupted.forEach(PlanHttpTest::commit);
    List<String> expected = describe();

    for (int maxRunLength : List.of(1, 3)) {
      chooseRoot();
      List<ObjectNode> remaining = transactions(options, records, pageSize);
      for (int run = 0; !remaining.isEmpty(); run++) {
        assertThat(run).as("runs of seed %d", seed).isLessThan(2 * uninterrupted.size());
        remaining.stream().limit(1 + random.nextInt(maxRunLength)).forEach(PlanHttpTest::commit);
        remaining = transactions(options, records, pageSize);
      }

      assertThat(describe()).as("seed %d", seed).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 100})
  void restoreOfAQueueAclIncludesItsItemFolders(int pageSize) {
    createQueueWithChangedAcl();
    String item = describe().getLast().split("=", -1)[0];
    String records =
        "{'path':'$'}, {'path':'$/ready','mode':'container'}, {'path':'$%s','data':'item'}"
            .formatted(item);

    transactions("'mode':'restore','restoreAcls':true", records, pageSize)
        .forEach(PlanHttpTest::commit);

    assertThat(describe()).isNotEmpty().allMatch(line -> line.endsWith("perms=[31]"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void previewedRestoreOfAQueueAclFromHistorySucceeds(boolean inBatches) {
    long zxid = createQueueWithChangedAcl();
    String target = "/restore?allow-wider-access=true";
    String body =
        "{'path':'$','at':'" + Json.hex(zxid) + "','keepAcls':false,'inBatches':" + inBatches;
    RawResponse preview = ok(jsonClient().post(target, json(body + ",'dryRun':true}").toString()));

    ok(
        jsonClient()
            .with("If-Match", requireNonNull(preview.header("ETag")))
            .post(target, json(body + "}").toString()));

    assertThat(describe()).isNotEmpty().allMatch(line -> line.endsWith("perms=[31]"));
  }

  /** Returns the last zxid at which the queue had the open ACL. */
  private long createQueueWithChangedAcl() {
    create("");
    ok(server.http().post("/queues" + root, "item"));
    ok(server.http().put("/znodes" + root, "")); // the item folder is now the oldest znode
    long zxid = server.member.coordinator().state().zxid();
    commit(
        json(
            """
            {'then':[{'setAcl':'$','acl':[{'scheme':'world','perms':['all']},
              {'scheme':'ip','id':'127.0.0.1','perms':['read']}]}]}
            """));
    return zxid;
  }

  @ParameterizedTest
  @CsvSource({"apply,1", "apply,2", "apply,100", "restore,1", "restore,2", "restore,100"})
  void everyPageDeletesTheZnodesOfItsRange(String mode, int pageSize) {
    create("", "/0/x", "/a/0", "/a/k", "/a/z/y", "/a-b", "/b/c/d", "/b/c/e", "/z");
    String options = mode.equals("apply") ? "'mode':'apply','delete':true" : "'mode':'restore'";
    String records =
        "{'path':'$'}, {'path':'$/a'}, {'path':'$/a/k','data':'new'}, {'path':'$/b/c/d'},"
            + " {'path':'$/c','data':'new'}";

    transactions(options, records, pageSize).forEach(PlanHttpTest::commit);

    assertThat(describe())
        .extracting(line -> line.split(" ", -1)[0])
        .containsExactly("=", "/a=", "/a/k=new", "/b=", "/b/c=", "/b/c/d=", "/c=new");
  }

  @Test
  void restoreNamesTheQueuesThatItLeavesAlone() {
    ok(server.http().post("/queues" + root + "/live", "item"));
    String records =
        """
        {'path':'$'}, {'path':'$/gone'}, {'path':'$/gone/ready'},
        {'path':'$/gone/ready/5-0000000000000001','data':'done'}, {'path':'$/gone/value','data':'1'}
        """;

    JsonNode plan = ok(plan("'mode':'restore'", records)).json();

    assertThat(plan.path("steps").findValuesAsString("path")).isSubsetOf(root);
    assertThat(plan.path("skipped"))
        .isEqualTo(
            json(
                "[{'path':'$/gone','reason':'deleted-queue'},{'path':'$/live','reason':'in-use'}]"));
  }

  @Test
  void restoreCreatesOnlyTheMissingAncestors() {
    create("");
    String records =
        "{'path':'$','data':'old'}, {'path':'$/a','acl':%s}, {'path':'$/a/b','data':'1'}"
            .formatted(READ_ONLY);

    transactions("'mode':'restore','path':'$/a/b'", records, 100).forEach(PlanHttpTest::commit);

    assertThat(describe())
        .containsExactly("= next=1 perms=[31]", "/a= next=1 perms=[1]", "/a/b=1 next=0 perms=[31]");
  }

  @Test
  void restoreCreatesNoImplicitParent() {
    RawResponse response = ok(plan("'mode':'restore'", "{'path':'$'}, {'path':'$/a/b'}"));

    assertThat(response.text()).contains(root + "/a/b").doesNotContain("parents");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 100})
  void restoredAclThatAllowsCreatingPrecedesTheChildren(int pageSize) {
    commit(json("{'then':[{'create':'$','acl':[{'scheme':'world','perms':['read','admin']}]}]}"));
    String records = "{'path':'$'}, {'path':'$/a'}, {'path':'$/b'}";

    transactions("'mode':'restore','restoreAcls':true", records, pageSize)
        .forEach(PlanHttpTest::commit);

    assertThat(describe()).hasSize(3).allMatch(line -> line.endsWith("perms=[31]"));
  }

  @Test
  void restoreOfAnAclFailsIfThatHasChangedSinceThePlan() {
    create("");
    List<ObjectNode> planned =
        transactions(
            "'mode':'restore','restoreAcls':true", "{'path':'$','acl':" + READ_ONLY + "}", 1);
    commit(
        json("{'then':[{'setAcl':'$','acl':[{'scheme':'ip','id':'127.0.0.1','perms':['all']}]}]}"));

    RawResponse outdated =
        jsonClient().post("/txn?allow-wider-access=true", planned.getFirst().toString());

    assertThat(outdated.code()).isEqualTo("BADVERSION");
    assertThat(describe()).containsExactly("= next=0 perms=[31]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void responseDoesNotDependOnAnUnlistedZnode(boolean isClosed) {
    try (WebServer member = WebServer.start()) {
      RawHttpClient admin =
          member.http().as("admin:secret").with("Content-Type", "application/json");
      ok(
          admin.post(
              "/txn",
              json("{'then':[{'create':'$/private/value','data':'1','parents':true}]}")
                  .toString()));
      ok(admin.post("/counters" + root + "/private/counter", "{\"add\":1}"));
      ok(admin.post("/queues" + root + "/private/queue", "1"));
      ok(
          admin.put(
              "/policies?path=" + root,
              json("{'grants':[{'who':'world:anyone','perms':['read']}]}").toString()));
      ok(
          admin.put(
              "/policies?path=" + root + "/private",
              json("{'grants':[{'who':'group:a','perms':['all']}]}").toString()));
      ok(
          admin.send(
              "PATCH", "/cluster/settings", ("{\"closed\":" + isClosed + "}").getBytes(UTF_8)));
      RawHttpClient reader = member.http().with("Content-Type", "application/json");

      for (String mode : List.of("import", "apply", "restore")) {
        var responses = new HashSet<String>();
        for (String name : List.of("missing", "value", "counter", "queue")) {
          String path = root + "/private/" + name;
          String fields = "'mode':'%s','records':[{'path':'%s','data':'1'}]".formatted(mode, path);
          responses.add(
              reader.post("/plan", request(fields).toString()).text().replace(path, "PATH"));
        }

        assertThat(responses)
            .as(mode)
            .singleElement()
            .asString()
            .contains(isClosed || mode.equals("restore") ? "NOAUTH" : "create");
      }
    }
  }

  @Test
  void everyComparisonWithASecretIsAudited() {
    ok(server.http().put("/znodes" + root, "hunter2"));
    ok(jsonClient().put("/rules?path=" + root, "{\"secret\":true}"));
    // A write is audited concurrently with its response.
    await()
        .until(
            () ->
                AUDITED.stream()
                    .anyMatch(
                        event ->
                            (event.operation() + " " + event.path()).equals("SetRules " + root)));
    String hashed = "'size':7,'sha256':'" + Sha256.hex("hunter2".getBytes(UTF_8)) + "'";

    for (String mode : List.of("import", "apply", "restore")) {
      for (String guess : List.of("'data':'hunter2'", hashed, "'data':'hunter3'")) {
        AUDITED.clear();

        RawResponse response =
            ok(plan("'mode':'" + mode + "','oldValues':1", "{'path':'$'," + guess + "}"));

        assertThat(response.text()).doesNotContain("hunter");
        assertThat(response.json().path("steps")).hasSize(guess.contains("hunter3") ? 1 : 0);
        assertThat(AUDITED)
            .extracting(event -> event.operation() + " " + event.path())
            .containsExactly("Compare " + root);
      }
    }
  }

  @Test
  void unreadableZnodeIsNeitherComparedNorListed() {
    create("");
    commit(json("{'then':[{'create':'$/box','data':'1','acl':" + WRITE_ONLY + "}]}"));
    commit(json("{'then':[{'create':'$/box/taken','acl':" + WRITE_ONLY + "}]}"));

    for (String guess : List.of("1", "2")) {
      RawResponse denied = plan("'mode':'import'", "{'path':'$/box','data':'" + guess + "'}");
      assertThat(denied.code()).isEqualTo("NOAUTH");
    }
    assertThat(plan("'mode':'apply','delete':true", "{'path':'$'}").text())
        .contains("NOAUTH")
        .doesNotContain("taken");
    assertThat(
            ok(plan("'mode':'import'", "{'path':'$/box/free'}, {'path':'$/box/taken'}"))
                .json()
                .findValuesAsString("change"))
        .containsExactly("create", "create");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'mode':'merge'                  | {'path':'$'}                            | must be import, apply or restore
          'mode':'import','delete':true   | {'path':'$'}                            | does not apply
          'mode':'restore'                | {'path':'$','skip':true}                | does not apply
          'mode':'apply'                  | {'path':'$/a-b'}, {'path':'$/a/b'}      | depth-first order
          'mode':'apply'                  | {'path':'$/a'}, {'path':'$/a'}          | depth-first order
          'mode':'apply','next':'$/a'     | {'path':'$/a'}                          | between
          'mode':'apply','from':'$/a'     | {'path':'$/b'}                          | must be the path of a record
          'mode':'apply'                  | {'path':'/other'}                       | is not at or below
          'mode':'import'                 | {'path':'$','value':'1'}                | unknown field
          'mode':'import'                 | {'path':'$','size':1}                   | 64 lowercase hex digits
          'mode':'import'                 | {'path':'$','data':'','dataBase64':''}  | mutually exclusive
          'mode':'import'                 | {'path':'$','mode':'ephemeral'}         | persistent or container
          """)
  void invalidRequestIsRejected(String options, String records, String detail) {
    RawResponse response = plan(options, records);

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.text()).contains(detail);
  }

  /** Plans in pages, and returns the smallest transactions that the steps permit. */
  private List<ObjectNode> transactions(String options, String recordList, int pageSize) {
    List<JsonNode> records = json("[" + recordList + "]").valueStream().toList();
    var steps = new ArrayList<JsonNode>();
    for (int start = 0; start < records.size(); start += pageSize) {
      int end = Math.min(records.size(), start + pageSize);
      ZPath from = pathOf(records.get(start));
      ObjectNode request = request(options);
      ArrayNode page = request.putArray("records");
      records.subList(0, start).stream()
          .filter(record -> from.isWithin(pathOf(record)))
          .forEach(page::add);
      page.addAll(records.subList(start, end));
      request.put("from", start == 0 ? null : from.toString());
      request.put("next", end == records.size() ? null : pathOf(records.get(end)).toString());
      ok(jsonClient().post("/plan", request.toString())).json().path("steps").forEach(steps::add);
    }
    steps.sort(Comparator.comparingInt(step -> step.path("phase").asInt()));
    var transactions = new ArrayList<ObjectNode>();
    boolean isJoined = false;
    for (JsonNode step : steps) {
      if (!isJoined) {
        transactions.add((ObjectNode) json("{'if':[],'then':[]}"));
      }
      addStep(transactions.getLast(), step, records);
      isJoined = step.has("joinsNext");
    }
    return transactions;
  }

  private static void addStep(ObjectNode transaction, JsonNode step, List<JsonNode> records) {
    var operation = (ObjectNode) step.path("operation");
    if (step.has("needsValue")) {
      records.stream()
          .filter(record -> pathOf(record).equals(pathOf(step)))
          .forEach(record -> operation.set("data", record.path("data")));
    }
    transaction.withArray("then").add(operation);
    if (step.has("etag")) {
      transaction.withArray("if").add(((ObjectNode) step.deepCopy()).retain("path", "etag"));
    }
  }

  private static ZPath pathOf(JsonNode json) {
    return ZPath.of(json.path("path").asString());
  }

  private ObjectNode request(String options) {
    return ((ObjectNode) json("{'path':'$'}")).setAll((ObjectNode) json("{" + options + "}"));
  }

  private RawResponse plan(String options, String records) {
    return jsonClient().post("/plan", request(options + ",'records':[" + records + "]").toString());
  }

  private static void commit(JsonNode transaction) {
    RawResponse response =
        jsonClient()
            .post("/txn?allow-wider-access=false&allow-lockout=true", transaction.toString());
    assertThat(ok(response).json().path("succeeded").asBoolean()).isTrue();
  }

  private void create(String... relativePaths) {
    for (String path : relativePaths) {
      ok(server.http().put("/znodes" + root + path + "?parents=true", ""));
    }
  }

  private List<String> describe() {
    var tree = server.member.coordinator().state().tree();
    var znodes = new TreeMap<>(Map.of(ZPath.of(root), requireNonNull(tree.find(ZPath.of(root)))));
    tree.forEachBelow(ZPath.of(root), (path, node) -> znodes.put(path, node));
    return znodes.entrySet().stream()
        .map(
            entry ->
                entry.getKey().toString().substring(root.length()) + describe(entry.getValue()))
        .toList();
  }

  private static String describe(Znode node) {
    return "=%s next=%d perms=%s"
        .formatted(
            node.data().flatMap(Json::text).orElse(""),
            node.childCreations(),
            node.acl().entries().stream().map(entry -> entry.perms()).toList());
  }

  private JsonNode json(String text) {
    return Json.parse(text.replace('\'', '"').replace("$", root).getBytes(UTF_8));
  }

  private static RawHttpClient jsonClient() {
    return server.http().with("Content-Type", "application/json");
  }

  private static RawResponse ok(RawResponse response) {
    assertThat(response.status()).as(response.text()).isLessThan(300);
    return response;
  }
}
