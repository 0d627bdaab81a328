package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Combines rules with concurrent changes, subtree commands, purges, exports and backups. */
class RuleInteractionsTest {
  private static WebServer server;

  @TempDir Path directory;

  @BeforeAll
  static void start() {
    server = WebServer.start();
  }

  private static RawHttpClient http() {
    return server.http().with("Content-Type", "application/json");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static Result cli(String... arguments) {
    return CliTestBase.runAt("http://127.0.0.1:" + server.port, arguments);
  }

  private static String succeed(String... arguments) {
    Result result = cli(arguments);
    assertThat(result.status()).as(result.err()).isZero();
    return result.out() + result.err();
  }

  private static String put(String path, String value) {
    return http().put("/znodes" + path + "?parents=true", value).header("Quorate-Zxid");
  }

  private static void putKey(String key, String value) {
    http().post("/txn", "{\"then\":[{\"put\":\"%s\",\"value\":\"%s\"}]}".formatted(key, value));
  }

  @Test
  void outdatedRuleChangeGets412() {
    for (String rules : List.of("/rules?path=/team", "/rules?prefix=team/")) {
      RawHttpClient ifAbsent = http().with("If-None-Match", "*");
      assertThat(ifAbsent.put(rules, "{}").status()).isEqualTo(200);
      RawHttpClient ifUnchanged = http().with("If-Match", http().get(rules).header("ETag"));
      assertThat(ifUnchanged.put(rules, "{\"secret\":true}").status()).isEqualTo(200);

      assertThat(
              List.of(
                  ifAbsent.put(rules, "{}"),
                  ifUnchanged.put(rules, "{}"),
                  ifUnchanged.put(rules + "&dryRun=true", "{}"),
                  ifUnchanged.delete(rules)))
          .extracting(RawResponse::status)
          .containsOnly(412);
      assertThat(http().get(rules).text()).contains("\"secret\":true");
    }
  }

  @Test
  void foldersUnderAPatternAreCopiedImportedAndRestored() {
    String export = directory.resolve("export").toString();
    http().put("/rules?path=/f", "{\"match\":\"prod/**\",\"format\":\"json\"}");
    put("/f/prod/shop/emptied/old", "1");
    http().delete("/znodes/f/prod/shop/emptied/old");
    String zxid = put("/f/prod/shop/flags", "{}");

    succeed("copy", "/f/prod/shop", "/f/prod/copy");
    succeed("export", "/f/prod/shop", export);
    succeed("import", export, "/f/prod/imported", "--dry-run");
    succeed("import", export, "/f/prod/imported");
    http().delete("/znodes/f/prod/shop?recursive=true");
    succeed("restore", "/f/prod/shop", "--at", zxid, "--yes");

    assertThat(succeed("rule", "/f", "--match=prod/**", "--format=json", "--dry-run"))
        .contains("3 checked, 0 invalid");
    assertThat(http().put("/znodes/f/prod/empty", "").status()).isEqualTo(422);
  }

  @Test
  void dryRunsReportTheViolation() throws IOException {
    put("/draft", "{broken");
    http().put("/rules?path=/checked", "{\"format\":\"json\"}");
    Path file = Files.writeString(directory.resolve("export"), "{\"path\":\"\",\"data\":\"{\"}");

    assertThat(cli("copy", "/draft", "/checked", "--dry-run").err()).contains("INVALIDVALUE");
    assertThat(cli("import", file.toString(), "/checked", "--dry-run").err())
        .contains("INVALIDVALUE");
  }

  @Test
  void purgeCountsEachErasedValueOnceAndFailsForNone() {
    http().put("/rules?path=/purged", "{\"keepVersions\":5}");
    for (String value : List.of("first", "second", "current")) {
      put("/purged", value);
      putKey("purged", value);
    }

    assertThat(succeed("purge", "/purged", "--yes")).contains("erased: 2");
    assertThat(succeed("purge", "--key=purged", "--yes")).contains("erased: 2");
    Result again = cli("purge", "/purged", "--yes");
    assertThat(again.status()).isEqualTo(1);
    assertThat(again.err()).contains("nothing was erased");
  }

  @Test
  void exportedSecretStaysPrivateWhereNoRuleMasksIt() throws IOException {
    http().put("/rules?path=/vault", "{\"secret\":true}");
    put("/vault/password", "hunter2");
    Path file = Files.writeString(directory.resolve("export"), "an earlier export");

    succeed("export", "/vault", file.toString());

    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    Result rejected = cli("import", file.toString(), "/staging");
    assertThat(rejected.out() + rejected.err())
        .contains("would be unmasked")
        .doesNotContain("hunter2");
    assertThat(succeed("import", file.toString(), "/staging", "--allow-wider-access"))
        .doesNotContain("hunter2");
    assertThat(http().get("/znodes/staging/password").text()).isEqualTo("hunter2");
    Files.writeString(file, Files.readString(file).replace("\"hunter2\"", "hunter2"));
    assertThat(cli("import", file.toString(), "/staging").err())
        .contains("line 2")
        .doesNotContain("hunter2");
  }

  @Test
  void backupHasNoReplacedValueOfAKey() {
    putKey("password", "tiger-lily");
    putKey("password", "snow-drop");

    assertThat(http().as("admin:secret").get("/backup").text())
        .contains("snow-drop")
        .doesNotContain("tiger-lily");
  }
}
