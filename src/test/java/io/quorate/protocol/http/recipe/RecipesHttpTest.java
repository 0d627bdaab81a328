package io.quorate.protocol.http.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests groups, queues, counters and barriers over HTTP. */
class RecipesHttpTest extends RecipeTestBase {
  @BeforeEach
  void pauseClock() {
    server.member.pauseClock();
  }

  @Test
  void groupSinceAZxidHasTheLeaderAndOnlyTheLaterChanges() {
    String member = "{\"id\":\"%s\",\"ttl\":\"10m\"}";
    RawResponse first = expect(201, http().post("/groups/delta", member.formatted("a")));
    expect(201, http().post("/groups/delta", member.formatted("b")));
    String zxid = http().get("/groups/delta").header("Quorate-Zxid");
    expect(201, http().post("/groups/delta", member.formatted("c")));
    expect(204, withSessionOf(first).delete("/groups/delta"));

    var changes = expect(200, http().get("/groups/delta?since=" + zxid)).json();

    assertThat(changes.at("/leader/id").asString()).isEqualTo("b");
    assertThat(changes.path("members").findValuesAsString("id")).containsExactly("c");
    assertThat(changes.path("removed")).containsExactly(first.json().path("place"));
  }

  @Test
  void groupElectsLeaderAndLongPollSeesChange() {
    String member = "{\"id\":\"%s\",\"data\":\"http://%s:9000\",\"leads\":%s,\"ttl\":\"15s\"}";
    expect(201, http().post("/groups/g", member.formatted("watcher", "w", false)));
    RawResponse first = expect(201, http().post("/groups/g", member.formatted("a", "a", true)));
    RawResponse second = expect(201, http().post("/groups/g", member.formatted("b", "b", true)));
    RawResponse group = expect(200, http().get("/groups/g"));
    RawResponse leader = expect(200, http().get("/groups/g?view=leader"));

    assertThat(first.json().path("leader").asBoolean()).isTrue();
    assertThat(second.json().path("leader").asBoolean()).isFalse();
    assertThat(group.json().path("leader").path("data").asString()).isEqualTo("http://a:9000");
    assertThat(group.json().path("members")).hasSize(3);
    assertThat(group.json().path("members").path(0).path("leads").asBoolean()).isFalse();
    assertThat(group.json().path("members").path(0).path("place").asString())
        .isEqualTo("member-0000000000");

    CompletableFuture<RawResponse> poll =
        sendAsync(
            () ->
                http()
                    .with("If-None-Match", leader.header("ETag"))
                    .with("Prefer", "wait=30")
                    .get("/groups/g?view=leader"));
    expect(201, http().post("/groups/g", member.formatted("c", "c", true)));
    expect(304, http().with("If-None-Match", leader.header("ETag")).get("/groups/g?view=leader"));
    expect(204, withSessionOf(first).delete("/groups/g"));

    assertThat(awaitResponse(poll).json().path("leader").path("id").asString()).isEqualTo("b");
  }

  @Test
  void itemIsAddedTakenAndAcknowledged() {
    RawResponse added =
        expect(201, http().with("Content-Type", "text/plain").post("/queues/mail", "hello"));
    RawResponse taken = expect(200, http().post("/queues/mail?take=1&lease=30s", ""));
    String itemQuery =
        "?item=" + taken.header("Quorate-Item") + "&fence=" + taken.header("Quorate-Fence");

    assertThat(taken.text()).isEqualTo("hello");
    assertThat(taken.header("Content-Type")).isEqualTo("text/plain");
    assertThat(taken.header("Quorate-Item")).isEqualTo(added.header("Quorate-Item"));
    assertThat(taken.header("Quorate-Attempt")).isEqualTo("1");
    expect(204, http().post("/queues/mail?take=1", ""));
    assertThat(http().get("/queues/mail").json().path("taken").asInt()).isEqualTo(1);
    expect(200, http().put("/queues/mail" + itemQuery + "&lease=60s", ""));
    expect(204, http().delete("/queues/mail" + itemQuery));
    assertThat(expect(409, http().delete("/queues/mail" + itemQuery)).code()).isEqualTo("FENCED");
  }

