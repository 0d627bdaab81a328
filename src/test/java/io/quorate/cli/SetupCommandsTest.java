package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ClusterSettings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code plan}, {@code apply} and {@code export} with {@code --setup}. */
class SetupCommandsTest {
  private static final WebServer SERVER = WebServer.start(ClusterSettings.DEFAULT);
  private static final String OPERATOR = "admin:secret";
  private static final String CI = "digest:ci:" + WebServer.digest("ci:pw");

  private final RawHttpClient http = SERVER.http().as(OPERATOR);

  @TempDir Path dir;

  @AfterAll
  static void stop() {
    SERVER.close();
  }

  private static Result run(String user, String line) {
    return CliTestBase.runAt(
        "http://127.0.0.1:" + SERVER.port, ("--user=" + user + " " + line).split(" ", -1));
  }

  /** Runs {@code command} on a file, in which CI stands for that user's identity. */
  private Result setup(String user, String command, String yaml) throws IOException {
    Path file = Files.writeString(dir.resolve("setup.yaml"), yaml.replace("CI", CI));
    return run(user, command + " --setup " + file);
  }

  private void apply(String yaml) throws IOException {
    Result result = setup(OPERATOR, "apply --yes", yaml);
    assertThat(result.status()).as(result.err()).isZero();
  }

  private static long zxid() {
    return SERVER.member.coordinator().state().zxid();
  }

  @Test
  void appliedFileAndItsExportPlanNoChange() throws IOException {
    Files.writeString(
        dir.resolve("shop.json"),
        "{\"properties\":{\"on\":{\"enum\":[\"no\",\"1\",\"\",null,1.50,100,1e-7,true,"
            + "1.2345678901234567890123,1.00000000000000000001,12345678901234567890123]}}}");
    String yaml =
        """
        /teams:
          grants:
            CI: [all]
        /teams/shop:
          grants:
            x509:CN=shop,O=Acme: [create, read, write, delete]
          rules:
            - {team: shop, maxBytes: 100MB, maxCount: 10000}
        /teams/shop/config:
          rules:
            - {keepVersions: 20, match: '**', schemaFile: shop.json}
        /teams/shop/orders:
          queue: {maxAttempts: 5, dead: /teams/shop/failed}
        /teams/shop/vault:
          inherit: false
          grants:
            CI: [create, write, admin]
            x509:CN=shop,O=Acme: [read]
        """;

    Result plan = setup("ci:pw", "plan --exit-code", yaml);
    Result applied = setup("ci:pw", "apply --yes", yaml);
    Result export = run("ci:pw", "export --setup /teams");

    assertThat(plan.status()).as(plan.err()).isEqualTo(3);
    assertThat(plan.out())
        .contains("+ policy /teams/shop\n", "world:anyone loses read", "+ queue /teams/shop/orders")
        .endsWith("6 changes\n")
        .doesNotContain(CI);
    assertThat(applied.status()).as(applied.err()).isZero();
    assertThat(http.get("/queues/teams/shop/orders").text()).contains("/teams/shop/failed");
    assertThat(export.out()).as(export.err()).contains("maxBytes: 100MB", "inherit: false");
    assertThat(export.err()).contains("may not read /teams/shop/vault");
    for (String file : new String[] {yaml, export.out().replace(CI, "CI")}) {
      Result again = setup("ci:pw", "plan --delete --exit-code /teams", file);
      assertThat(again.out()).as(again.err()).isEqualTo("no changes\n");
      assertThat(again.status()).isZero();
    }
  }

  @Test
  void missingPathIsCreatedButIsNoDifference() throws IOException {
    Result plan = setup(OPERATOR, "plan --exit-code", "/new/path:");
    apply("/new/path:");

    assertThat(plan.status()).as(plan.err()).isZero();
    assertThat(http.get("/znodes/new/path").status()).isEqualTo(200);
  }

  private String acl(String path) {
    return http.get("/znodes" + path + "?view=acl").json().path("acl").toString();
  }

