package io.quorate.protocol.http.znode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.testing.Waits;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests read freshness: historical reads, consistency levels and long polls. */
class FreshnessHttpTest extends ZnodeTestBase {
  // History

  @Test
  void historicalReadAndDiffSeeOldState() {
    String target = uniqueTarget();
    String first = http().put(target, "one").header("Quorate-Zxid");
    http().put(target + "/a", "");
    String second = http().put(target, "two").header("Quorate-Zxid");

    RawResponse old = http().get(target + "?at=" + first);
    RawResponse diff =
        http().get("/diff?path=" + path(target) + "&from=" + first + "&to=" + second);

    assertThat(old.text()).isEqualTo("one");
    assertThat(old.header("Quorate-Zxid")).isEqualTo(first);
    assertThat(childNames(http().get(target + "?view=children&at=" + first))).isEmpty();
    assertThat(childNames(http().get(target + "?view=children&at=" + second))).containsExactly("a");
    assertThat(diff.status()).as(diff.toString()).isEqualTo(200);
    assertThat(diff.json().path("changes").path(0).path("change").asString()).isEqualTo("changed");
    assertThat(diff.json().path("changes").path(0).path("before").path("data").asString())
        .isEqualTo("one");
    assertThat(diff.json().path("changes").path(1).path("change").asString()).isEqualTo("created");
    assertThat(http().get(target + "?at=0xffffff").status()).isEqualTo(400);
    assertThat(http().get("/diff?path=/&from=0x5&to=0x1").status()).isEqualTo(400);
    assertThat(http().get("/diff?path=/").status()).isEqualTo(400);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void diffAndHistoryOfAnUnreadableZnodeAreDenied(boolean isDeleted) {
    String target = uniqueTarget();
    RawHttpClient ann = http().as("ann:secret");
    String created = ann.put(target + "?acl=creator", "one").header("Quorate-Zxid");
    ann.put(target, "two");
    if (isDeleted) {
      ann.delete(target);
    }

    for (String read :
        List.of(target + "?view=history", "/diff?path=" + path(target) + "&from=" + created)) {
      assertThat(http().get(read).code()).as(read).isEqualTo("NOAUTH");
      assertThat(ann.get(read).text()).as(read).contains(isDeleted ? "deleted" : "changed");
    }
  }

  @Test
  void diffSucceedsIfOnlyAnUnchangedDescendantIsReadable() {
    String target = uniqueTarget();
    RawHttpClient ann = http().as("ann:secret");
    ann.put(target + "/public?parents=true", "");
    String acl = "[{\"scheme\":\"auth\",\"id\":\"\",\"perms\":[\"all\"]}]";
    String from = ann.put(target + "?view=acl&recursive=false", acl).header("Quorate-Zxid");
    ann.put(target, "two");

    RawResponse diff = http().get("/diff?path=" + path(target) + "&from=" + from);

    assertThat(diff.status()).as(diff.toString()).isEqualTo(200);
    assertThat(diff.json().path("changes")).isEmpty();
  }

  @Test
  void diffAndHistoryOfAnUnusedPathAreEmpty() {
    String target = uniqueTarget();
    String now = http().get("/znodes").header("Quorate-Zxid");

    assertThat(http().get(target + "?view=history").text()).isEqualTo("[]");
    assertThat(http().get("/diff?path=" + path(target) + "&from=" + now).status()).isEqualTo(200);
  }

  /** A folder's ACL does not govern its children, so a watch of such a path must start. */
  @Test
  void unusedPathBelowAPrivateFolderIsMissingAndNotDenied() {
    String folder = uniqueTarget();
    String target = folder + "/report";
    RawHttpClient ann = http().as("ann:secret");
    String from = ann.put(folder + "?acl=creator", "").header("Quorate-Zxid");
    String diff = "/diff?path=" + path(target) + "&from=" + from;

    assertThat(http().get(target).code()).isEqualTo("NONODE");
    assertThat(http().get(target + "?view=tree").code()).isEqualTo("NONODE");
    assertThat(http().get(target + "?view=history").text()).isEqualTo("[]");
    assertThat(http().get(diff).status()).isEqualTo(200);

    String open = "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"read\"]}]";
    ann.put(target + "?acl=" + URLEncoder.encode(open, UTF_8), "published");
    assertThat(http().get(diff).json().path("changes")).hasSize(1);
  }

  @Test
  void diffExcludesChangesAfterItsRange() {
    String target = uniqueTarget();
    http().put(target, "");
    http().put(target + "/a", "");
    String from = http().put(target + "/b", "one").header("Quorate-Zxid");
    String to = http().put(target + "/b", "two").header("Quorate-Zxid");
    http().put(target + "/a", "later");
    http().delete(target + "/b");

    RawResponse diff = http().get("/diff?path=" + path(target) + "&from=" + from + "&to=" + to);

    assertThat(diff.json().path("changes").findValuesAsString("path"))
        .containsExactly(path(target) + "/b");
  }

  /** The list of changed paths stays in memory until the client has read the response. */
  @Test
  void diffCountsAgainstClientMemoryBudget() {
    String target = uniqueTarget();
    String before = http().put(target, "").header("Quorate-Zxid");
    http()
        .with("Content-Type", "application/json")
        .post(
            "/txn",
            "{\"then\":[{\"create\":\"%1$sa\"},{\"create\":\"%1$sb\"},{\"create\":\"%1$sc\"}]}"
                .formatted(path(target) + "/" + "long".repeat(3_500)));
    ClientMemoryBudget budget = server.member.server.clientMemory();

    try (ClientMemoryBudget.Account unread = budget.open("127.0.0.1", Kind.REQUESTS)) {
      unread.charge(budget.memory().payloadLimitBytes() * 2 / 3);
      assertThat(http().get("/diff?from=" + before).status()).isEqualTo(429);
    }
    assertThat(http().get("/diff?from=" + before).status()).isEqualTo(200);
  }

  @Test
  void zxidOutsideHistoryReturns410() {
    var settings =
        new io.quorate.state.ClusterSettings(
            1024, 10, 1L << 20, 1_000, 40_000, 50, 600_000, 100, 32L << 20, false);
    try (WebServer shortHistory = WebServer.start(settings)) {
      for (int i = 0; i < 30; i++) {
        shortHistory.http().put("/znodes/a", "" + i);
      }

      RawResponse old = shortHistory.http().get("/znodes/a?at=0x2");
      RawResponse diff = shortHistory.http().get("/diff?from=0x2");
      RawResponse big = shortHistory.http().send("PUT", "/znodes/a", new byte[1025]);

      assertThat(old.status()).isEqualTo(410);
      assertThat(old.json().path("oldest").asString()).startsWith("0x");
      assertThat(diff.status()).isEqualTo(410);
      assertThat(big.status()).isEqualTo(413);
      assertThat(big.json().path("limit").asInt()).isEqualTo(1024);
    }
  }

  // Consistency

  @Test
  void consistencyLevelDecidesWhetherReadNeedsQuorum() {
    String target = uniqueTarget();
    String zxid = http().put(target, "x").header("Quorate-Zxid");
    server.replicator().setQuorum(false);
    server.member.pauseClock();

    RawResponse linearizable = server.member.timeOut(() -> http().get(target));
    RawResponse local = http().get(target + "?consistency=local");
    RawResponse session =
        http().with("Quorate-Min-Zxid", zxid).get(target + "?consistency=session");
    RawResponse future =
        server.member.timeOut(
            () -> http().with("Quorate-Min-Zxid", "0xffffff").get(target + "?consistency=session"));

    assertThat(linearizable.status()).isEqualTo(503);
    assertThat(linearizable.outcome()).isEqualTo("not-applied");
    assertThat(linearizable.has("Retry-After")).isTrue();
    assertThat(local.text()).isEqualTo("x");
    assertThat(session.text()).isEqualTo("x");
    assertThat(future.status()).isEqualTo(503);
  }

  @Test
  void localReadReportsStalenessAndHonoursMaxStaleness() throws Exception {
    String path = uniqueTarget();
    http().put(path, "x");
    String target = path + "?consistency=local";
    await()
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> http().get(target).has("Quorate-Staleness-Ms"));
    server.replicator().setQuorum(false);
    server.member.skip(Duration.ofMillis(201));
    assertThat(Long.parseLong(http().get(target).header("Quorate-Staleness-Ms")))
        .isGreaterThan(200);

    RawResponse tooOld = http().with("Quorate-Max-Staleness", "200ms").get(target);
    RawResponse newEnough = http().with("Quorate-Max-Staleness", "1h").get(target);

    assertThat(tooOld.status()).isEqualTo(503);
    assertThat(tooOld.json().path("code").asString()).isEqualTo("STALE");
    assertThat(tooOld.outcome()).isEqualTo("not-applied");
    assertThat(newEnough.text()).isEqualTo("x");
    assertThat(http().with("Quorate-Max-Staleness", "soon").get(target).status()).isEqualTo(400);
  }