  @Test
  void queueHonoursPrioritiesDelaysSettingsAndBatchTake() {
    expect(
        200,
        http().put("/queues/jobs", "{\"maxAttempts\":2,\"dead\":\"/jobs-dead\",\"maxItems\":4}"));
    expect(201, http().post("/queues/jobs?priority=9", "late"));
    expect(201, http().post("/queues/jobs?priority=0", "first"));
    expect(201, http().post("/queues/jobs", "second"));
    expect(201, http().post("/queues/jobs?delay=1h", "tomorrow"));
    RawResponse full = expect(429, http().post("/queues/jobs", "too many"));
    JsonNode depth = expect(200, http().get("/queues/jobs")).json();
    JsonNode taken = expect(200, http().post("/queues/jobs?take=5", "")).json();

    assertThat(full.code()).isEqualTo("QUEUEFULL");
    assertThat(full.has("Retry-After")).isTrue();
    assertThat(depth.path("ready").asInt()).isEqualTo(3);
    assertThat(depth.path("delayed").asInt()).isEqualTo(1);
    assertThat(depth.path("oldestMs").asLong()).isBetween(0L, 60_000L);
    assertThat(depth.path("settings").path("dead").asString()).isEqualTo("/jobs-dead");
    assertThat(taken).hasSize(3);
    assertThat(taken.path(0).path("data").asString()).isEqualTo("first");
    assertThat(taken.path(2).path("data").asString()).isEqualTo("late");

    String item = taken.path(0).path("item").asString();
    String itemQuery = "?item=" + item + "&fence=" + taken.path(0).path("fence").asString();
    expect(200, http().put("/queues/jobs" + itemQuery + "&lease=0s", ""));
    RawResponse again = expect(200, http().post("/queues/jobs?take=1", ""));
    assertThat(again.header("Quorate-Attempt")).isEqualTo("2");
    String retakenQuery = "?item=" + item + "&fence=" + again.header("Quorate-Fence");
    expect(200, http().put("/queues/jobs" + retakenQuery + "&lease=0s", ""));
    assertThat(expect(200, http().post("/queues/jobs-dead?take=1", "")).text()).isEqualTo("first");
  }

  @Test
  void expiredLeaseRedeliversItemToWaiter() {
    server.member.resumeClock();
    expect(201, http().post("/queues/lease", "x"));
    RawResponse first = expect(200, http().post("/queues/lease?take=1&lease=1s", ""));

    RawResponse second =
        expect(200, http().with("Prefer", "wait=15").post("/queues/lease?take=1", ""));

    assertThat(second.header("Quorate-Item")).isEqualTo(first.header("Quorate-Item"));
    assertThat(second.header("Quorate-Attempt")).isEqualTo("2");
  }

  @Test
  void idempotentTakeReturnsSameItemWhileLeased() {
    expect(201, http().post("/queues/keyed", "a"));
    expect(201, http().post("/queues/keyed", "b"));
    RawHttpClient keyed = http().with("Idempotency-Key", "take-1");
    RawResponse first = expect(200, keyed.post("/queues/keyed?take=1", ""));

    RawResponse again = expect(200, keyed.post("/queues/keyed?take=1", ""));
    expect(
        204,
        http()
            .delete(
                "/queues/keyed?item="
                    + first.header("Quorate-Item")
                    + "&fence="
                    + first.header("Quorate-Fence")));
    RawResponse late = expect(409, keyed.post("/queues/keyed?take=1", ""));

    assertThat(again.text()).isEqualTo("a");
    assertThat(again.header("Quorate-Fence")).isEqualTo(first.header("Quorate-Fence"));
    assertThat(again.header("Idempotency-Replayed")).isEqualTo("true");
    assertThat(late.code()).isEqualTo("FENCED");
  }

  @Test
  void waitingWorkersEachGetDistinctItem() {
    var workers = new ArrayList<CompletableFuture<RawResponse>>();
    for (int i = 0; i < 12; i++) {
      workers.add(
          sendAsync(() -> http().with("Prefer", "wait=20").post("/queues/work?take=1", "")));
    }
    for (int i = 0; i < 12; i++) {
      expect(201, http().post("/queues/work", "item " + i));
    }

    var texts = new HashSet<String>();
    workers.forEach(worker -> texts.add(expect(200, awaitResponse(worker)).text()));
    assertThat(texts).hasSize(12);
  }

