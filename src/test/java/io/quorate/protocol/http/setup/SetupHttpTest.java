package io.quorate.protocol.http.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.ClusterSettings;
import io.quorate.state.FormatLevel;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.TestServer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code POST /setup} and {@code GET /setup}. Each test has its own subtree. */
class SetupHttpTest {
  private static final WebServer SERVER = WebServer.start(ClusterSettings.DEFAULT);
  private static final String OPERATOR = "admin:secret";
  private static final String CI = "ci:pw";
  private static final String TEAM = "team:pw";
  private static final String APPLY = "";
  private static final String PLAN = "dryRun=true";
  private static final String DELETE = "delete=true";

  private final RawHttpClient operator = as(OPERATOR);

  @AfterAll
  static void stop() {
    SERVER.close();
  }

  private static RawHttpClient as(String user) {
    return SERVER.http().as(user);
  }

  /** Converts YAML, in which CI and TEAM stand for the identities of those users. */
  private static String json(String yaml) {
    String resolved =
        yaml.replace("CI", "digest:ci:" + WebServer.digest(CI))
            .replace("TEAM:", "digest:team:" + WebServer.digest(TEAM) + ":");
    return Json.MAPPER.writeValueAsString(new Yaml().load(resolved));
  }

  private static RawResponse post(String user, String parameters, String yaml) {
    return as(user).post("/setup?" + parameters, json(yaml));
  }

  private static JsonNode accepted(String user, String parameters, String yaml) {
    RawResponse response = post(user, parameters, yaml);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.json();
  }

  private static JsonNode apply(String yaml) {
    return accepted(OPERATOR, APPLY, yaml);
  }

  private static State state() {
    return SERVER.member.coordinator().state();
  }

  private static Acl acl(String path) {
    return Objects.requireNonNull(state().find(ZPath.of(path)), path).acl();
  }

  private static List<String> texts(JsonNode array, String field) {
    return array.valueStream().map(element -> element.path(field).asString()).toList();
  }

  private static String warnings(JsonNode result) {
    return String.join("\n", texts(result.path("warnings"), "detail"));
  }

  private void restrict(String path, String group) {
    String acl = "[{\"scheme\":\"group\",\"id\":\"" + group + "\",\"perms\":[\"all\"]}]";
    assertThat(operator.put("/acl?recursive=false&path=" + path, acl).status()).isLessThan(300);
  }