  /** A client that means seconds would lose its znode after 30 ms. */
  @Test
  void unitlessDurationIsRejected() {
    String target = uniqueTarget();

    assertThat(http().put(uniqueTarget() + "?ttl=60000", "x").status()).isEqualTo(400);
    RawResponse rejected = http().put(target + "?ttl=30", "x");
    RawResponse broken =
        http().with("Content-Type", "application/json").post("/txn", "{\n\"then\": [{\"create\"");

    assertThat(rejected.status()).isEqualTo(400);
    assertThat(rejected.json().path("detail").asString())
        .isEqualTo("\"ttl\" needs a unit: 30s or 30ms, not \"30\"");
    assertThat(http().get(target).status()).isEqualTo(404);
    assertThat(broken.json().path("detail").asString())
        .startsWith("the body is not JSON: ")
        .endsWith(", at line 2, column 19")
        .doesNotContain("REDACTED");
  }

  // Long poll

  @Test
  void longPollReturnsOnChange() throws Exception {
    String target = uniqueTarget();
    String etag = http().put(target, "old").header("ETag");
    var poll =
        CompletableFuture.supplyAsync(
            () ->
                http()
                    .with("If-None-Match", etag)
                    .with("Prefer", "respond-async")
                    .with("Prefer", "Wait=90")
                    .get(target));
    server.awaitLongPolls(1);
    assertThat(poll.isDone()).isFalse();

    http().put(target, "new");

    assertThat(poll.get().status()).isEqualTo(200);
    assertThat(poll.get().text()).isEqualTo("new");
    assertThat(poll.get().header("Preference-Applied")).isEqualTo("wait=60");
  }

