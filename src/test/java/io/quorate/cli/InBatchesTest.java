package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.ConnectionSettings;
import io.quorate.cli.subtree.TransactionBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code apply} and {@code delete} with {@code --in-batches}. A test member deletes 50 at once. */
class InBatchesTest extends RecipeTestBase {
  private static final String LARGE = "x".repeat(900_000);

  @Test
  void applyBeyondTheOperationLimitNamesTheOptionAndCanBeUndone() throws IOException {
    createFolder("/many", 0);
    createFolder("/many/old", 10_100);
    Files.writeString(dir.resolve("new"), "1");
    String line = dir + " /many --delete";

    assertThat(runLine("apply --yes " + line).err()).contains("TOOLARGE", "--in-batches");
    assertThat(runLine("plan " + line).err()).contains("TOOLARGE", "--in-batches");
    assertThat(runLine("plan --in-batches " + line).status()).isZero();
    assertThat(childCount("/many/old")).isEqualTo(10_100);

    Result applied = runLine("apply --yes --in-batches " + line);

    assertThat(applied.err()).contains("1 of 3 transactions", "3 of 3 transactions");
    assertThat(runOk("ls", "/many")).isEqualTo("new\n");

    Result undone = runLine(applied.out().split("to undo: quorate ", 2)[1].strip() + " --yes");

    assertThat(undone.status()).as(undone.err()).isZero();
    assertThat(runOk("ls", "/many")).isEqualTo("old\n");
    assertThat(childCount("/many/old")).isEqualTo(10_100);
  }

  @Test
  void applyBeyondTheBodyLimitNamesTheOption() throws IOException {
    writeLargeFiles();

    assertThat(runLine("apply --yes " + dir + " /shop").err()).contains("TOOLARGE", "--in-batches");
    assertThat(apply("/shop").out()).contains("applied, in 3 transactions");
    assertThat(apply("/shop").out()).isEqualTo("0 to create, 0 to change, 0 to delete\n");
  }

  @Test
  void violationInTheLastBatchPreventsAllWrites() throws IOException {
    writeLargeFiles();
    Files.writeString(dir.resolve("z.json"), "{");
    runOk("rule", "/ruled", "--match=*.json", "--format=json");

    assertThat(apply("/ruled").err()).contains("/ruled/z.json", "INVALIDVALUE");
    assertThat(exists("/ruled/f0")).isFalse();
  }

  @Test
  void interruptedApplyContinuesWhenRepeated() throws IOException {
    writeLargeFiles();
    set("/limited", "");

    Result stopped = runInterrupted("/limited/f3", "/limited/f4", () -> apply("/limited"));

    assertThat(stopped.status()).isOne();
    assertThat(stopped.err()).contains("stopped after 2 transactions", "Run the command again");
    assertThat(apply("/limited").out()).contains("1 to create, 0 to change");
    assertThat(childCount("/limited")).isEqualTo(5);
  }

  @Test
  void undoThatAnInterruptedApplyHasPrintedFirstAlsoRevertsItsContinuation() throws IOException {
    writeLargeFiles();
    set("/deployed/f0", "old");

    Result stopped = runInterrupted("/deployed/f3", "/deployed/f4", () -> apply("/deployed"));
    Result continued = apply("/deployed");
    String firstLine = stopped.err().lines().findFirst().orElseThrow();
    Result undone = runLine(firstLine.split("to undo: quorate ", 2)[1] + " --yes");

    assertThat(continued.err()).contains("use the undo that the first run printed");
    assertThat(undone.status()).as(undone.err()).isZero();
    assertThat(runOk("tree", "/deployed")).isEqualTo("/deployed\n└── f0 = old\n");
  }

  @Test
  void changeOfOneFileInAFolderBeyondTheBodyLimitIsAtomic() throws IOException {
    writeLargeFiles();
    apply("/large");
    Files.writeString(dir.resolve("f3"), "y" + LARGE.substring(1));

    assertThat(runOk("apply", dir.toString(), "/large", "--yes"))
        .contains("~ /large/f3", "0 to create, 1 to change", "applied at zxid");
    assertThat(valueOf("/large/f3")).startsWith("yx").hasSameSizeAs(LARGE);
  }

  @Test
  void deleteOfALargeSubtreeNamesTheOptionAndKeepsItsLockUntilTheEnd() {
    createFolder("/queue", 0);
    createFolder("/queue/ready", 5_100);
    String holding = " --holding /queue/z@" + lock("/queue/z").fence();

    assertThat(runLine("delete -r /queue").err()).contains("TOOLARGE", "--in-batches");
    assertThat(runLine("delete /queue --in-batches").err()).contains("requires --recursive");
    assertThat(runLine("delete -r /queue --in-batches -v 7").err()).contains("BADVERSION");
    assertThat(runLine("delete -r /queue --in-batches --holding /queue/z@0x1").status()).isOne();
    assertThat(childCount("/queue/ready")).isEqualTo(5_100);

    Result deleted = runLine("delete -r /queue --in-batches -v 0" + holding);

    assertThat(deleted.out()).as(deleted.err()).isEqualTo("deleted, in 3 transactions\n");
    assertThat(deleted.err()).startsWith("quorate: to undo: quorate restore /queue --at 0x");
    assertThat(exists("/queue")).isFalse();
  }

  @Test
  void missingPermissionInTheLastBatchPreventsAllDeletes() {
    createFolder("/guarded", 5_100);
    set("/guarded/a/kept", "1");
    runOk("acl", "--no-recursive", "/guarded/a", "world:anyone:ra");

    assertThat(runLine("delete -r /guarded --in-batches").err()).contains("NOAUTH");
    assertThat(childCount("/guarded")).isEqualTo(5_101);
  }

  @Test
  void batchOfDeletesSkipsAFolderThatAConsumerIsDraining() {
    createAll("/shop", List.of("", "/ready", "/ready/1", "/taken", "/taken/2"));
    var deletes = new TransactionBuilder("/txn", path -> new byte[0], path -> path);
    List.of("/shop/taken/3", "/shop/taken/2", "/shop/ready/1").forEach(deletes::prune);

    deletes.commit(new CliClient(ConnectionSettings.of(url(), null, Map.of(), Map.of())));

    assertThat(childCount("/shop/ready")).isZero();
    assertThat(childCount("/shop/taken")).isOne();
  }

  private void writeLargeFiles() throws IOException {
    for (int i = 0; i < 5; i++) {
      Files.writeString(dir.resolve("f" + i), LARGE);
    }
  }

  private Result apply(String path) {
    return run("apply", dir.toString(), path, "--yes", "--in-batches");
  }
}