  @Test
  void missingPathWithoutGrantsKeepsItsFolderPrivate() throws IOException {
    apply("/private:");
    // Leaves an open container, which does not count as a folder.
    http.post("/locks/private/shared", "{\"ttl\":\"60s\"}");
    run(OPERATOR, "acl --no-recursive /private " + CI + ":all");
    assertThat(acl("/private/shared")).isEqualTo(acl("/"));

    apply(
        """
        /private/jobs: {queue: {maxAttempts: 1, dead: /private/dead}}
        /private/a/b:
        /private/shared/x:
        /private/team: {grants: {group:a: all}}
        /private/team/x:
        """);
    Result leaking =
        setup(OPERATOR, "plan", "/private/q: {queue: {maxAttempts: 1, dead: /public}}");

    assertThat(acl("/private")).doesNotContain("anyone");
    for (String name : List.of("jobs", "dead", "a", "a/b", "shared/x")) {
      assertThat(acl("/private/" + name)).as(name).isEqualTo(acl("/private"));
    }
    assertThat(acl("/private/team")).isEqualTo(acl("/"));
    assertThat(acl("/private/team/x")).isEqualTo(acl("/"));
    assertThat(leaking.err()).contains("/public admits clients that /private/q denies");
  }

  @Test
  void missingPathDoesNotGetItsCreatorsAcl() throws IOException {
    try (WebServer server =
        WebServer.start(ClusterSettings.DEFAULT, "--quorate.default-acl=creator")) {
      String url = "http://127.0.0.1:" + server.port;
      String user = "--user=" + OPERATOR;
      RawHttpClient operator = server.http().as(OPERATOR);
      operator.put("/znodes/private", "");
      CliTestBase.runAt(url, user, "acl", "/private", CI + ":all");
      Path file = Files.writeString(dir.resolve("setup.yaml"), "/private/a:\n/public/a:");

      Result result = CliTestBase.runAt(url, user, "apply", "--yes", "--setup", file.toString());

      assertThat(result.status()).as(result.err()).isZero();
      assertThat(operator.get("/znodes/private/a?view=acl").text())
          .contains("ci:")
          .doesNotContain("admin:", "anyone");
      assertThat(operator.get("/znodes/public/a?view=acl").text()).contains("anyone");
    }
  }

  @Test
  void missingPathThatDoesNotFitIsSkipped() throws IOException {
    String yaml = "/full: {rules: [{maxCount: 3}]}\n/full/a:\n";
    apply(yaml);

    Result result =
        setup(
            OPERATOR,
            "apply --yes",
            yaml + "/full/b:\n/full/c/d:\n/spare: {grants: {world:anyone: all}}");

    assertThat(result.status()).as(result.err()).isZero();
    assertThat(result.out()).contains("/full/b is missing").doesNotContain("/full/c");
    assertThat(result.err()).contains("/full has maxCount 3", "does not create /full/c/d");
    assertThat(http.get("/znodes/full/b").status()).isEqualTo(200);
    assertThat(http.get("/policies").text()).contains("/spare");
  }

  @Test
  void dataOfOneTenantDoesNotHoldUpARevocation() throws IOException {
    String base = "/veto: {grants: {CI: all}}\n/veto/full: {rules: [{maxCount: 1}]}\n";
    String team = "/veto/team: {grants: {group:fired: [%s]}}\n";
    apply(base + "/veto/private:");
    http.put("/znodes/veto/value", "x");
    http.put("/queues/veto/own", "{\"maxAttempts\":1,\"dead\":\"/veto/dead\"}");
    run(OPERATOR, "acl /veto/private group:a:all");

    for (String[] entry :
        new String[][] {
          {"/veto/full/q: {queue: {maxItems: 5}}", "has maxCount 1"},
          {"/veto/value: {queue: {maxItems: 5}}", "has other data"},
          {"/veto/q: {queue: {maxAttempts: 1, dead: /veto/dead}}", "cannot share"},
          {"/veto/private: {queue: {maxItems: 5}}", "not allowed to read the settings"}
        }) {
      apply(base + team.formatted("read"));
      String yaml = base + team.formatted("") + entry[0];

      Result result = setup("ci:pw", "apply --yes", yaml);
      Result repeated = setup("ci:pw", "apply --yes", yaml);

      assertThat(http.get("/policies").text()).as(result.err()).doesNotContain("group:fired");
      assertThat(result.status()).isEqualTo(2);
      assertThat(result.err()).contains(entry[1], "the other changes were applied");
      assertThat(repeated.status()).isOne();
      assertThat(repeated.err()).contains(entry[1], "nothing was changed");
    }
  }

