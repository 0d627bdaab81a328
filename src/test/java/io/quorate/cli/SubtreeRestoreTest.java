package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.MockMember.MockResponse;
import io.quorate.protocol.http.znode.RestorePlans;
import io.quorate.state.Command;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code restore PATH} and the undo commands, while other clients use the subtree. */
class SubtreeRestoreTest extends RecipeTestBase {

  private String apply() {
    return applyWithDelete().out();
  }

  @Test
  void undoChangesOnlyTheAppliedZnodes() throws Exception {
    set("/shop/colour", "blue");
    set("/shop/old", "x");
    String completed = "/shop/mail/ready/" + runOk("put", "/shop/mail", "completed").strip();
    Files.writeString(dir.resolve("colour"), "green");
    Files.writeString(dir.resolve("new"), "y");
    String applied = apply();
    runOk("delete", completed);
    runOk("put", "/shop/mail", "added");
    runOk("acl", "/shop/colour", "world:anyone:rwa");

    String undone = undo(applied);
    set("/shop/later", "z");

    assertThat(undone)
        .startsWith("- /shop/new\n~ /shop/colour \"green\" → \"blue\"\n+ /shop/old\nrestored");
    assertThat(undo(undone))
        .startsWith("- /shop/old\n~ /shop/colour \"blue\" → \"green\"\n+ /shop/new\nrestored");
    assertThat(runOk("take", "/shop/mail")).endsWith("added");
  }

  @Test
  void undoKeepsParentsOfOtherZnodesWithoutTheirValues() throws Exception {
    set("/shop", "");
    Files.writeString(Files.createDirectory(dir.resolve("db")).resolve("url"), "x");
    Files.writeString(dir.resolve("locked"), "x");
    String applied = apply();
    set("/shop/db/other", "y");
    lock("/shop/locked");

    undo(applied);

    assertThat(exists("/shop/db/url")).isFalse();
    assertThat(valueOf("/shop/db/other")).isEqualTo("y");
    assertThat(valueOf("/shop/locked")).isEmpty();
  }

  @Test
  void dryRunPrintsTheChangesAndWritesNothing() {
    String at = set("/shop/colour", "blue");
    set("/shop/colour", "green");

    String preview = runOk("restore", "/shop", "--at", at, "--dry-run", "--yes");

    assertThat(preview).isEqualTo("~ /shop/colour \"green\" → \"blue\"\n");
    assertThat(runOk("restore", "/shop", "--at", at, "--dry-run")).isEqualTo(preview);
    assertThat(runFailing("restore", "quorate.backup", "--data-dir", "data", "--dry-run"))
        .contains("--dry-run applies only to a running cluster");
  }

  @Test
  void undoRecreatesDeletedParents() throws Exception {
    set("/shop/db/url", "old");
    Files.writeString(Files.createDirectory(dir.resolve("db")).resolve("url"), "new");
    String applied = apply();
    runOk("delete", "-r", "/shop");

    undo(applied);

    assertThat(valueOf("/shop/db/url")).isEqualTo("old");
  }

  private static void completeNextItem(String queue) {
    var item = ok(server.http().post("/queues" + queue + "?take=1", ""));
    String query =
        "?item=%s&fence=%s".formatted(item.header("Quorate-Item"), item.header("Quorate-Fence"));
    ok(server.http().delete("/queues" + queue + query));
  }

  @Test
  void rollbackOfSettingsNeitherLosesNorRepeatsJobs() {
    runOk("put", "/shop/jobs", "completed");
    set("/shop/jobs/workers", "2");
    String at = set("/shop/pool", "10");
    completeNextItem("/shop/jobs");
    runOk("put", "/shop/jobs", "pending");
    set("/shop/jobs/workers", "0");
    set("/shop/new", "bad");
    runOk("put", "/shop/new/mail", "letter");

    Result result = run("restore", "/shop", "--at", at, "--yes");

    assertThat(result.status()).isZero();
    assertThat(result.err()).contains("/shop/jobs is a queue", "/shop/new/mail is a queue");
    assertThat(valueOf("/shop/jobs/workers")).isEqualTo("2");
    assertThat(valueOf("/shop/new")).isEmpty();
    assertThat(runOk("take", "/shop/new/mail")).endsWith("letter");
    assertThat(runOk("take", "/shop/jobs")).endsWith("pending");
    assertThat(server.http().post("/queues/shop/jobs?take=1", "").status()).isEqualTo(204);
  }

