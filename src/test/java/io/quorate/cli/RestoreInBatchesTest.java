package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.znode.RestorePlans;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** {@code restore --in-batches}, and the requests that it consists of. */
class RestoreInBatchesTest extends RecipeTestBase {
  private static final String LARGE = "x".repeat(1_000_000);

  @Test
  void interruptedRestoreEndsWithTheOldAclsAndCounters() {
    set("/outer/app", "");
    createFolder("/outer/app/frozen", 15_100);
    send("POST", "/txn", "{'then':[{'sequence':'/outer/app/frozen','next':20000}]}");
    runOk("acl", "--no-recursive", "/outer/app/frozen", "world:anyone:rda");
    runOk("acl", "--no-recursive", "/outer", "world:anyone:rda");
    String exported = runOk("export", "/outer", "-");
    String at = set("/shop", "");
    deleteInBatches("/outer");
    String restore = "restore /outer/app --yes --at " + at;

    assertThat(runLine(restore).err()).contains("TOOLARGE", "pass --in-batches");
    assertThat(restoreOnce("/outer/app", at).path("remainingTransactions").asInt()).isEqualTo(3);
    Result repeated = runLine(restore + " --in-batches");

    String undo = repeated.out().split("to undo: ", 2)[1].strip();
    assertThat(repeated.err())
        .containsSubsequence(undo, "1 of 3 transactions", "3 of 3 transactions");
    assertThat(runOk("export", "/outer", "-").equals(exported)).isTrue();
    assertThat(runOk((restore + " --in-batches").split(" "))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"historyEvents, 5", "historySize, 5MB"})
  void restoreThatWouldDisplaceItsHistoryNamesASufficientSetting(String setting, String limit) {
    String root = "/" + setting;
    String at = replaceLargeValues(root);
    String original = server.http().get("/cluster/settings").json().path(setting).asString();
    changeSetting(setting, limit);
    try {
      RawResponse rejected = post(root, at, "");

      assertThat(rejected.code()).isEqualTo("TOOLARGE");
      assertThat(post(root, at, ",'dryRun':true").code()).isEqualTo("TOOLARGE");
      assertThat(valueOf(root + "/a")).isEmpty();

      changeSetting(setting, rejected.text().split(setting + " to ", 2)[1].split(" ", 2)[0]);

      assertThat(restoreOnce(root, at).path("remainingTransactions").asInt()).isEqualTo(1);
      assertThat(restoreOnce(root, at).path("remainingTransactions").asInt()).isZero();
      assertThat(restoreOnce(root, at).path("changes")).isEmpty();
    } finally {
      changeSetting(setting, original);
    }
  }

  @Test
  void restoreThatWouldDisplaceItsKeptVersionsIsRejected() {
    runOk("rule", "/kept", "--keep-versions=2");
    String at = replaceLargeValues("/kept");
    String original =
        server.http().get("/cluster/settings").json().path("historyEvents").asString();
    changeSetting("historyEvents", "0");
    changeSetting("historyEvents", original);

    assertThat(post("/kept", at, "").text()).contains("TOOLARGE", "keepVersions");
    assertThat(valueOf("/kept/a")).isEmpty();

    runOk("rule", "/kept", "--keep-versions=3");

    assertThat(restoreOnce("/kept", at).path("remainingTransactions").asInt()).isEqualTo(1);
    assertThat(restoreOnce("/kept", at).path("remainingTransactions").asInt()).isZero();
    assertThat(valueOf("/kept/c")).hasSameSizeAs(LARGE);
  }

  @Test
  void batchOfAPausedMemberFailsAfterAnotherRun() {
    set("/paused/quiet", "old");
    String at = set("/paused/busy", "old");
    State old = server.member.coordinator().state();
    set("/paused/quiet", "bad");
    set("/paused/busy", "bad");
    var view = RestorePlans.target(old, server.member.coordinator().state());
    var batch = RestorePlans.guardedBatch(view, ZPath.of("/paused"));

    set("/paused/busy", "worse");
    assertThat(predict(batch)).isInstanceOf(Outcome.MultiResult.class);

    restoreOnce("/paused", at);
    set("/paused/busy", "new");
    assertThat(predict(batch))
        .isInstanceOfSatisfying(
            Outcome.MultiRejected.class,
            failed -> assertThat(failed.rejection().code()).isEqualTo(ErrorCode.BADVERSION));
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

  private static void changeSetting(String name, String value) {
    String json = value.matches("\\d+") ? value : "'" + value + "'";
    send("PATCH", "/cluster/settings", "{'%s':%s}".formatted(name, json));
  }

  private static Outcome predict(List<Command.Op> batch) {
    var author = new HttpCaller(List.of(Identity.SUPER), true).author(0);
    return StateMachine.predict(
        server.member.coordinator().state(), Submission.of(author, new Command.Multi(batch)));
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
