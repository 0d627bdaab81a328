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
    Files.writeString(directory.resolve("colour"), "blue");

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

    assertThat(runOk("import", write(lines), "/frozen", "--user=ann:pw"))
        .contains("5103 to create")
        .endsWith("imported, in 2 transactions\n");

    assertThat(runOk("acl", "/frozen") + runOk("acl", "/frozen/last"))
        .isEqualTo("world:anyone:r\n".repeat(2));
    assertThat(runOk("ls", "/frozen/last/unlisted")).isEqualTo("leaf\n");
  }

  @Test
  void deepTreeIsImportedInSeveralTransactions() throws IOException {
    var lines = new ArrayList<String>();
    for (int depth = 1; depth <= 105; depth++) {
      String data = depth > 102 ? "x".repeat(1_000_000) : "x";
      lines.add("{\"path\":\"%s\",\"data\":\"%s\"}".formatted("/a".repeat(depth), data));
    }

    assertThat(runOk("import", write(lines), "/deep")).endsWith("in 2 transactions\n");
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
