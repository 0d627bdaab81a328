package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests transfers that need several transactions, and dry runs of writes that must fail. */
class SubtreeDryRunTest extends CliTestBase {
  private static final String READ_ONLY = "\"acl\":[{\"scheme\":\"world\",\"perms\":[\"read\"]}]";

  @TempDir Path directory;

  @Test
  void invalidLineAfterTheFirstTransactionPreventsAllWrites() throws IOException {
    List<String> lines = lines(5_100);
    lines.add("{\"path\":\"b\",\"ttl\":\"never\"}");

    Result rejected = run("import", write(lines), "/half");

    assertThat(rejected.err()).contains("line 5101 of ", "(/half/b)", "nothing was written");
    assertThat(server.http().get("/znodes/half").status()).isEqualTo(404);
  }

  @Test
  void planRejectsAValueThatWillExpire() throws IOException {
    server.http().put("/znodes/expiring/colour?parents=true&ttl=1h", "blue");
    Files.writeString(directory.resolve("colour"), "green");

    Result plan = run("plan", directory.toString(), "/expiring");

    assertThat(plan.status()).isOne();
    assertThat(plan.err()).contains("/expiring/colour stays a TTL znode, but is persistent");
  }

  @Test
  void readOnlyFolderIsFilledInSeveralTransactions() throws IOException {
    List<String> lines = lines(5_100);
    lines.addFirst("{\"path\":\"\",\"sequence\":9000," + READ_ONLY + "}");
    lines.add("{\"path\":\"last\"," + READ_ONLY + "}");
    lines.add("{\"path\":\"last/unlisted/leaf\"}");

    Result imported = run("import", write(lines), "/frozen", "--user=ann:pw");

    assertThat(imported.out())
        .as(imported.err())
        .contains("5103 to create", "imported, in 2 transactions");
    assertThat(imported.err()).contains("1 of 2 transactions");
    assertThat(runOk("acl", "/frozen") + runOk("acl", "/frozen/last"))
        .isEqualTo("world:anyone:r\n".repeat(2));
    assertThat(runOk("ls", "/frozen/last/unlisted")).isEqualTo("leaf\n");
    assertThat(runOk("import", write(lines), "/frozen"))
        .isEqualTo("0 to create, 0 to change, 0 to delete\n");
  }

  @Test
  void interruptedImportOfAReadOnlyFolderContinues() throws IOException {
    var lines = new ArrayList<>(List.of("{\"path\":\"a\"," + READ_ONLY + "}"));
    for (int i = 0; i < 5; i++) {
      lines.add("{\"path\":\"a/%d\",\"data\":\"%s\"}".formatted(i, "x".repeat(900_000)));
    }
    runOk("set", "/resumed", "");
    String file = write(lines);

    String stopped =
        runInterrupted("/resumed/a/3", "/resumed/a/4", () -> run("import", file, "/resumed")).err();
    String continued = runOk("import", write(lines), "/resumed");

    assertThat(stopped)
        .contains("to undo: ", "stopped after 2 transactions", "Run the command again");
    assertThat(continued).contains("~ /resumed/a (ACL)", "1 to create, 1 to change");
    assertThat(runOk("acl", "/resumed/a")).isEqualTo("world:anyone:r\n");
  }

  @Test
  void planReportsDifferencesInItsExitStatusOnRequest() throws IOException {
    Files.writeString(directory.resolve("colour"), "blue");

    assertThat(run("plan", directory.toString(), "/shop").status()).isZero();
    assertThat(run("plan", directory.toString(), "/shop", "--exit-code").status()).isEqualTo(3);
    runOk("apply", directory.toString(), "/shop", "--yes");
    assertThat(run("plan", directory.toString(), "/shop", "--exit-code").status()).isZero();
  }

  @Test
  void fileMapsToTheExistingSpellingOfItsName() throws IOException {
    runOk("set", "/shop/cafe\u0301/menu", "old", "--parents");
    Files.writeString(Files.createDirectory(directory.resolve("caf\u00e9")).resolve("menu"), "new");

    assertThat(runOk("apply", directory.toString(), "/shop", "--delete", "--yes"))
        .contains("0 to create, 1 to change, 0 to delete");
    assertThat(runOk("get", "/shop/cafe\u0301/menu")).isEqualTo("new");
  }

  @Test
  void deepTreeIsImportedInSeveralTransactions() throws IOException {
    var lines = new ArrayList<String>();
    for (int depth = 1; depth <= 105; depth++) {
      String data = depth > 102 ? "x".repeat(1_000_000) : "x";
      lines.add("{\"path\":\"%s\",\"data\":\"%s\"}".formatted("/a".repeat(depth), data));
    }

    assertThat(run("import", write(lines), "/deep").out()).contains("imported, in 2 transactions");
  }

  @Test
  void missingPermissionFailsImportDryRunAndIsReportedByPlan() throws IOException {
    runOk("set", "/locked", "");
    runOk("acl", "/locked", "world:anyone:r");

    Result dryRun = run("import", write(lines(1)), "/locked", "--dry-run");
    Result plan = run("plan", directory.toString(), "/locked");

    assertThat(dryRun.status()).isEqualTo(1);
    assertThat(dryRun.err()).contains("line 1 of ", "NOAUTH");
    assertThat(plan.status()).as("a preview needs no write permission").isZero();
    assertThat(plan.err()).contains("apply needs other credentials", "NOAUTH");
  }

  @Test
  void planFailsForFileThatApplyCannotWrite() throws IOException {
    Files.writeString(directory.resolve("large"), "x".repeat(1_100_000));

    Result plan = run("plan", directory.toString(), "/shop");

    assertThat(plan.status()).isEqualTo(1);
    assertThat(plan.err()).contains("/shop/large");
  }

  @Test
  void importUpdatesContentTypeOfUnchangedValue() throws IOException {
    runOk("set", "/shop", "{}");

    String line = "{\"path\":\"\",\"data\":\"{}\",\"contentType\":\"application/json\"}";
    runOk("import", write(List.of(line)), "/shop");

    assertThat(server.http().get("/znodes/shop").header("Content-Type"))
        .isEqualTo("application/json");
  }

  @Test
  void invalidLineThatQuotesDryRunFailsTheDryRun() throws IOException {
    String line = "{\"path\":\"a\",\"ttl\":\"dryRun\"}";

    Result result = run("import", write(List.of(line)), "/quoted", "--dry-run");

    assertThat(result.status()).isEqualTo(1);
    assertThat(result.err()).contains("line 1 of ", "\"dryRun\"");
  }

  private static List<String> lines(int count) {
    var lines = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      lines.add("{\"path\":\"k" + i + "\",\"data\":\"v\"}");
    }
    return lines;
  }

  private String write(List<String> lines) throws IOException {
    return Files.write(directory.resolve("export"), lines).toString();
  }
}
