package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RuleCommandTest extends CliTestBase {
  private static final String VIOLATION = ":2: /size: must have a maximum value of 100";

  @TempDir Path directory;
  private String schema;

  @BeforeEach
  void writeSchema() throws IOException {
    server.http().delete("/rules?path=/shop");
    schema = file("schema.json", "{\"properties\":{\"size\":{\"maximum\":100}}}");
  }

  private String file(String name, String content) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, content).toString();
  }

  @Test
  void settingARuleKeepsItsOtherFieldsAndTheOtherRules() {
    runOk("rule", "/shop", "--match=*.yml", "--schema", schema);
    runOk("rule", "/shop", "--match=password", "--secret");
    runOk("rule", "/shop", "--match=*.yml", "--keep-versions=5");

    assertThat(runOk("rule", "/shop").replaceAll(" +", " "))
        .contains("/shop *.yml (by name) yes no 5", "/shop password - no yes 0");
    runOk("rule", "/shop", "--match=password", "--remove");
    assertThat(runOk("rule")).contains("*.yml").doesNotContain("password");
    runOk("rule", "/shop", "--remove");
    assertThat(run("rule", "/shop").err()).contains("there are no rules at /shop");
  }

  @Test
  void teamSurvivesOtherChangesUntilItIsRemoved() {
    runOk("rule", "/shop", "--team=old");
    runOk("rule", "/shop", "--team=shop-2");

    assertThat(runOk("rule", "/shop", "--no-quota", "--secret").replaceAll(" +", " "))
        .contains("SCOPE TEAM\n/shop shop-2\n");
    assertThat(run("rule", "/shop", "--team=").err()).contains("1 to 63 lowercase letters");
    assertThat(run("rule", "/shop", "--team=a", "--match=a").err()).contains("omit --match");
    assertThat(run("rule", "/shop", "--team=a", "--no-team").err()).contains("mutually exclusive");
    assertThat(runOk("rule", "/shop", "--no-team")).doesNotContain("TEAM");
  }

  @Test
  void emptyPrefixDoesNotStandForAllKeys() {
    runOk("rule", "--all-keys", "--keep-versions=2");

    assertThat(run("rule", "--prefix", "", "--remove").err()).contains("--all-keys");

    assertThat(server.http().get("/rules?prefix=").status()).isEqualTo(200);
    runOk("rule", "--all-keys", "--remove");
    assertThat(server.http().get("/rules?prefix=").status()).isEqualTo(404);
  }

  @Test
  void dryRunFailsForExistingViolations() {
    server.http().put("/znodes/shop/a.yml?parents=true", "\nsize: 101");

    Result result = run("rule", "/shop", "--schema", schema, "--dry-run");

    assertThat(result.status()).isEqualTo(1);
    assertThat(result.err()).contains("/shop/a.yml" + VIOLATION);
    assertThat(server.http().get("/rules?path=/shop").status()).isEqualTo(404);
  }

  @Test
  void validateChecksALocalFile() throws IOException {
    runOk("rule", "--prefix=cli/", "--schema", schema, "--format=yaml");

    assertThat(runOk("rule", "--prefix=cli/a", "--validate", file("good", "size: 1")))
        .isEqualTo("valid\n");
    Result result = run("rule", "--prefix=cli/a", "--validate", file("bad", "\nsize: 101"));
    assertThat(result.status()).isEqualTo(1);
    assertThat(result.err()).contains("bad" + VIOLATION);
  }

  @Test
  void requireRuleFailsUnlessAFormatOrSchemaApplies() throws IOException {
    runOk("rule", "/shop", "--match=*.yml", "--schema", schema);
    runOk("rule", "/shop", "--match=password", "--secret");
    String good = file("good", "size: 1");

    assertThat(runOk("rule", "/shop/a.yml", "--validate", good, "--require-rule"))
        .isEqualTo("valid\n");
    for (String target : List.of("/shpo/a.yml", "/shop/a.yaml", "/shop/password", "--prefix=x")) {
      assertThat(runOk("rule", target, "--validate", good, "--no-require-rule"))
          .isEqualTo("no format or schema applies\n");
      for (String output : List.of("--output=table", "--output=json")) {
        Result result = run("rule", target, "--validate", good, output);
        assertThat(result.status()).as(target).isEqualTo(1);
        assertThat(result.err()).contains("no format or schema applies to ");
      }
    }
  }

  @Test
  void requireRuleNeedsValidate() {
    assertThat(run("rule", "/shop", "--require-rule").err()).contains("needs --validate");
  }

  @Test
  void planAndApplyReportEveryViolation() throws IOException {
    runOk("rule", "/shop", "--schema", schema);
    file("tree/good.yml", "size: 1");
    file("tree/a.yml", "\nsize: 101");
    file("tree/sub/b.properties", "\nsize=101");
    String tree = directory.resolve("tree").toString();

    for (Result result :
        new Result[] {run("plan", tree, "/shop"), run("apply", tree, "/shop", "--yes")}) {
      assertThat(result.status()).isEqualTo(1);
      assertThat(result.err())
          .contains("/shop/a.yml" + VIOLATION, "/shop/sub/b.properties" + VIOLATION);
    }
    assertThat(server.http().get("/znodes/shop").status()).isEqualTo(404);
  }

  @Test
  void quotaIsSetShownDiagnosedAndRemoved() {
    server.http().put("/znodes/shop/a?parents=true", "x".repeat(512));
    assertThat(run("rule", "/shop", "--max-count=1", "--dry-run").status()).isEqualTo(1);

    runOk("rule", "/shop", "--max-bytes=1KB", "--max-count=9");
    runOk("rule", "/shop", "--max-count=2");

    assertThat(runOk("rule").replaceAll(" +", " "))
        .contains("/shop maxBytes 512 1024 50%", "/shop maxCount 2 2 100%");
    assertThat(run("doctor").out())
        .contains("/shop uses 100 % of its quota (2 of maxCount 2)")
        .doesNotContain("maxBytes");
    assertThat(runOk("rule", "/shop", "--no-quota", "--max-bytes=2KB"))
        .contains("2048")
        .doesNotContain("maxCount");
  }
}