  @Test
  void setupIsAppliedInOneZxidAsPlannedAndItsExportPlansNoChange() {
    String yaml =
        """
        /teams: {grants: {CI: all}}
        /teams/shop:
          grants: {"X509:CN=shop,O=Acme": [create, READ]}
          rules: [{team: shop, maxBytes: 100MB, maxCount: "10_000"}]
        /teams/shop/config:
          rules: {keepVersions: 20, match: '**', schema: {type: object, maxProperties: 5}}
        /teams/shop/orders: {queue: {maxAttempts: 5, dead: /teams/shop/failed}}
        /teams/shop/vault: {inherit: false, grants: {CI: [create, write, admin]}}
        """;
    long before = state().zxid();

    JsonNode plan = accepted(CI, PLAN, yaml);
    long planned = state().zxid();
    JsonNode applied = accepted(CI, APPLY, yaml);
    RawResponse export = as(CI).get("/setup?path=/teams");

    assertThat(List.of(planned, state().zxid())).containsExactly(before, before + 1);
    assertThat(applied.path("changes")).hasSize(6).isEqualTo(plan.path("changes"));
    assertThat(applied.path("missingPaths")).hasSize(6).isEqualTo(plan.path("missingPaths"));
    assertThat(plan.toString())
        .contains("grants x509:CN=shop,O=Acme read, create", "world:anyone loses read")
        .doesNotContain(WebServer.digest(CI));
    assertThat(operator.get("/queues/teams/shop/orders").text()).contains("/teams/shop/failed");
    assertThat(export.header("Quorate-Warning")).contains("may not read /teams/shop/vault");
    String reordered =
        yaml.replace("type: object, maxProperties: 5", "maxProperties: 5.0, type: object");
    for (String body : List.of(export.text(), json(reordered))) {
      JsonNode again = as(CI).post("/setup?delete=true", body).json();
      assertThat(again.path("changes").toString()).as(again.toString()).isEqualTo("[]");
    }
    assertThat(state().zxid()).isEqualTo(before + 1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          x-common: {}                                  | /x-common                | begins with a slash
          /a/: {}                                       | /~1a~1                   | ends with a slash
          /apps/*/secrets: {rules: {secret: true}}      | /~1apps~1*~1secrets      | no pattern
          /apps/+/secrets: {}                           | /~1apps~1+~1secrets      | no pattern
          /apps/${X}: {}                                | /~1apps~1${X}            | no pattern
          /t/$TEAM/v: {}                                | /~1t~1$TEAM~1v           | no pattern
          /t/$team: {}                                  | /~1t~1$team              | no pattern
          /t/$(TEAM): {}                                | /~1t~1$(TEAM)            | no pattern
          /t/%TEAM%: {}                                 | /~1t~1%TEAM%             | no pattern
          /t/<team>: {}                                 | /~1t~1<team>             | no pattern
          /a: {grants: {"x509:CN=$NAME": all}}          | /~1a/grants              | no pattern
          /a: {grants: {"x509:CN=": all}}               | /~1a/grants              | empty name
          /a: {grants: {"jwt:*@corp.com": []}}          | /~1a/grants              | no pattern
          /a: {"digest:u:hunter2": all}                 | /~1a                     | unknown field
          "digest:u:hunter2": all                       | ``                       | begins with a slash
          /a: {capabilities: [read]}                    | /~1a/capabilities        | unknown field
          /a: {inherit: false}                          | /~1a                     | needs grants
          /a: {grants: null}                            | /~1a/grants              | or {} for none
          /a: {grants: {"user:hunter2": all}}           | /~1a/grants              | invalid identity
          /a: {grants: {"digest:u:hunter2": all}}       | /~1a/grants              | USER:HASH
          /a: {grants: {"group:*": all}}                | /~1a/grants              | no pattern
          /a: {grants: {"group:{{ x }}": all}}          | /~1a/grants              | no pattern
          /a: {grants: {"auth:": all}}                  | /~1a/grants              | name the identity
          /a: {grants: {"group:a": deny}}               | /~1a/grants              | withholds
          /a: {grants: {"group:a": [], "GROUP:a": []}}  | /~1a/grants              | another spelling
          /a: {rules: [{}, {keepVersion: 1}]}           | /~1a/rules/1/keepVersion | unknown field
          /a: {rules: [{maxCount: "020"}]}              | /~1a/rules/0/maxCount    | whole number
          /a: {rules: [{maxBytes: much}]}               | /~1a/rules/0             | a size
          /a: {rules: [{match: {a, b}}]}                | /~1a/rules/0/match       | in quotes
          /a: {rules: [{match: +/key}]}                 | /~1a/rules/0/match       | literal
          /a: {rules: [{match: /a/key}]}                | /~1a/rules/0             | relative
          /a: {rules: [{team: a}, {team: b}]}           | /~1a/rules               | one team
          /a: {rules: [{schemaFile: a.json}]}           | /~1a/rules/0/schemaFile  | reads no file
          /a: {rules: [{schema: {requierd: [a]}}]}      | /~1a/rules/0/schema      | requierd
          /a: {queue: {maxAttempts: 1}}                 | /~1a/queue               | set together
          /a: {queue: {maxAttempts: 1, dead: /a/d}}     | /~1a/queue               | above or below
          /a: {queue: {maxAttempts: 1, dead: "/d*"}}    | /~1a/queue/dead          | no pattern
          """)
  void errorPointsAtItsField(String yaml, String pointer, String message) {
    RawResponse response = post(OPERATOR, APPLY, yaml);

    assertThat(response.status()).as(response.text()).isEqualTo(400);
    assertThat(response.json().path("pointer").asString()).isEqualTo(pointer);
    assertThat(response.json().path("detail").asString()).contains(message);
    assertThat(response.text()).doesNotContain("hunter2");
  }

  @Test
  void pathWithAnAsteriskIsAcceptedOnlyIfAValueExistsThere() {
    operator.put("/znodes/certs/*.example.com/key?parents=true", "");
    operator.put("/queues/certs/*.example.com/jobs", "{\"maxItems\":100}");
    String yaml = "/certs/*.example.com: {rules: {secret: true}}";
    assertThat(post(OPERATOR, PLAN, yaml).status()).isEqualTo(400);

    operator.put("/znodes/certs/*.example.com/key", "x");

    assertThat(apply(yaml).path("changes")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "*.key\n",
        "*.key ",
        " *.key",
        "*.key, *.pem",
        "{a, b}",
        "./x",
        "a/../x",
        "a//x",
        "secrets/"
      })
  void matchThatCannotBeMeantIsRejected(String match) {
    String yaml =
        "/typo: {rules: {secret: true, match: %s}}"
            .formatted(Json.MAPPER.writeValueAsString(match));

    assertThat(post(OPERATOR, PLAN, yaml).text()).contains("BADARGUMENTS", "/~1typo/rules/match");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Doe,\\ J*|Doe, Jane",
        "a\\ *\\ *|a b c",
        "'\\ a\\ '|' a '",
        "**/.env|a/.env",
        "a b,c|a b,c",
        "{a/,}...|..."
      })
  void unusualMatchIsAccepted(String match, String name) {
    JsonNode result = apply("/meant: {rules: {secret: true, match: '%s'}}".formatted(match));

    assertThat(warnings(result)).doesNotContain("match");
    assertThat(state().rules().isSecret(ZPath.of("/meant/" + name))).isTrue();
  }