  @Test
  void exportOfAStoredMismatchPlansNoChange() throws IOException {
    http.put("/queues/stuck/orders", "{\"maxAttempts\":1,\"dead\":\"/stuck/failed\"}");
    apply("/stuck/orders: {rules: [{secret: true}]}");
    String exported = run(OPERATOR, "export --setup /stuck").out();

    Result plan = setup(OPERATOR, "plan --delete --exit-code /stuck", exported);

    assertThat(plan.status()).as(plan.err()).isZero();
  }

  @Test
  void droppingVersionsIsCountedOverAllRulesAndNeedsDelete() throws IOException {
    String yaml = "/kept: {rules: [{keepVersions: %d}]}\n/kept/a: {rules: [%s]}";
    apply(yaml.formatted(9, "{keepVersions: 9}"));
    for (int i = 0; i < 5; i++) {
      http.put("/znodes/kept/a/v?parents=true", "" + i);
    }
    String lower = yaml.formatted(2, "{keepVersions: 1}");

    Result moved = setup(OPERATOR, "plan", yaml.formatted(9, ""));
    Result rejected = setup(OPERATOR, "apply --yes", lower);

    assertThat(moved.out()).as(moved.err()).endsWith("1 change\n");
    assertThat(rejected.status()).isOne();
    assertThat(rejected.out()).contains("3 kept versions would be dropped");
    assertThat(rejected.err()).contains("needs --delete", "; nothing was changed");
    assertThat(setup(OPERATOR, "apply --yes --delete /kept", lower).status()).isZero();
  }

  @Test
  void planNamesWhatTheFileDoesNotControl() throws IOException {
    apply("/other: {grants: {group:a: all}}\n/own/extra: {grants: {group:a: all}}");
    String yaml = "/own: {grants: {group:a: read}}";

    Result plan = setup(OPERATOR, "plan", yaml);
    Result deleted = setup(OPERATOR, "apply --yes --delete /own", yaml);

    assertThat(plan.err())
        .contains("pass --delete: /own/extra")
        .containsPattern("outside the file's paths: .*/other");
    assertThat(deleted.out()).contains("- policy /own/extra\n    group:a loses write");
    assertThat(http.get("/policies").text()).contains("/other").doesNotContain("/own/extra");
    assertThat(http.get("/znodes/own/extra").status()).isEqualTo(200);
  }

  @Test
  void invalidFileWritesNothing() throws IOException {
    apply("/bad: {grants: {CI: all}}\n/bad/sealed: {grants: {CI: admin}}");
    http.put("/znodes/bad/value", "x");
    String valid =
        "/bad: {grants: {CI: all}}\n/bad/a: {grants: {group:a: read}, rules: [{secret: true}]}\n";
    long before = zxid();

    for (String[] entry :
        new String[][] {
          {"/bad/b: {inherit: false, grants: {CI: read}}", "LOCKOUT"},
          {"/bad/b: {rules: [{schema: {requierd: [a]}}]}", "requierd"},
          {"/bad/value: {queue: {maxItems: 5}}", "has other data"},
          {"/bad/a/q: {queue: {maxAttempts: 1, dead: /bad/dead}}", "as secret with a rule"},
          {
            "/bad/b: {rules: [{match: '[a]', format: json}], queue: {maxItems: 5}}", "yaml:3: match"
          },
          {
            "/bad/b: {rules: [{match: '**', format: json}]}\n/bad/b/q: {queue: {maxItems: 5}}",
            "yaml:4: a rule on /bad/b validates the value"
          },
          {
            "/bad/q: {rules: [{match: '**', secret: true}], queue: {maxAttempts: 1, dead: /bad/d}}",
            "as secret with a rule"
          },
          {
            "/bad/q: {queue: {maxAttempts: 1, dead: /bad/a/d}}",
            "yaml:3: the dead-letter queue /bad/a/d admits clients that /bad/q denies"
          },
          {
            "/bad/q: {queue: {maxAttempts: 1, dead: /bad/d}}\n/bad/d/x: {grants: {}}",
            "/bad/d admits clients"
          },
          {
            "/bad/b: {rules: [{maxCount: 2}]}\n/bad/b/q: {queue: {maxAttempts: 1, dead: /bad/b/d}}",
            "/bad/b has maxCount 2"
          },
          {
            "/bad/value: {rules: [{maxCount: 1}]}\n/bad/value/x: {queue: {maxItems: 5}}",
            "has maxCount 1"
          },
          {
            "/bad/b: {rules: [{schema: {type: object}}]}\n/bad/c: {rules: [{schema: {requierd: [a]}}]}",
            "yaml:4: "
          },
          {"/bad/sealed: {grants: {CI: admin}}\n/bad/sealed/c:", "not allowed to create"}
        }) {
      Result result = setup("ci:pw", "apply --yes", valid + entry[0]);

      assertThat(result.status()).as(entry[0]).isOne();
      assertThat(result.err()).contains(entry[1], "nothing was changed");
      assertThat(zxid()).isEqualTo(before);
    }
  }

