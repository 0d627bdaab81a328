package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** {@code restore --in-batches}, and the requests that it consists of. */
class RestoreInBatchesTest extends RecipeTestBase {
  private static final String LARGE = "x".repeat(1_000_000);

  @Test
  void interruptedRestoreEndsWithTheOldAclsAndCounters() {
    set("/outer/app", "");
    createFolder("/outer/app/frozen", 15_100);
    send("POST", "/txn", "{'then':[{'sequence':'/outer/app/frozen','next':20000}]}");
    runOk("acl", "/outer/app/frozen", "world:anyone:rda");
    runOk("acl", "/outer", "world:anyone:rda");
    String exported = runOk("export", "/outer", "-");
    String at = set("/shop", "");
    deleteInBatches("/outer");
    String restore = "restore /outer/app --yes --at " + at;

    assertThat(runLine(restore).err()).contains("TOOLARGE", "pass --in-batches");
    assertThat(restoreOnce("/outer/app", at).path("remainingTransactions").asInt()).isEqualTo(3);
    Result repeated = runLine(restore + " --in-batches");

    assertThat(repeated.err()).contains("1 of 3 transactions", "3 of 3 transactions");
    assertThat(runOk("export", "/outer", "-").equals(exported)).isTrue();
    assertThat(runOk((restore + " --in-batches").split(" "))).isEmpty();
  }

  @Test
  void restoreThatDisplacesItsHistoryIsFinishedInOneRequest() {
    List<String> paths = List.of("/shop/a", "/shop/b", "/shop/c", "/shop/d", "/shop/e");
    paths.forEach(path -> set(path, LARGE));
    String at = set("/shop", "");
    paths.forEach(path -> set(path, ""));
    for (int i = 0; retainedAfter() < Long.decode(at) - 5; i++) {
      set("/copy", i + LARGE);
    }

    JsonNode restored = restoreOnce("/shop", at);

    assertThat(restored.path("transactions")).hasSize(3);
    assertThat(restored.path("changes")).hasSize(5);
    assertThat(restored.path("remainingTransactions").asInt()).isZero();
  }

  @Test
  void violationInTheLastBatchPreventsAllWrites() {
    String at = replaceLargeValues("/ruled");
    set("/ruled/z", "{}");
    runOk("rule", "/ruled", "--match=z", "--format=json");

    assertThat(post("/ruled", at, "").code()).isEqualTo("INVALIDVALUE");
    assertThat(post("/ruled", at, ",'dryRun':true").code()).isEqualTo("INVALIDVALUE");
    assertThat(valueOf("/ruled/a")).isEmpty();
  }

  @Test
  void widerAccessInTheLastBatchPreventsAllWrites() {
    String at = replaceLargeValues("/private");
    runOk("acl", "/private/z", "auth::all", "--user=ann:pw");
    String body = "{\"path\":\"/private\",\"at\":\"%s\",\"inBatches\":true,\"keepAcls\":false}";

    var rejected =
        server
            .http()
            .as("ann:pw")
            .with("Content-Type", "application/json")
            .post("/restore", body.formatted(at));

    assertThat(rejected.code()).isEqualTo("WIDERACCESS");
    assertThat(valueOf("/private/a")).isEmpty();
  }

  @Test
  void eachRequestNeedsTheFencingToken() {
    String at = replaceLargeValues("/shop");
    Lock lock = lock("/team");
    var fenced =
        server
            .http()
            .with("Content-Type", "application/json")
            .with("Quorate-Holding", "/team@" + lock.fence());
    String body = "{\"path\":\"/shop\",\"at\":\"%s\",\"inBatches\":true}".formatted(at);

    ok(fenced.post("/restore", body));
    lock.release();

    assertThat(fenced.post("/restore", body).status()).isEqualTo(412);
    assertThat(valueOf("/shop/c")).isEmpty();
  }

  @Test
  void deletedQueueReturnsInOneTransactionAndALiveOneStays() {
    createQueue("/jobs/deleted", 5_100);
    runOk("put", "/jobs/live", "old");
    String at = set("/jobs/z", "1");
    deleteInBatches("/jobs/deleted");
    runOk("put", "/jobs/live", "new");
    set("/jobs/z", "2");

    JsonNode first = restoreOnce("/jobs", at);

    assertThat(first.path("skipped").toString()).isEqualTo("[\"/jobs/live\"]");
    assertThat(childCount("/jobs/deleted/ready")).isEqualTo(5_101);
    assertThat(childCount("/jobs/live/ready")).isEqualTo(2);
  }

  @Test
  void largeDeletedQueueIsRestoredByItsOwnPath() {
    createQueue("/mail/out", 10_100);
    String at = set("/shop", "");
    deleteInBatches("/mail");
    String options = " --yes --in-batches --at " + at;

    assertThat(runLine("restore /mail" + options).err())
        .contains("/mail/out", "restore that path first");
    assertThat(runLine("restore /mail/out" + options).status()).isZero();
    assertThat(childCount("/mail/out/ready")).isEqualTo(10_101);
  }

  /** Returns the zxid at which {@code root} had values for two transactions, the last in z. */
  private static String replaceLargeValues(String root) {
    List<String> paths = List.of(root + "/a", root + "/b", root + "/c");
    paths.forEach(path -> set(path, LARGE));
    String at = set(root + "/z", "{");
    paths.forEach(path -> set(path, ""));
    return at;
  }

  private static long retainedAfter() {
    return server.member.coordinator().state().history().retainedAfter();
  }

  private static void createQueue(String path, int furtherItems) {
    String name = runOk("put", path, "first").strip();
    var items = new ArrayList<String>();
    for (int i = 1; i <= furtherItems; i++) {
      items.add("/" + name.substring(0, name.length() - 10) + "%010d".formatted(i));
    }
    createAll(path + "/ready", items);
  }

  private static void deleteInBatches(String path) {
    Result deleted = run("delete", "-r", path, "--in-batches");
    assertThat(deleted.status()).as(deleted.err()).isZero();
  }

  private static JsonNode restoreOnce(String path, String at) {
    return ok(post(path, at, "")).json();
  }

  private static RawResponse post(String path, String at, String fields) {
    String body = "{'path':'%s','at':'%s','inBatches':true%s}".formatted(path, at, fields);
    return server
        .http()
        .with("Content-Type", "application/json")
        .post("/restore", body.replace('\'', '"'));
  }
}