  @Test
  void storedWildcardPathIsRejectedButCanBeRemoved() {
    operator.put("/rules?path=/star/*/secrets", "{\"secret\":true}");

    RawResponse kept = post(OPERATOR, PLAN, "/star/*/secrets: {rules: {secret: true}}");
    JsonNode removal = accepted(OPERATOR, DELETE, "/star/*/secrets:");

    assertThat(kept.text()).contains("BADARGUMENTS", "no pattern");
    assertThat(texts(removal.path("changes"), "action")).containsExactly("remove");
    assertThat(warnings(removal)).contains("no pattern");
    assertThat(state().find(ZPath.of("/star/*"))).isNull();
    assertThat(accepted(OPERATOR, DELETE, "/star/*/secrets:").path("changes")).isEmpty();
  }

  @Test
  void otherStoredPlaceholdersGetAWarning() {
    operator.put("/rules?path=/plus/%2B", "{\"match\":\"+/key\",\"secret\":true}");
    operator.put(
        "/policies?path=/plus", "{\"grants\":[{\"who\":\"group:x*\",\"perms\":[\"read\"]}]}");

    JsonNode plan =
        accepted(
            OPERATOR,
            PLAN,
            "/plus: {grants: {group:x*: read}}\n/plus/+: {rules: {match: +/key, secret: true}}");

    assertThat(plan.path("changes")).isEmpty();
    assertThat(texts(plan.path("warnings"), "pointer"))
        .contains("/~1plus/grants", "/~1plus~1+", "/~1plus~1+/rules/match");
  }