  @Test
  void jobResultAndAcknowledgementAreOneTransaction() {
    expect(201, http().post("/queues/once", "job"));
    RawResponse taken = expect(200, http().post("/queues/once?take=1", ""));
    String transaction =
        "{\"then\":[{\"create\":\"/result\",\"data\":\"done\"},{\"done\":\"/once\",\"item\":\""
            + taken.header("Quorate-Item")
            + "\",\"fence\":\""
            + taken.header("Quorate-Fence")
            + "\"},{\"add\":\"/finished\",\"amount\":1}]}";

    RawResponse first = expect(200, http().post("/txn", transaction));
    RawResponse second = expect(409, http().post("/txn", transaction));

    assertThat(first.json().path("results").path(1).path("op").asString()).isEqualTo("done");
    assertThat(first.json().path("results").path(1).path("path").asString()).isEqualTo("/once");
    assertThat(first.json().path("results").path(2).path("value").asInt()).isEqualTo(1);
    assertThat(second.json().path("results")).hasSize(3);
  }

  @Test
  void counterAppliesEachIdempotencyKeyOnce() {
    expect(200, http().post("/counters/site/hits", "{\"add\":42}"));
    RawHttpClient keyed = http().with("Idempotency-Key", "hit-1");
    RawResponse once = expect(200, keyed.post("/counters/site/hits", "{\"add\":5}"));
    RawResponse again = expect(200, keyed.post("/counters/site/hits", "{\"add\":5}"));

    assertThat(once.json().toString()).isEqualTo("{\"value\":47,\"previous\":42}");
    assertThat(again.json()).isEqualTo(once.json());
    assertThat(expect(200, http().get("/counters/site/hits")).json().path("value").asInt())
        .isEqualTo(47);
    assertThat(http().get("/znodes/site/hits").text()).isEqualTo("47");
    assertThat(
            expect(200, http().put("/counters/site/hits", "{\"value\":0}"))
                .json()
                .path("previous")
                .asInt())
        .isEqualTo(47);
    expect(404, http().get("/counters/none"));
    expect(400, http().post("/counters/site/hits", "{\"add\":\"1\"}"));
    expect(201, http().put("/znodes/text", "words"));
    expect(409, http().post("/counters/text", "{\"add\":1}"));
    expect(409, http().get("/counters/text"));
  }

  @Test
  void barrierOpensWhenAllPartiesArrive() {
    String party = "{\"parties\":3,\"ttl\":\"15s\"}";
    RawResponse first = expect(202, http().post("/barriers/b", party));
    CompletableFuture<RawResponse> second =
        sendAsync(() -> http().with("Prefer", "wait=30").post("/barriers/b", party));
    await().until(() -> http().get("/znodes/b?view=children").json().path("total").asInt() >= 2);
    expect(201, http().post("/barriers/b", party));
    RawResponse next = expect(202, http().post("/barriers/b", party));

    assertThat(first.json().path("present").asInt()).isEqualTo(1);
    expect(201, awaitResponse(second));
    expect(201, withSessionOf(first).post("/barriers/b", party));
    expect(204, withSessionOf(next).delete("/barriers/b"));
  }

  @Test
  void barrierRetryWithIdempotencyKeyPassesAgain() {
    String party = "{\"parties\":2,\"ttl\":\"15s\"}";
    RawHttpClient first = http().with("Idempotency-Key", "first of round 1");
    expect(202, first.post("/barriers/rounds", party));
    expect(201, http().post("/barriers/rounds", party));
    expect(201, first.post("/barriers/rounds", party));

    RawResponse again = expect(201, first.post("/barriers/rounds", party));

    assertThat(http().get("/znodes/rounds?view=children").json().path("total").asInt()).isZero();
    expect(
        202,
        withSessionOf(again).with("Idempotency-Key", "round 2").post("/barriers/rounds", party));
  }

