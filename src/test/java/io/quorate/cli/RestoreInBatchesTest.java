package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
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
  void restoreThatHasDisplacedItsHistorySurvivesAConflict() {
    createFolder("/busy", 15_100);
    String at = set("/shop", "");
    deleteInBatches("/busy");
    JsonNode retention = server.http().get("/cluster/settings").json().path("historyEvents");
    send("PATCH", "/cluster/settings", "{'historyEvents':16000}");
    try {
      var restore =
          CompletableFuture.supplyAsync(
              () -> runLine("restore /busy --yes --in-batches --at " + at));
      while (!restore.isDone() && !exists("/busy")) {
        Thread.onSpinWait();
      }
      set("/busy/n9999", "v"); // in the last batch

      assertThat(restore.join().status()).as(restore.join().err()).isZero();
      assertThat(childCount("/busy")).isEqualTo(15_100);
    } finally {
      send("PATCH", "/cluster/settings", "{'historyEvents':" + retention + "}");
    }
  }

  @Test
  void undoIncludesTheBatchesOfALostResponse() throws IOException {
    createFolder("/lost", 10_100);
    String at = set("/shop", "");
    deleteInBatches("/lost");
    HttpServer proxy = proxyThatLosesTheFirstWriteResponse();
    Result restored;
    try {
      String address = "http://127.0.0.1:" + proxy.getAddress().getPort();
      restored = runAt(address, "restore", "/lost", "--yes", "--in-batches", "--at", at);
    } finally {
      proxy.stop(0);
    }
    assertThat(restored.status()).as(restored.err()).isZero();

    Result undone = runLine(restored.out().split("to undo: quorate ", 2)[1].strip() + " --yes");

    assertThat(undone.status()).as(undone.err()).isZero();
    assertThat(exists("/lost")).isFalse();
  }

  @Test
  void queueAtTheRootReturnsInOneRequest() {
    createQueue("/orders", 5_100);
    String at = set("/shop", "");
    deleteInBatches("/orders");

    JsonNode restored = restoreOnce("/orders", at);

    assertThat(restored.path("transactions")).hasSize(2);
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

  private static HttpServer proxyThatLosesTheFirstWriteResponse() throws IOException {
    var hasLostOne = new AtomicBoolean();
    var proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext(
        "/",
        exchange -> {
          try (exchange) {
            RawResponse response =
                server
                    .http()
                    .with("Content-Type", "application/json")
                    .send(
                        exchange.getRequestMethod(),
                        exchange.getRequestURI().toString(),
                        exchange.getRequestBody().readAllBytes());
            if (!response.text().contains("\"transactions\"") || hasLostOne.getAndSet(true)) {
              exchange.getResponseHeaders().add("Quorate-Zxid", response.header("Quorate-Zxid"));
              exchange.sendResponseHeaders(response.status(), response.body().length);
              exchange.getResponseBody().write(response.body());
            }
          }
        });
    proxy.start();
    return proxy;
  }

  private static long retainedAfter() {
    return server.member.coordinator().state().history().retainedAfter();
  }

  private static void createQueue(String path, int furtherItems) {
    String name = runOk("put", path, "first").strip();
    String prefix = name.substring(0, name.length() - 10);
    long first = Long.parseLong(name.substring(prefix.length()), 16);
    var items = new ArrayList<String>();
    for (int i = 1; i <= furtherItems; i++) {
      items.add("/" + prefix + "%010x".formatted(first + i));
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