  private static String queueSetup(String root, String rootSections, String queueSections) {
    return "%1$s: {%2$s}\n%1$s/q: {queue: {maxAttempts: 1, dead: %1$s/dead}, %3$s}\n"
        .formatted(root, rootSections, queueSections);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /format | rules: {format: json}                 | ''                      | ''         | format or schema
          /items  | rules: {format: json, match: 'q/*/*'} | ''                      | ''         | format or schema
          /hidden | ''                                    | rules: {secret: true}   | ''         | are secret
          /sup    | ''                                    | grants: {group:sup: []} | ''         | admits clients
          /below  | ''                                    | ''                      | grants: {} | admits clients
          """)
  void fileThatBreaksItsUnchangedQueueIsRejectedEvenIfItRevokes(
      String root, String rootRules, String queueSections, String belowDead, String error) {
    String grants = "grants: {CI: all, group:sup: read, group:old: [%s]}, ";
    apply(queueSetup(root, grants.formatted("read"), ""));
    long before = state().zxid();

    for (String old : List.of("read", "")) {
      String yaml =
          queueSetup(root, grants.formatted(old) + rootRules, queueSections)
              + "%s/dead/x: {%s}".formatted(root, belowDead);

      assertThat(post(CI, APPLY, yaml).text()).contains(error, "not-applied", "~1q\"");
    }
    assertThat(state().zxid()).isEqualTo(before);
  }

  @Test
  void storedMismatchOfAQueueIsAWarningAndHoldsUpNoRevocation() {
    apply(queueSetup("/stuck", "grants: {CI: all, group:old: read}", ""));
    operator.put("/rules?path=/stuck/q", "{\"secret\":true}");
    Object queue = state().find(ZPath.of("/stuck/q"));

    JsonNode result =
        accepted(CI, APPLY, queueSetup("/stuck", "grants: {CI: all}", "rules: {secret: true}"));

    assertThat(warnings(result)).contains("the items of /stuck/q are secret");
    assertThat(result.path("omitted")).isEmpty();
    assertThat(grants("/stuck")).doesNotContain("old");
    assertThat(state().find(ZPath.of("/stuck/q"))).isEqualTo(queue);
  }

  @Test
  void queueWithDefaultSettingsIsCheckedAgainstTheRules() {
    String yaml = "/plain: {rules: {format: json}}\n/plain/q: {queue: {}}";

    assertThat(post(OPERATOR, APPLY, yaml).code()).isEqualTo("INVALIDVALUE");
  }

  @Test
  void unchangedQueueNeedsNoWritePermission() {
    apply(queueSetup("/ro", "grants: {CI: [read, admin]}", ""));

    JsonNode result =
        accepted(CI, APPLY, queueSetup("/ro", "grants: {CI: [read, admin], TEAM: read}", ""));

    assertThat(texts(result.path("changes"), "section")).containsExactly("policy");
  }

  @Test
  void missingLinkOfADeadLetterQueueIsOnlyAWarning() {
    String yaml = queueSetup("/link", "", "") + "/link/dead:";
    assertThat(warnings(apply(yaml))).doesNotContain("not linked");
    assertThat(warnings(apply(yaml))).doesNotContain("not linked");
    operator.delete("/znodes/link/dead?recursive=true");
    operator.put("/znodes/link/dead", "value");

    JsonNode plan = accepted(OPERATOR, PLAN, yaml);

    assertThat(plan.path("changes")).isEmpty();
    assertThat(warnings(plan)).contains("/link/dead is not linked to /link/q");
  }

  @Test
  void planWarnsOfAnAclThatOverridesAGrant() {
    apply("/acl/x:");
    restrict("/acl/x", "a");

    JsonNode plan = accepted(OPERATOR, PLAN, "/acl: {grants: {group:dash: read}}\n/acl/x:");

    assertThat(warnings(plan))
        .contains("the ACL of /acl/x overrides a grant: group:dash is denied read");
  }

  @Test
  void setupThatExceedsTheWorkBudgetBlamesNoEntry() {
    ObjectNode body = Json.MAPPER.createObjectNode();
    String parent = "/budget" + "/p".repeat(90) + "/";
    IntStream.range(0, 8_000)
        .forEach(i -> body.putObject(parent + i).putObject("queue").put("maxItems", 5));

    RawResponse response = operator.post("/setup?" + PLAN, body.toString());

    assertThat(response.text()).contains("TOOLARGE", "in steps").doesNotContain("pointer");
  }

  @Test
  void namesThatOnlyResembleVariablesAreAccepted() {
    String yaml = "/names/Outer$Inner/a%2Fb%C3%A9/[::1]: {grants: {x509:CN=*.example.com: read}}";

    assertThat(accepted(OPERATOR, PLAN, yaml).path("changes")).hasSize(1);
  }

  @Test
  void rejectedSetupWritesNothing() {
    apply("/bad: {grants: {CI: all}}\n/bad/sealed: {grants: {CI: admin}}");
    operator.put("/znodes/bad/value", "x");
    String valid =
        "/bad: {grants: {CI: all}}\n/bad/a: {grants: {group:a: read}, rules: {secret: true, maxCount: 9}}\n";
    State before = state();

    for (String[] entry :
        new String[][] {
          {"/bad/b: {inherit: false, grants: {CI: read}}", "LOCKOUT"},
          {"/bad/value: {queue: {maxItems: 5}}", "has other data"},
          {"/bad/a/q: {queue: {maxAttempts: 1, dead: /bad/dead}}", "are secret"},
          {"/bad/b: {rules: {format: json}, queue: {maxItems: 5}}", "validates the value"},
          {"/bad/q: {queue: {maxAttempts: 1, dead: /bad/a/d}}", "admits clients"},
          {
            "/bad/b: {rules: {maxCount: 2}}\n/bad/b/q: {queue: {maxAttempts: 1, dead: /bad/b/d}}",
            "maxCount 2"
          },
          {"/bad/sealed: {grants: {CI: admin}}\n/bad/sealed/c:", "create children of /bad/sealed"}
        }) {
      for (String parameters : List.of(PLAN, APPLY)) {
        RawResponse response = post(CI, parameters, valid + entry[0]);
        assertThat(response.text()).contains(entry[1], "not-applied", "\"pointer\":\"/~1bad~1");
      }
    }
    assertThat(state().zxid()).isEqualTo(before.zxid());
  }

  @Test
  void applyIsConditionalOnTheCoveredPoliciesAndRulesButNotOnData() {
    String yaml = "/etag: {grants: {group:a: %s}}";
    apply(yaml.formatted("read"));
    RawHttpClient stale =
        as(OPERATOR).with("If-Match", post(OPERATOR, PLAN, yaml.formatted("all")).header("ETag"));
    operator.put("/rules?path=/etag/x", "{\"secret\":true}");
    RawHttpClient fresh =
        as(OPERATOR).with("If-Match", post(OPERATOR, PLAN, yaml.formatted("all")).header("ETag"));
    operator.put("/znodes/etag/value", "x");
    operator.put("/rules?path=/elsewhere", "{\"secret\":true}");
    String body = json(yaml.formatted("all"));

    assertThat(stale.post("/setup", body).status()).isEqualTo(412);
    assertThat(fresh.post("/setup", body).text()).contains("\"applied\":true");
    assertThat(fresh.post("/setup", body).text()).as("a retry").contains("\"applied\":false");
  }

  @Test
  void dataOfATenantDoesNotHoldUpARevocation() {
    String base =
        "/veto: {grants: {CI: all}}\n/veto/full: {rules: {maxCount: 1}}\n/veto/team: {grants: {group:fired: [%s]}}\n";
    apply(base.formatted("") + "/veto/private:\n/veto/kept: {rules: {keepVersions: 5}}");
    operator.put("/znodes/veto/value", "x");
    List.of("1", "2", "3").forEach(value -> operator.put("/znodes/veto/kept/v", value));
    operator.put("/queues/veto/own", "{\"maxAttempts\":1,\"dead\":\"/veto/dead\"}");
    restrict("/veto/private", "a");
    restrict("/veto/team", "a");
    int round = 0;

    for (String[] entry :
        new String[][] {
          {"/veto/full/q: {queue: {maxItems: 5}}", "maxCount 1"},
          {"/veto/value: {queue: {maxItems: 5}}", "has other data"},
          {"/veto/q: {queue: {maxAttempts: 1, dead: /veto/dead}}", "cannot share"},
          {"/veto/private: {queue: {maxItems: 5}}", "read the settings"},
          {"/veto/private: {rules: {keepVersions: 2}}", "administer /veto/private"},
          {"/veto/private/x:", "create children"},
          {"/veto/kept: {rules: {keepVersions: 1}}", "dropping 2 kept versions"}
        }) {
      apply(base.formatted("read"));
      String other =
          "/veto/ok: {rules: {maxCount: %d}, queue: {maxItems: %<d}}\n".formatted(++round);

      JsonNode result = accepted(CI, APPLY, base.formatted("") + other + entry[0]);

      assertThat(state().policies().toString()).doesNotContain("fired");
      assertThat(texts(result.path("omitted"), "detail"))
          .singleElement()
          .asString()
          .contains(entry[1]);
      assertThat(texts(result.path("changes"), "section"))
          .containsExactly("rules", "queue", "policy");
    }
  }

  @Test
  void planReadsNothingWithThePermissionsThatItOnlyProposes() {
    apply("/peek: {grants: {CI: [create, write, admin]}}\n/peek/q: {queue: {maxItems: 4711}}");
    operator.put("/znodes/peek/pw", "\"hunter2\"");
    String yaml =
        "/peek: {grants: {CI: all}, rules: {match: pw, schema: {pattern: ^%s}}}\n/peek/q: {queue: {maxItems: %d}}";

    JsonNode right = accepted(CI, PLAN, yaml.formatted("h", 4711));
    JsonNode wrong = accepted(CI, PLAN, yaml.formatted("x", 1234));

    assertThat(wrong.toString().replace("^x", "^h").replace("1234", "4711"))
        .isEqualTo(right.toString());
  }

  @Test
  void ruleThatCannotMoveStaysWithItsVersions() {
    apply("/move: {grants: {CI: all, group:old: read}, rules: {keepVersions: 9}}\n/move/cfg:");
    List.of("1", "2", "3").forEach(value -> operator.put("/znodes/move/cfg/x", value));
    restrict("/move/cfg", "a");

    JsonNode result =
        accepted(CI, DELETE, "/move: {grants: {CI: all}}\n/move/cfg: {rules: {keepVersions: 9}}");

    assertThat(texts(result.path("omitted"), "path")).containsExactly("/move/cfg", "/move");
    assertThat(result.path("droppedVersions").asInt()).isZero();
    assertThat(state().rules().keepVersions(ZPath.of("/move/cfg/x"))).isEqualTo(9);
    assertThat(grants("/move")).doesNotContain("old");
  }

  @Test
  void schemaThatCannotMoveStaysBesideAFormat() {
    String schema = "format: json, schema: {required: [a]}";
    apply(
        "/schema: {grants: {CI: all, group:old: read}, rules: [{format: json}, {match: cfg/*, %s}]}\n/schema/cfg:"
            .formatted(schema));
    restrict("/schema/cfg", "a");

    accepted(
        CI,
        APPLY,
        "/schema: {grants: {CI: all}, rules: {format: json}}\n/schema/cfg: {rules: {%s}}"
            .formatted(schema));

    assertThat(operator.put("/znodes/schema/cfg/x", "{}").status()).isEqualTo(422);
    assertThat(grants("/schema")).doesNotContain("old");
  }

  @Test
  void policyStaysIfThePolicyThatReplacesItIsOmitted() {
    apply(
        """
        /nest: {grants: {CI: all}}
        /nest/p: {grants: {group:old: read}}
        /nest/p/web: {grants: {group:old: [], TEAM: read}}
        """);
    operator.put("/znodes/nest/p/v", "x");
    operator.put("/znodes/nest/p/web/v", "x");

    JsonNode result = accepted(CI, DELETE, "/nest: {grants: {CI: all, TEAM: read}}");

    assertThat(as(TEAM).get("/znodes/nest/p/web/v").status()).isEqualTo(200);
    assertThat(as(TEAM).get("/znodes/nest/p/v").status()).isEqualTo(403);
    assertThat(texts(result.path("omitted"), "path")).containsExactly("/nest/p", "/nest/p/web");
  }

  private static String grants(String path) {
    return state().policies().grantsAt(ZPath.of(path)).toString();
  }

  @Test
  void omittedRuleStillMasksItsSecretsFromANewReader() {
    apply("/dash: {grants: {CI: all, group:old: read}}\n/dash/keys:");
    restrict("/dash/keys", "a");
    String yaml =
        "/dash: {grants: {CI: all, TEAM: read}}\n/dash/keys: {rules: {secret: true, keepVersions: 2}}";

    JsonNode plan = accepted(CI, PLAN, yaml);
    JsonNode result = accepted(CI, APPLY, yaml);

    assertThat(texts(result.path("omitted"), "section")).containsExactly("rules");
    assertThat(result.path("changes")).hasSize(2).isEqualTo(plan.path("changes"));
    assertThat(grants("/dash")).contains("team").doesNotContain("old");
    assertThat(state().rules().isSecret(ZPath.of("/dash/keys/pw"))).isTrue();
    assertThat(state().rules().keepVersions(ZPath.of("/dash/keys/pw"))).isZero();
  }

  @Test
  void revocationGrantsNothingAgainstTheAclOfAZnode() {
    apply("/own: {grants: {CI: all, group:bob: all}}");
    restrict("/own", "bob");

    JsonNode result = accepted(CI, APPLY, "/own: {grants: {CI: all, world:anyone: read}}");

    assertThat(texts(result.path("omitted"), "code")).containsExactly("NOAUTH");
    assertThat(grants("/own")).doesNotContain("anyone");
  }

  @Test
  void omittedRemovalDoesNotLockOutItsAuthor() {
    String root = "/lock: {grants: {ip:127.0.0.1: all}}\n";
    apply(root + "/lock/v: {inherit: false, grants: {CI: admin, TEAM: read}}");
    operator.put("/znodes/lock/v/x", "x");

    for (int run = 0; run < 2; run++) {
      assertThat(texts(accepted(CI, DELETE, root).path("omitted"), "code"))
          .containsExactly("WIDERACCESS");
    }
    assertThat(as(CI).get("/znodes/lock/v/x").status()).isEqualTo(403);
  }

  @Test
  void hiddenDeadLetterPathIsNotProbed() {
    var closed = ClusterSettings.DEFAULT.withAccess(ClusterSettings.Access.CLOSED);
    try (WebServer server = WebServer.start(closed)) {
      RawHttpClient ci = server.http().as(CI);
      server.http().as(OPERATOR).post("/setup", json("/t: {grants: {CI: all}}\n/h:"));
      server.http().as(OPERATOR).put("/znodes/h/value", "x");
      ci.put("/znodes/t/p", "maxItems=100000\nmaxAttempts=2\ndead=/h/value\npath=/t/p");

      assertThat(ci.post("/setup?" + PLAN, json("/t:")).json().path("warnings").toString())
          .doesNotContain("/h");
      server.http().as(OPERATOR).put("/rules?path=/h/json", "{\"format\":\"json\"}");
      for (String dead : List.of("/h/value", "/h/missing", "/h/json")) {
        String queue = "{maxAttempts: 1, dead: " + dead + "}";
        String revoking = "/t/q: {grants: {CI: [read, write, admin]}, queue: " + queue + "}";
        assertThat(ci.post("/setup?" + PLAN, json(revoking)).json().path("warnings").toString())
            .startsWith("[")
            .doesNotContain("/h");
        assertThat(
                List.of(
                    ci.put("/queues/t/q", json(queue)).text(),
                    ci.post("/setup", json("/t/q: {queue: " + queue + "}")).text()))
            .allMatch(text -> text.contains("not allowed to access " + dead + ": the cluster"));
      }
    }
  }

  @Test
  void retryDoesNotUndoALaterRevocation() {
    String yaml = "/retry: {grants: {CI: all, group:eve: [%s]}}\n";
    apply(yaml.formatted(""));
    var paths = new StringBuilder(yaml.formatted("read"));
    IntStream.range(0, 1_000).forEach(i -> paths.append("/retry/" + i + ":\n"));
    RawHttpClient keyed = as(CI).with("Idempotency-Key", "grant");
    RawResponse first = keyed.post("/setup", json(paths.toString()));
    apply(yaml.formatted(""));

    RawResponse retry = keyed.post("/setup", json(paths.toString()));

    assertThat(first.json().path("changes")).hasSize(1);
    assertThat(retry.json().toString()).isEqualTo("{\"applied\":true,\"omitted\":[]}");
    assertThat(grants("/retry")).doesNotContain("eve");
    assertThat(keyed.post("/setup", "{}").code()).isEqualTo("KEYREUSED");
  }

  @Test
  void retryReportsAnOmission() {
    apply("/again: {grants: {CI: all, group:old: read}}");
    operator.put("/znodes/again/q", "x");
    RawHttpClient keyed = as(CI).with("Idempotency-Key", "revoke");
    String body = json("/again: {grants: {CI: all}}\n/again/q: {queue: {maxItems: 5}}");

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(keyed.post("/setup", body).json().path("omitted").toString())
          .contains("has other data");
    }
  }

  @Test
  void applyIsConditionalOnThePolicyAndTheRulesAbove() {
    apply("/above/a: {grants: {group:x: read}}");
    for (String change : List.of("grants: {group:eve: all}", "rules: {secret: true}")) {
      String etag = post(OPERATOR, PLAN + "&" + DELETE, "/above/a:").header("ETag");
      apply("/above: {" + change + "}");

      RawHttpClient stale = as(OPERATOR).with("If-Match", etag);

      assertThat(stale.post("/setup?" + DELETE, json("/above/a:")).status()).isEqualTo(412);
    }
  }

  @Test
  void etagRevealsNothingOfAHiddenPolicyAbove() {
    apply("/veiled: {grants: {group:a: read}}\n/veiled/ci: {inherit: false, grants: {CI: all}}");
    String etag = accepted(CI, PLAN, "/veiled/ci:").path("etag").asString();

    apply("/veiled: {grants: {group:b: read}}");

    assertThat(accepted(CI, PLAN, "/veiled/ci:").path("etag").asString()).isEqualTo(etag);
  }

  @Test
  void setupWaitsForTheUpgrade() {
    TestServer member = TestServer.startAtLevel(FormatLevel.SETUP - 1);
    try (WebServer server = WebServer.start(member, context -> {})) {
      for (String parameters : List.of(PLAN, APPLY)) {
        RawResponse response = server.http().post("/setup?" + parameters, json("/a:"));

        assertThat(response.status()).isEqualTo(503);
        assertThat(response.code()).isEqualTo("UPGRADING");
      }
    }
  }

  @Test
  void numberAndLengthOfPathsAreLimited() {
    Map.of(20_001, 1, 3_000, 2_000)
        .forEach(
            (count, length) -> {
              ObjectNode body = Json.MAPPER.createObjectNode();
              IntStream.range(0, count).forEach(i -> body.putNull("/" + i + "x".repeat(length)));
              assertThat(operator.post("/setup", body.toString()).text())
                  .contains("TOOLARGE", "a setup ha");
            });
  }

  @Test
  void queuesSwapTheirDeadLetterQueues() {
    String yaml =
        "/swap/a: {queue: {maxAttempts: 1, dead: /swap/%s}}\n/swap/b: {queue: {maxAttempts: 1, dead: /swap/%s}}";
    apply(yaml.formatted("x", "y"));

    assertThat(apply(yaml.formatted("y", "x")).path("changes")).hasSize(2);
    assertThat(apply(yaml.formatted("y", "x")).path("changes")).isEmpty();
  }

  @Test
  void removalOfATeamRevokesItButExposesNoSecret() {
    String root = "/left: {grants: {CI: all}}\n";
    apply(
        root
            + """
            /left/shop: {grants: {TEAM: [read, write]}}
            /left/shop/vault:
              {inherit: false, grants: {CI: [create, write, admin], TEAM: read}, rules: {secret: true}}
            """);
    as(CI).put("/znodes/left/shop/vault/password", "hunter2");

    JsonNode removal = accepted(CI, DELETE, root);

    assertThat(texts(removal.path("omitted"), "code"))
        .containsExactly("WIDERACCESS", "WIDERACCESS");
    assertThat(as(TEAM).get("/znodes/left/shop/vault/password").status()).isEqualTo(403);
    assertThat(as(CI).get("/znodes/left/shop/vault/password").status()).isEqualTo(403);
    assertThat(post(CI, DELETE, root).code()).isEqualTo("WIDERACCESS");
    operator.delete("/znodes/left/shop/vault/password");
    assertThat(post(CI, DELETE, root).text())
        .contains("WIDERACCESS", "1 old value", "quorate purge");
    assertThat(operator.delete("/history?path=/left/shop/vault").status()).isLessThan(300);
    assertThat(texts(accepted(CI, DELETE, root).path("changes"), "action"))
        .containsExactly("remove", "remove");
  }

  @Test
  void unmaskingNeedsPermissionUnlessTheRuleOnlyMoves() {
    apply("/mask: {rules: {secret: true}}\n/mask/a:");
    operator.put("/znodes/mask/a/key", "x");

    assertThat(post(OPERATOR, PLAN, "/mask: {rules: []}").code()).isEqualTo("WIDERACCESS");
    assertThat(apply("/mask: {rules: []}\n/mask/a: {rules: {secret: true}}").path("changes"))
        .hasSize(2);
    accepted(OPERATOR, "allow-wider-access=true", "/mask/a: {rules: []}");
    assertThat(state().rules().isSecret(ZPath.of("/mask/a/key"))).isFalse();
  }

  @Test
  void publicPolicyDoesNotPublishDeletedValues() {
    apply("/publish: {grants: {group:a: read}}");
    operator.put("/znodes/publish/old", "x");
    operator.delete("/znodes/publish/old");

    assertThat(post(OPERATOR, APPLY, "/publish: {grants: {world:anyone: read}}").code())
        .isEqualTo("WIDERACCESS");
  }

  @Test
  void resultNamesTheAccessThatStays() {
    apply(
        """
        /stay/a: {grants: {group:bob: [read, write]}}
        /stay/a/lower: {grants: {group:bob: read}}
        /stay/b: {grants: {group:vendor: all}, rules: {secret: true}}
        """);
    String yaml = "/stay/a: {grants: {}}";

    JsonNode kept = accepted(OPERATOR, PLAN, yaml);
    JsonNode deleted = accepted(OPERATOR, DELETE + "&path=/stay", yaml);

    assertThat(kept.path("retainedAccess").toString())
        .isEqualTo("[{\"path\":\"/stay/a/lower\",\"who\":\"group:bob\",\"perms\":[\"read\"]}]");
    assertThat(warnings(kept)).contains("pass --delete: /stay/a/lower");
    assertThat(deleted.path("retainedAccess")).isEmpty();
    assertThat(texts(deleted.path("outside"), "path")).containsExactly("/stay/b", "/stay/b");
    assertThat(state().policies().toString()).contains("vendor").doesNotContain("bob");
    assertThat(accepted(CI, DELETE + "&path=/stay", "{}").path("outside")).isEmpty();
    assertThat(operator.get("/setup?path=/stay").text()).startsWith("{\"/stay\":{},");
  }

  @Test
  void planWarnsOfDataThatTheSetupDoesNotSuit() {
    apply("/warn/conf:");
    operator.put("/znodes/warn/conf/a", "{");

    JsonNode plan =
        accepted(
            OPERATOR,
            PLAN,
            """
            /warn: {grants: {group:a: read}}
            /warn/conf: {rules: [{schema: {note: a}}, {maxCount: 1}]}
            /warn/conf/b:
            """);

    assertThat(warnings(plan))
        .contains(
            "violate the rules of /warn/conf: 1, such as /warn/conf/a",
            "does not create /warn/conf/b");
    assertThat(plan.path("omitted")).isEmpty();
    assertThat(plan.path("missingPaths")).isEmpty();
  }

  @Test
  void movedRuleKeepsItsVersionsAndDroppingThemNeedsDelete() {
    apply("/kept: {rules: {keepVersions: 9}}\n/kept/a:");
    List.of("1", "2", "3", "4", "5").forEach(value -> operator.put("/znodes/kept/a/v", value));
    String yaml = "/kept: {rules: []}\n/kept/a: {rules: {keepVersions: %d}}";

    assertThat(apply(yaml.formatted(9)).path("droppedVersions").asInt()).isZero();
    assertThat(accepted(OPERATOR, PLAN, yaml.formatted(2)).path("droppedVersions").asInt())
        .isEqualTo(3);
    assertThat(post(OPERATOR, APPLY, yaml.formatted(2)).text())
        .contains("CONFLICT", "needs --delete");
    assertThat(accepted(OPERATOR, DELETE, yaml.formatted(2)).path("changes")).hasSize(1);
  }

  @Test
  void missingPathWithoutGrantsKeepsItsFolderPrivate() {
    apply("/private:");
    restrict("/private", "a");

    apply(
        """
        /private/jobs: {queue: {maxAttempts: 1, dead: /private/dead}}
        /private/a/b:
        /private/team: {grants: {group:a: all}}
        /private/team/x:
        """);

    for (String name : List.of("jobs", "dead", "a", "a/b")) {
      assertThat(acl("/private/" + name)).as(name).isEqualTo(acl("/private"));
    }
    assertThat(List.of(acl("/private/team"), acl("/private/team/x"))).containsOnly(Acl.OPEN);
    assertThat(post(OPERATOR, PLAN, "/private/q: {queue: {maxAttempts: 1, dead: /public}}").text())
        .contains("/public admits clients");
  }

  @Test
  void callerWithAPartialViewGetsNeitherPlanNorExport() {
    apply(
        """
        /part/a: {grants: {CI: all}}
        /part/a/x: {inherit: false, grants: {group:a: all}}
        /part/b: {grants: {CI: all}}
        /part/b/x: {rules: {secret: true}}
        /part/c: {grants: {CI: read}}
        """);
    restrict("/part/b/x", "a");

    Map.of(
            "/part/a",
            "all policies below",
            "/part/b",
            "all rules below",
            "/part/c",
            "admin permission at")
        .forEach(
            (path, message) -> {
              assertThat(post(CI, PLAN, path + ":").text())
                  .contains("NOAUTH", message + " " + path);
              assertThat(as(CI).get("/setup?path=" + path).text()).contains("NOAUTH", message);
            });
  }

  @Test
  void setupThatExceedsALimitOnlyInItsSumWritesNothing() {
    var rules = new StringBuilder();
    var policies =
        new StringBuilder("/sum: {grants: {CI: all, group:%s: read}}\n".formatted("g".repeat(900)));
    for (int i = 0; i < 1_001; i++) {
      rules.append("/sum/%d: {rules: {secret: true}}\n".formatted(i));
      policies.append("/sum/%d: {grants: {}}\n".formatted(i));
    }
    long before = state().zxid();

    assertThat(post(CI, APPLY, rules.toString()).text()).contains("TOOLARGE", "rule limit");
    assertThat(post(CI, APPLY, policies.toString()).text()).contains("TOOLARGE", "policy limit");
    assertThat(state().zxid()).isEqualTo(before);
  }
}