  @Test
  void longPollWithoutChangeReturns304() {
    String target = uniqueTarget();
    String etag = http().put(target, "old").header("ETag");

    RawResponse same = http().with("If-None-Match", etag).with("Prefer", "wait=1").get(target);
    RawResponse absent =
        http().with("If-None-Match", "\"0x0\"").with("Prefer", "wait=1").get("/znodes/absent");
    RawResponse known =
        http().with("If-None-Match", "\"0x0\"").with("Prefer", "wait=9").get(target);

    assertThat(same.status()).isEqualTo(304);
    assertThat(same.header("ETag")).isEqualTo(etag);
    assertThat(same.header("Preference-Applied")).isEqualTo("wait=1");
    assertThat(absent.status()).isEqualTo(304);
    assertThat(absent.header("ETag")).isEqualTo("\"0x0\"");
    assertThat(known.status()).isEqualTo(200);
  }

  @Test
  void longPollSeesCreationAndDeletion() throws Exception {
    String target = uniqueTarget();
    var creation =
        CompletableFuture.supplyAsync(
            () -> http().with("If-None-Match", "\"0x0\"").with("Prefer", "wait=30").get(target));
    server.awaitLongPolls(1);
    String etag = http().put(target, "born").header("ETag");
    RawResponse created = creation.get();
    var deletion =
        CompletableFuture.supplyAsync(
            () -> http().with("If-None-Match", etag).with("Prefer", "wait=30").get(target));
    server.awaitLongPolls(1);
    http().delete(target);

    assertThat(created.status()).isEqualTo(200);
    assertThat(created.text()).isEqualTo("born");
    assertThat(deletion.get().status()).isEqualTo(404);
  }

  @Test
  void longPollSeesChildrenAndAclChanges() throws Exception {
    String target = uniqueTarget();
    http().put(target, "");
    String childrenEtag = http().get(target + "?view=children").header("ETag");
    String aclEtag = http().get(target + "?view=acl").header("ETag");
    var childrenPoll =
        CompletableFuture.supplyAsync(
            () ->
                http()
                    .with("If-None-Match", childrenEtag)
                    .with("Prefer", "wait=30")
                    .get(target + "?view=children"),
            Thread::startVirtualThread);
    var aclPoll =
        CompletableFuture.supplyAsync(
            () ->
                http()
                    .with("If-None-Match", aclEtag)
                    .with("Prefer", "wait=30")
                    .get(target + "?view=acl"),
            Thread::startVirtualThread);
    server.awaitLongPolls(2);
    http().put(target, "data is not a child");
    http().put(target + "/a", "");
    http()
        .put(
            target + "?view=acl", "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"all\"]}]");

    assertThat(childNames(childrenPoll.get())).containsExactly("a");
    assertThat(aclPoll.get().json().path("aversion").asInt()).isEqualTo(1);
  }
}