  @Test
  void rollbackOfSettingsKeepsCountersAndShedLockLocks() {
    increment("/shop/invoices");
    increment("/shop/overwritten");
    set("/shedlock/released", "held");
    String at = set("/shop/pool", "10");
    set("/shop/pool", "0");
    increment("/shop/invoices");
    increment("/shop/new/orders");
    set("/shop/overwritten", "7");
    runOk("delete", "/shedlock/released");
    set("/shedlock/payout", "held");
    server
        .http()
        .with("Content-Type", "application/vnd.quorate.shedlock")
        .put("/znodes/shop/job", "held");

    Result result = run("restore", "/", "--at", at, "--yes");

    assertThat(result.err())
        .contains(
            "/shop/invoices is", "/shop/new/orders is", "/shedlock/payout is", "/shop/job is");
    assertThat(valueOf("/shop/pool")).isEqualTo("10");
    assertThat(valueOf("/shop/overwritten")).isEqualTo("1");
    assertThat(valueOf("/shop/invoices")).isEqualTo("2");
    assertThat(valueOf("/shop/new/orders")).isEqualTo("1");
    assertThat(valueOf("/shedlock/payout")).isEqualTo(valueOf("/shop/job")).isEqualTo("held");
    assertThat(exists("/shedlock/released")).isFalse();
  }

  @Test
  void textWithTheContentTypeOfACounterIsRestored() {
    increment("/shop/invoices");
    String at = set("/shop/pool", "10");
    String write = "{'then':[{'set':'/shop/invoices','data':'hello','contentType':'%s'}]}";
    send("POST", "/txn", write.formatted(RecipeZnodes.COUNTER_MARKER));
    assertThat(valueOf("/shop/invoices")).isEqualTo("hello");

    runOk("restore", "/shop", "--at", at, "--yes");

    assertThat(valueOf("/shop/invoices")).isEqualTo("1");
  }

  @Test
  void counterIsRestoredByItsOwnPath() {
    increment("/shop/invoices");
    String at = set("/shop/pool", "10");
    increment("/shop/invoices");

    runOk("restore", "/shop/invoices", "--at", at, "--yes");

    assertThat(valueOf("/shop/invoices")).isEqualTo("1");
  }

  @Test
  void movedCounterIsStillSkippedAndIsDeliveredAsAValue() throws Exception {
    increment("/shop/old");
    String at = set("/shop/pool", "10");
    runOk("move", "/shop/old", "/shop/invoices");

    Result result = run("restore", "/shop", "--at", at, "--yes");
    runOk("pull", "/shop", dir.toString());

    assertThat(result.err()).contains("/shop/invoices is");
    assertThat(dir.resolve("invoices")).hasContent("1");
    assertThat(server.http().get("/znodes/shop/invoices").header("Content-Type"))
        .isEqualTo("application/octet-stream");
  }

  private void increment(String counter) {
    assertThat(server.http().post("/counters" + counter, "{\"add\":1}").status()).isEqualTo(200);
  }

  @Test
  void restoreKeepsBarrierRoundsAndLocksButNotTheValueOfALockedZnode() {
    send("POST", "/barriers/shop/barrier", "{'ttl':'5m','parties':1}");
    set("/shop/limit", "maxItems=1");
    String at = set("/shop/config", "good");
    send("POST", "/barriers/shop/barrier", "{'ttl':'5m','parties':1}");
    String round = valueOf("/shop/barrier");
    set("/shop/limit", "maxItems=2");
    set("/shop/config", "bad");
    lock("/shop/config");
    lock("/shop/lock");

    var restored = send("POST", "/restore", "{'path':'/shop','at':'%s'}".formatted(at)).json();

    assertThat(restored.path("skipped")).hasToString("[\"/shop/barrier\",\"/shop/lock\"]");
    assertThat(valueOf("/shop/barrier")).isEqualTo(round);
    assertThat(valueOf("/shop/config")).isEqualTo("good");
    assertThat(valueOf("/shop/limit")).isEqualTo("maxItems=1");
  }

  @Test
  void unreadableQueueIsKeptButNotNamed() {
    String at = set("/shop/pool", "10");
    String item = runOk("put", "/shop/secret", "x").strip();
    runOk("acl", "/shop/secret", "world:anyone:cd", "--allow-lockout");

    var restored = send("POST", "/restore", "{'path':'/shop','at':'%s'}".formatted(at));

    assertThat(restored.text()).doesNotContain("secret");
    assertThat(server.member.coordinator().state().find(ZPath.of("/shop/secret/ready/" + item)))
        .isNotNull();
  }