  @Test
  void callerWithAPartialViewGetsNoPlan() throws IOException {
    apply(
        """
        /part/a: {grants: {CI: all}}
        /part/a/x: {inherit: false, grants: {group:a: all}}
        /part/b: {grants: {CI: all}}
        /part/b/x: {rules: [{secret: true}]}
        /part/c: {grants: {CI: read}}
        """);
    run(OPERATOR, "acl /part/b/x group:a:all");

    assertThat(setup("ci:pw", "plan", "/part/a:").err()).contains("all policies below /part/a");
    assertThat(setup("ci:pw", "plan", "/part/b:").err()).contains("all rules below /part/b");
    assertThat(setup("ci:pw", "plan", "/part/c:").err()).contains("admin permission at /part/c");
    assertThat(run("ci:pw", "export --setup /part/a").status()).isOne();
  }

  @Test
  void grantsAreInheritedExceptFromTheRoot() throws IOException {
    String yaml =
        """
        /: {grants: {group:ops: [all]}}
        /heir/b/c: {grants: {x509:CN=ci: []}}
        /heir: {grants: {x509:CN=ci: [all], group:web: [read]}}
        /heir/v: {inherit: false, grants: {group:web: [write]}}
        /heir/v/w: {grants: {}}
        """;

    Result plan = setup(OPERATOR, "plan", yaml);

    assertThat(plan.out().lines().filter(line -> line.matches("\\+ .*|    grants .*")))
        .as(plan.err())
        .containsExactly(
            "+ policy /",
            "    grants group:ops read, write, create, delete, admin",
            "+ policy /heir",
            "    grants group:web read",
            "    grants x509:CN=ci read, write, create, delete, admin",
            "+ policy /heir/b/c",
            "    grants group:web read",
            "+ policy /heir/v",
            "    grants group:web write",
            "+ policy /heir/v/w",
            "    grants group:web write");
  }

  @Test
  void otherSpellingsPlanNoChange() throws IOException {
    String yaml =
        """
        /spelt:
          grants: {x509:CN=ci: [all], group:web: [read]}
          rules: [{format: json, maxBytes: 1KB, maxCount: 1000, secret: false}]
        """;
    apply(yaml);

    for (String variant :
        List.of(
            yaml.replace("x509:CN", "X509:cn").replace("read", "Read").replace("json", "JSON"),
            yaml.replace("[all]", "all").replace("1KB", "1024").replace("false", "No"),
            yaml.replace("1KB", "1Ki").replace("1000", "1_000").replace("false", "off"),
            yaml.replace("secret: false", "keepVersions: 0"))) {
      Result plan = setup(OPERATOR, "plan", variant);
      assertThat(plan.out()).as(variant + plan.err()).isEqualTo("no changes\n");
    }
  }