  @Test
  void recipesEnforceAcls() {
    RawHttpClient web = http().as("web:secret");
    expect(201, web.put("/znodes/private", ""));
    expect(
        200,
        web.put(
            "/znodes/private?view=acl", "[{\"scheme\":\"auth\",\"id\":\"\",\"perms\":[\"all\"]}]"));
    List<RawResponse> rejected =
        List.of(
            http().post("/locks/private", "{\"ttl\":\"9s\"}"),
            http().get("/locks/private"),
            http().get("/groups/private"),
            http().post("/queues/private", "x"),
            http().post("/queues/private?take=1", ""),
            http().get("/queues/private"),
            http().put("/queues/private", "{\"maxItems\":3}"),
            http().post("/counters/private", "{\"add\":1}"),
            http().get("/counters/private"),
            http().post("/barriers/private", "{\"parties\":1,\"ttl\":\"9s\"}"),
            http().with("Quorate-Holding", "/private@0x1").put("/znodes/free", "x"));

    rejected.forEach(
        response -> assertThat(response.status()).as(response.toString()).isEqualTo(401));
    expect(201, http().as("web:secret").post("/queues/private", "x"));
    expect(401, http().get("/znodes/private/ready?view=children"));
  }

  @Test
  void unreadableLockNodeShowsFencingTokenButNotData() {
    RawResponse held = expect(201, http().post("/locks/shown", LOCK_BODY.formatted("the secret")));
    RawResponse member =
        expect(201, http().post("/groups/seen", "{\"id\":\"the secret\",\"ttl\":\"9s\"}"));
    String lock = "/znodes/shown/" + held.json().path("place").asString();
    String group = "/znodes/seen/" + member.json().path("place").asString();
    String acl = "[{\"scheme\":\"auth\",\"id\":\"\",\"perms\":[\"all\"]}]";
    RawHttpClient owner = http().as("ann:pw");
    RawResponse before = http().get("/locks/shown");
    for (String node : List.of(lock, group)) {
      expect(200, owner.with("Content-Type", "application/json").put(node + "?view=acl", acl));
    }

    for (RawResponse readable :
        List.of(owner.get("/locks/shown"), owner.get("/groups/seen"), before)) {
      assertThat(readable.text()).contains("the secret");
    }
    for (RawResponse redacted :
        List.of(
            http().get("/locks/shown"),
            http().get("/groups/seen"),
            http().get("/groups/seen?view=leader"),
            http().post("/locks/shown", LOCK_BODY.formatted("another")))) {
      assertThat(redacted.text()).contains("\"fence\"").doesNotContain("the secret");
    }
    assertThat(http().with("If-None-Match", before.header("ETag")).get("/locks/shown").status())
        .isEqualTo(200);
  }

  @Test
  void largeLockNodeDataIsTruncated() {
    RawResponse held = expect(201, http().post("/locks/wordy", LOCK_BODY.formatted("host1")));
    String node = "/znodes/wordy/" + held.json().path("place").asString();
    expect(200, http().put(node, "€".repeat(100_000)));

    JsonNode holder = http().get("/locks/wordy").json().path("holders").path(0);
    assertThat(holder.path("owner").asString()).isEqualTo("€".repeat(1_000));
  }

  @Test
  void parentOfACounterReadsAsZero() {
    expect(200, http().post("/counters/views/home", "{\"add\":1}"));

    assertThat(expect(200, http().get("/counters/views")).json().path("value").asInt(-1)).isZero();
  }

  @Test
  void groupDataIsUpdatedWithoutId() {
    String group = "/groups/updated";
    var member =
        withSessionOf(http().post(group, "{\"id\":\"a\",\"data\":\"old\",\"ttl\":\"10m\"}"));

    for (String data : new String[] {"new", ""}) {
      expect(201, member.post(group, "{\"data\":\"" + data + "\"}"));
      expect(201, member.post(group, "{}"));

      var leader = http().get(group).json().path("leader");
      assertThat(leader.path("id").asString()).isEqualTo("a");
      assertThat(leader.path("data").asString("")).isEqualTo(data);
    }
  }
}