  @Test
  void itemsReturnWithADeletedQueueButNotWithADrainedOne() {
    runOk("put", "/shop/drained", "completed");
    runOk("put", "/shop/deleted", "lost");
    String at = set("/shop/pool", "10");
    completeNextItem("/shop/drained");
    for (String container : List.of("/ready", "/taken", "")) {
      server.member.submit(new Command.Reap(ZPath.of("/shop/drained" + container)));
    }
    assertThat(exists("/shop/drained")).isFalse();
    runOk("delete", "-r", "/shop/deleted");

    var restored = send("POST", "/restore", "{'path':'/shop','at':'%s'}".formatted(at)).json();

    assertThat(restored.path("skipped")).hasToString("[\"/shop/drained\"]");
    assertThat(server.http().post("/queues/shop/drained?take=1", "").status()).isEqualTo(204);
    assertThat(runOk("take", "/shop/deleted")).endsWith("lost");
  }

  @Test
  void queueIsRestoredAtItsOwnPath() {
    runOk("put", "/shop/jobs", "again");
    String at = set("/shop/pool", "10");
    completeNextItem("/shop/jobs");

    runOk("restore", "/shop/jobs", "--at", at, "--yes");

    assertThat(runOk("take", "/shop/jobs")).endsWith("again");
  }

  @Test
  void invalidChangedInIsRejected() {
    String at = set("/shop/colour", "blue");

    for (String zxid : List.of("", "soon", at, "0xffffffffff")) {
      assertThat(runFailing("restore", "/shop", "--at", at, "--changed-in", zxid))
          .contains("zxid", "BADARGUMENTS");
    }
  }

  @Test
  void planSucceedsIfIdleLockIsAcquiredMeanwhile() {
    set("/shop/colour", "blue");
    State past = server.member.coordinator().state();
    set("/shop/colour", "red");
    set("/shop/new", "x");
    lock("/shop/new/lock").release();
    lock("/shop/locks/busy").release();
    var target = RestorePlans.target(past, server.member.coordinator().state());
    List<Command.Op> plan = RestorePlans.operations(target, ZPath.of("/shop"));

    lock("/shop/locks/busy");
    server.member.submit(new Command.Multi(plan));

    assertThat(valueOf("/shop/colour")).isEqualTo("blue");
    assertThat(exists("/shop/new")).isFalse();
  }

  @Test
  void outdatedPlanIsRetriedAndMayHaveNothingLeft() throws Exception {
    var responses =
        List.of(
                new MockResponse(
                    200,
                    "{\"changes\":[{\"change\":\"delete\",\"path\":\"/shop/lock\"}]}",
                    Map.of("Quorate-Zxid", "0x2")),
                new MockResponse(
                    409,
                    "{\"code\":\"NOTEMPTY\",\"outcome\":\"not-applied\"}",
                    Map.of("Content-Type", "application/problem+json")),
                MockResponse.of(200, "{\"changes\":[]}"))
            .iterator();
    try (var member = new MockMember(request -> responses.next())) {
      Result result = runAt(member.url(), "restore", "/shop", "--at=0x1", "--yes");

      assertThat(result.err()).contains("nothing left to restore");
      assertThat(result.status()).isZero();
    }
  }

  @Test
  void copyMoveAndRestoreKeepTheEndOfADelay() {
    String item = "/mail/delayed/" + runOk("put", "/shop/mail", "x", "--delay=3h").strip();
    String at = set("/shop/colour", "blue");
    server.advance(Duration.ofHours(2));

    runOk("copy", "/shop", "/copy");
    runOk("move", "/shop", "/team");
    runOk("restore", "/shop", "--at", at, "--yes");

    for (String root : List.of("/copy", "/team", "/shop")) {
      assertThat(Duration.ofMillis(node(root + item).path("ttlMs").asLong()))
          .as(root)
          .isCloseTo(Duration.ofHours(1), Duration.ofMinutes(30));
    }
  }

  @Test
  void undoKeepsValuesStoredLaterInItsFolders() throws Exception {
    set("/shop/deleted/n", "1");
    for (String name : List.of("jobs", "idle", "hits")) {
      Files.writeString(Files.createDirectory(dir.resolve(name)).resolve("n"), "1");
    }
    String applied = apply();
    List<String> queues = List.of("/shop/jobs", "/shop/idle", "/shop/deleted");
    queues.forEach(queue -> send("PUT", "/queues" + queue, "{'maxItems':5}"));
    runOk("put", "/shop/jobs", "item");
    send("POST", "/counters/shop/hits", "{'add':7}");

    assertThat(undo(applied))
        .startsWith("- /shop/jobs/n\n- /shop/idle/n\n- /shop/hits/n\n+ /shop/deleted/n\nrestored");

    assertThat(queues).allMatch(queue -> valueOf(queue).contains("maxItems=5"));
    assertThat(valueOf("/shop/hits")).isEqualTo("7");
  }
}