  /** A tilde stands for a line break. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /a:~  Grants: {}                                  | 2 | unknown field "Grants"
          /a:~  rules:~    - {keepVersion: 2}               | 3 | unknown field "keepVersion"
          /a:~  rules: [{keepVersions: 020}]                | 2 | expected a whole number
          /a:~  rules:                                      | 2 | expected a rule
          /a:~/b/:                                          | 2 | /b/ ends with a slash
          /a:~grants: {}                                    | 2 | expected a path
          /a:~  grants:                                     | 2 | expected grants
          /a:~  grants: {ci: [all]}                         | 2 | expected an identity
          /a:~  grants:~    group:a: all~    user:ci: [all] | 4 | invalid identity
          /a:~  grants: {digest:ci:hunter2: [all]}          | 2 | expected digest:USER:HASH
          /a:~  grants: {group:a: [rw]}                     | 2 | expected a list of read
          /a:~  grants: {x509:CN=a: [], x509:cn=a: [all]}   | 2 | duplicate key
          /a:~  inherit: false                              | 1 | "inherit: false" needs grants
          /a:~  queue: {maxAttempts: 3}                     | 2 | maxAttempts and dead
          /a:~/apps/*/secrets: {rules: {secret: true}}      | 2 | pattern
          /a:~/apps/+/secrets: {rules: {secret: true}}      | 2 | pattern
          /a:~  capabilities: [read, list]                  | 2 | expected grants
          /a:~  grants: {group:a: [read, list]}             | 2 | expected a list of read
          /a:~  grants:~    group:*: [read]                 | 3 | world:anyone
          /a:~  rules:~    - match: {a,b}                   | 3 | quotes
          /a:~/teams/${TEAM}:                               | 2 | template
          /a:~/teams/{{ .team }}:                           | 2 | template
          /a:~  grants:~    group:${TEAM}: [read]           | 3 | template
          /a:~  rules:~    - match: ${NAME}                 | 3 | variables are literal
          """)
  void errorOfTheMemberNamesItsLine(String text, int line, String message) throws IOException {
    Result result = setup(OPERATOR, "apply --yes", text.replace('~', '\n'));

    assertThat(result.status()).as(result.out()).isOne();
    assertThat(result.err())
        .contains("setup.yaml:" + line + ": ", message, "nothing was changed")
        .doesNotContain("hunter2");
  }

  @Test
  void planOfAFirstPolicyNamesItsGrantees() throws IOException {
    Result plan = setup(OPERATOR, "plan", "/payments: {grants: {group:interns: [all]}}");

    assertThat(plan.out()).contains("grants group:interns read, write, create, delete, admin");
  }

  @Test
  void deletedEntryOfAnExportIsRemoved() throws IOException {
    apply("/ex/shop: {grants: {group:shop: read}}\n/ex/vendor: {grants: {group:vendor: write}}");
    String edited = run(OPERATOR, "export --setup /ex").out().replaceAll("(?s)/ex/vendor:.*", "");

    Result applied = setup(OPERATOR, "apply --yes --delete /ex", edited);

    assertThat(applied.status()).as(applied.err()).isZero();
    assertThat(http.get("/policies").text()).contains("/ex/shop").doesNotContain("/ex/vendor");
  }

  @Test
  void deletedTopLevelEntryIsADifferenceThatApplyReports() throws IOException {
    String shop = "/top/shop: {grants: {group:%s: read}}\n";
    apply(shop.formatted("a") + "/top/vendor: {grants: {group:vendor: write}}");

    Result applied = setup(OPERATOR, "apply --yes --delete /top", shop.formatted("b"));
    Result drift = setup(OPERATOR, "plan --delete --exit-code /top", shop.formatted("b"));
    Result narrower = setup(OPERATOR, "plan --delete --exit-code /top/shop", shop.formatted("b"));

    assertThat(applied.status()).isOne();
    assertThat(applied.out()).endsWith("applied\n");
    assertThat(applied.err()).contains("--delete keeps the policy of /top/vendor");
    assertThat(drift.status()).isEqualTo(3);
    assertThat(drift.out()).isEqualTo("no changes; 1 difference outside the file's paths\n");
    assertThat(narrower.status()).as(narrower.err()).isZero();
    assertThat(http.get("/policies").text()).contains("/top/vendor");
  }

  @Test
  void revocationThatALowerPolicyOverridesExitsWithOne() throws IOException {
    apply("/low: {grants: {CI: all, group:bob: read}}\n/low/shop: {grants: {group:shop: read}}");

    Result result = setup("ci:pw", "apply --yes", "/low: {grants: {CI: all}}");

    assertThat(result.status()).isOne();
    assertThat(result.out()).endsWith("applied\n");
    assertThat(result.err())
        .contains("group:bob keeps read in the policy of /low/shop", "repeating");
  }

  private static String team(String root, String name) {
    return """
        ROOT: {grants: {CI: all}}
        ROOT/NAME: {grants: {group:team: [create, read, write, delete]}, rules: [{maxCount: 100}]}
        ROOT/NAME/orders: {queue: {maxAttempts: 5, dead: ROOT/NAME/failed}}
        ROOT/NAME/vault:
          inherit: false
          grants: {CI: [create, write, admin], group:team: read}
          rules: [{secret: true}]
        """
        .replace("ROOT", root)
        .replace("NAME", name);
  }

  private static void runAsOperator(String... lines) {
    for (String line : lines) {
      Result result = run(OPERATOR, line);
      assertThat(result.status()).as(line + result.err()).isZero();
    }
  }

  /** The procedure of the teams guide. */
  @Test
  void renamedTeamKeepsItsItemsAndExposesNoSecret() throws IOException {
    apply(team("/ren", "shop"));
    runAsOperator("set /ren/shop/vault/password hunter2", "put /ren/shop/orders pens");
    String oldSecret = "get /ren/shop/vault/password --at 0x" + Long.toHexString(zxid());

    Result unprotected = run(OPERATOR, "move /ren/shop /ren/store");
    apply(team("/ren", "store"));
    Result occupied = run(OPERATOR, "move /ren/shop /ren/store");
    runAsOperator(
        "delete --recursive /ren/store", "move /ren/shop /ren/store", "purge /ren/shop --yes");
    Result applied = setup(OPERATOR, "apply --yes --delete /ren", team("/ren", "store"));

    assertThat(unprotected.err()).contains("WIDERACCESS");
    assertThat(occupied.err()).contains("NODEEXISTS", "delete it: its policies and rules stay");
    assertThat(applied.status()).as(applied.err()).isZero();
    assertThat(applied.err()).doesNotContain("not linked");
    assertThat(http.get("/policies").text()).doesNotContain("/ren/shop");
    assertThat(http.get("/queues/ren/store/orders").text())
        .contains("/ren/store/failed", "\"ready\":1");
    assertThat(http.get("/znodes/ren/store/vault/password").text()).isEqualTo("hunter2");
    assertThat(run("ci:pw", "get /ren/store/vault/password").err()).contains("NOAUTH");
    assertThat(run("ci:pw", oldSecret).out()).doesNotContain("hunter2");
  }

  /** The procedure of the teams guide. */
  @Test
  void teamIsRemovedOnlyAfterItsSecretsAreDeletedAndPurged() throws IOException {
    apply(team("/left", "shop"));
    runAsOperator("set /left/shop/vault/password hunter2");
    String oldSecret = "get /left/shop/vault/password --at 0x" + Long.toHexString(zxid());
    String rest = "/left: {grants: {CI: all}}";

    Result withValues = setup("ci:pw", "apply --yes --delete /left", rest);
    Result tree = run("ci:pw", "tree /left");
    runAsOperator("delete --recursive /left/shop");
    Result withHistory = setup("ci:pw", "apply --yes --delete /left", rest);
    Result history = run("ci:pw", oldSecret);
    runAsOperator("purge /left/shop --yes");
    Result purged = setup("ci:pw", "apply --yes --delete /left", rest);

    for (Result early : List.of(withValues, withHistory)) {
      assertThat(early.status()).isNotZero();
      assertThat(early.err()).contains("WIDERACCESS");
    }
    assertThat(purged.status()).as(purged.err()).isZero();
    assertThat(http.get("/policies").text()).doesNotContain("/left/shop");
    assertThat(tree.out() + history.out() + run("ci:pw", oldSecret).out())
        .doesNotContain("hunter2");
  }

  @Test
  void fileThatExceedsALimitOnlyInItsSumWritesNothing() throws IOException {
    Files.writeString(dir.resolve("large.json"), "{\"title\":\"" + "d".repeat(45_000) + "\"}");
    String staff =
        repeat(30, "    x509:CN=engineer-%d,OU=Platform Engineering,O=Example Corporation: read\n");
    long before = zxid();

    for (String yaml :
        List.of(
            repeat(100, "/sum/s%d: {rules: [{schemaFile: large.json}]}\n"),
            "/sum:\n  grants:\n" + staff + repeat(600, "/sum/t%d: {grants: {group:a: read}}\n"))) {
      Result result = setup(OPERATOR, "apply --yes", yaml);

      assertThat(result.status()).isOne();
      assertThat(result.err()).contains("TOOLARGE", "nothing was changed");
      assertThat(zxid()).isEqualTo(before);
    }
  }

  private static String repeat(int count, String line) {
    return IntStream.range(0, count).mapToObj(line::formatted).collect(Collectors.joining());
  }

  @Test
  void exportOfUnusualCharactersPlansNoChange() throws IOException {
    http.put("/znodes/odd", "");
    http.put("/rules?path=/odd", "{\"match\":\"o’brien\",\"schema\":{\"const\":\"\\u0085\"}}");
    String exported = run(OPERATOR, "export --setup /odd").out();

    Result plan = setup(OPERATOR, "plan", exported);

    assertThat(exported).contains("\"o’brien\"", "\"\\N\"");
    assertThat(plan.out()).as(plan.err()).isEqualTo("no changes\n");
  }

  @Test
  void changeAfterThePlanIsNotOverwritten() throws IOException {
    for (String entry :
        List.of(
            "/race/p: {grants: {world:anyone: all, group:%d: read}}",
            "/race/r: {rules: [{maxCount: %d}]}")) {
      for (int value : List.of(10, 20)) { // a creation, then an update
        Path other = Files.writeString(dir.resolve("other.yaml"), entry.formatted(value + 1));

        Result outdated =
            applyAfter(() -> runAsOperator("apply --yes --setup " + other), entry.formatted(value));

        assertThat(outdated.status()).isOne();
        assertThat(outdated.err()).contains("BADVERSION", "nothing was changed");
        assertThat(run(OPERATOR, "plan --exit-code --setup " + other).status()).isZero();
      }
    }
  }

  @Test
  void changeOfDataAfterThePlanDoesNotStopApply() throws IOException {
    apply("/busy:");

    Result result =
        applyAfter(() -> http.put("/znodes/busy/a", "x"), "/busy: {grants: {group:a: read}}");

    assertThat(result.status()).as(result.err()).isZero();
  }

  /** Applies a file, and runs {@code concurrentChange} while the plan is being printed. */
  private Result applyAfter(Runnable concurrentChange, String yaml) throws IOException {
    var out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int from, int length) {
            if (size() == 0) {
              concurrentChange.run();
            }
            super.write(bytes, from, length);
          }
        };
    var err = new StringWriter();
    Path file = Files.writeString(dir.resolve("setup.yaml"), yaml);
    String[] arguments = {
      "apply",
      "--server=http://127.0.0.1:" + SERVER.port,
      "--user=" + OPERATOR,
      "--yes",
      "--setup=" + file
    };
    int status =
        Cli.commandLine(new CliTestBase.UnsupportedOfflineCommands(), out, arguments)
            .setErr(new PrintWriter(err, true))
            .execute(arguments);
    return new Result(status, "", err.toString());
  }

  @Test
  void staleEtagRejectsAChangeOfAPolicyOrQueue() throws IOException {
    apply("/etag: {grants: {CI: read}, queue: {maxItems: 5}}");
    String grants = "{\"grants\":[{\"who\":\"group:a\",\"perms\":[\"all\"]}]}";
    String policyEtag =
        http.get("/policies")
            .json()
            .path("policies")
            .valueStream()
            .filter(policy -> policy.path("path").asString().equals("/etag"))
            .map(policy -> '"' + policy.path("etag").asString() + '"')
            .findFirst()
            .orElseThrow();
    RawHttpClient ifPolicy = SERVER.http().as(OPERATOR).with("If-Match", policyEtag);
    RawHttpClient ifQueue =
        SERVER.http().as(OPERATOR).with("If-Match", http.get("/queues/etag").header("ETag"));
    RawHttpClient ifAbsent = SERVER.http().as(OPERATOR).with("If-None-Match", "*");
    RawHttpClient reader = SERVER.http().as("ci:pw").with("If-Match", "\"p0\"");
    http.post("/queues/etag", "item");

    assertThat(SERVER.http().as("ci:pw").get("/policies").text()).doesNotContain(policyEtag);
    assertThat(reader.delete("/policies?path=/etag").status()).isEqualTo(403);
    assertThat(ifAbsent.put("/policies?path=/etag", grants).status()).isEqualTo(412);
    assertThat(ifPolicy.put("/policies?path=/etag", grants).status()).isEqualTo(200);
    assertThat(ifPolicy.delete("/policies?path=/etag").status()).isEqualTo(412);
    assertThat(ifQueue.put("/queues/etag", "{\"maxItems\":6}").status()).isEqualTo(200);
    assertThat(ifQueue.put("/queues/etag", "{\"maxItems\":7}").status()).isEqualTo(412);
  }
}
