package io.quorate.protocol.http.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.server.recipes.RecipeService;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.InMemoryReplicator.ProposalOutcome;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests locks over HTTP. */
class LocksHttpTest extends RecipeTestBase {
  @BeforeEach
  void pauseClock() {
    server.member.pauseClock();
  }

  /**
   * The client never got the session token, so the instance could not be removed for 47 minutes.
   */
  @Test
  void failedRequestClosesItsNewSession() {
    var requested = new CountDownLatch(1);
    server.replicator().blockProposalThread(() -> awaitLatch(requested));
    CompletableFuture<RawResponse> failed =
        sendAsync(
            () ->
                server
                    .http()
                    .with("Idempotency-Key", "two entries")
                    .put("/services/failed/a", "{\"port\":80,\"ttl\":\"47m\"}"));
    await().until(() -> server.member.coordinator().queuedWriteCount() > 0);
    // The session is opened, then the registration fails to reach a majority.
    server
        .replicator()
        .blockProposalThread(
            () -> server.replicator().setProposalOutcome(ProposalOutcome.REJECTED));
    int failedBefore = server.replicator().failedProposalCount();
    requested.countDown();
    await().until(() -> server.replicator().failedProposalCount() > failedBefore);
    server.member.skipRequestTimeout();
    expect(503, awaitResponse(failed));

    server.replicator().setProposalOutcome(ProposalOutcome.COMMITTED);
    awaitNoSessionWithTimeout(server, 47 * 60_000);
  }

  @Test
  void retryRecoversARegistrationThatCommittedAfterItsTimeout() {
    assertRetrySucceedsAfterLateCommit(
        server,
        () ->
            http()
                .with("Idempotency-Key", "late instance")
                .put("/services/recovered/a", "{\"port\":80,\"ttl\":\"44m\"}"));
  }

  private static void assertRetrySucceedsAfterLateCommit(
      WebServer target, Supplier<RawResponse> request) {
    var requested = new CountDownLatch(1);
    var responded = new CountDownLatch(1);
    var blocked = new CountDownLatch(1);
    var replicator = target.replicator();
    replicator.blockProposalThread(() -> awaitLatch(requested));
    CompletableFuture<RawResponse> failed = sendAsync(request::get);
    await().until(() -> replicator.pendingProposalCount() > 0);
    // The session is opened. The write is lost, and its next proposal commits after the timeout.
    replicator.blockProposalThread(
        () -> replicator.setProposalOutcome(ProposalOutcome.LOST_UNKNOWN));
    int failedBefore = replicator.failedProposalCount();
    requested.countDown();
    await().until(() -> replicator.failedProposalCount() > failedBefore);
    replicator.blockProposalThread(
        () -> {
          blocked.countDown();
          awaitLatch(responded);
          replicator.setProposalOutcome(ProposalOutcome.COMMITTED);
        });
    awaitLatch(blocked);
    await().until(() -> replicator.pendingProposalCount() > 0);
    target.member.skipRequestTimeout();
    expect(504, awaitResponse(failed));
    responded.countDown();
    // This session is abandoned with the same delay, so an earlier close would precede its own.
    assertThat(
            target
                .http()
                .with("If-Match", "*")
                .put("/services/absent/a", "{\"port\":80,\"ttl\":\"43m\"}")
                .status())
        .isIn(404, 412);
    awaitNoSessionWithTimeout(target, 43 * 60_000);

    expect(201, request.get());
  }

  /** The session and its lock are committed together, after the request has timed out. */
  @Test
  void lockCommittedAfterRequestTimeoutIsReleased() {
    var requested = new CountDownLatch(1);
    var responded = new CountDownLatch(1);
    var blocked = new CountDownLatch(1);
    server.replicator().blockProposalThread(() -> awaitLatch(requested));
    CompletableFuture<RawResponse> failed =
        sendAsync(() -> http().post("/locks/late", "{\"ttl\":\"46m\"}"));
    await().until(() -> server.member.coordinator().queuedWriteCount() >= 2);
    server.replicator().setProposalOutcome(ProposalOutcome.LOST_UNKNOWN);
    requested.countDown();
    await().until(() -> server.member.coordinator().queuedWriteCount() == 0);
    // The same entry is proposed again and blocks here until the request has timed out.
    server
        .replicator()
        .blockProposalThread(
            () -> {
              blocked.countDown();
              awaitLatch(responded);
              server.replicator().setProposalOutcome(ProposalOutcome.COMMITTED);
            });
    awaitLatch(blocked);
    await().until(() -> server.replicator().pendingProposalCount() > 0);
    server.member.skipRequestTimeout();
    expect(504, awaitResponse(failed));

    responded.countDown();
    await()
        .until(
            () ->
                server.member.sessions().diagnostics().endedSessions().stream()
                    .anyMatch(session -> session.timeoutMs() == 46 * 60_000));
    awaitNoSessionWithTimeout(server, 46 * 60_000);
  }

  private static void awaitNoSessionWithTimeout(WebServer target, int timeoutMs) {
    await().until(() -> !hasSessionWithTimeout(target, timeoutMs));
  }

  private static void awaitLatch(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean hasSessionWithTimeout(WebServer target, int timeoutMs) {
    var sessions = target.member.coordinator().state().sessions().cursor();
    while (sessions.next()) {
      if (sessions.value().timeoutMs() == timeoutMs) {
        return true;
      }
    }
    return false;
  }

  /** Opening the session must not cost a second round of replication. */
  @ParameterizedTest
  @ValueSource(strings = {"", "plain-%d", "qseq1.0123456789abcdef01234567.%x..0123456789abcdef"})
  void lockNodeWithNewSessionTakesOneLogEntry(String keyFormat) {
    int number = 0;
    try (WebServer idleServer = WebServer.start()) {
      for (String[] request :
          new String[][] {
            {"/locks/free", "{\"ttl\":\"15s\"}"},
            {"/locks/once", "{\"ttl\":\"15s\",\"every\":\"1h\"}"},
            {"/groups/members", "{\"ttl\":\"15s\"}"},
            {"/barriers/parties", "{\"ttl\":\"15s\",\"parties\":1}"}
          }) {
        // A pause between the two commands puts them in separate entries, so take the minimum.
        long minEntries = Long.MAX_VALUE;
        for (int i = 0; i < 5; i++) {
          long before = idleServer.member.coordinator().appliedIndex();
          RawHttpClient client =
              keyFormat.isEmpty()
                  ? idleServer.http()
                  : idleServer.http().with("Idempotency-Key", keyFormat.formatted(++number));
          expect(201, client.post(request[0] + i, request[1]));
          minEntries =
              Math.min(minEntries, idleServer.member.coordinator().appliedIndex() - before);
        }

        assertThat(minEntries).as(request[0]).isEqualTo(1);
      }
    }
  }

  @Test
  void lockIsAcquiredReadAndReleased() {
    RawResponse held = expect(201, http().post("/locks/report", LOCK_BODY.formatted("host1")));
    RawResponse rejected = expect(409, http().post("/locks/report", LOCK_BODY.formatted("host2")));
    RawResponse status = expect(200, http().get("/locks/report"));
    RawResponse again =
        expect(201, withSessionOf(held).post("/locks?path=/report", LOCK_BODY.formatted("host1")));

    assertThat(held.json().path("path").asString()).isEqualTo("/report");
    assertThat(held.json().path("owner").asString()).isEqualTo("host1");
    assertThat(held.json().path("mode").asString()).isEqualTo("exclusive");
    assertThat(held.json().path("fence").asString()).startsWith("0x");
    assertThat(held.json().path("session").path("timeoutMs").asInt()).isEqualTo(15_000);
    assertThat(held.header("Cache-Control")).isEqualTo("no-store");
    assertThat(rejected.code()).isEqualTo("LOCKED");
    assertThat(rejected.json().path("holders").path(0).path("owner").asString()).isEqualTo("host1");
    assertThat(status.json().path("holders").path(0).path("fence"))
        .isEqualTo(held.json().path("fence"));
    assertThat(status.json().path("waiting")).isEmpty();
    assertThat(again.json().path("place")).isEqualTo(held.json().path("place"));
    assertThat(again.json().has("session")).isFalse();

    expect(204, withSessionOf(held).delete("/locks/report"));
    assertThat(expect(409, withSessionOf(held).delete("/locks/report")).code())
        .isEqualTo("NOTHELD");
    assertThat(http().get("/locks/report").json().path("holders")).isEmpty();
  }

  @Test
  void periodicLockIsGrantedOncePerPeriod() {
    String nightly = "{\"owner\":\"%s\",\"ttl\":\"15s\",\"every\":\"12h\"}";
    RawResponse held = expect(201, http().post("/locks/nightly", nightly.formatted("host1")));

    RawResponse rejected = expect(409, http().post("/locks/nightly", nightly.formatted("host2")));

    assertThat(rejected.code()).isEqualTo("DONE");
    assertThat(rejected.json().at("/last/owner").asString()).isEqualTo("host1");
    Instant grantedAt = Instant.parse(rejected.json().at("/last/given").asString());
    Instant next = Instant.parse(rejected.json().path("next").asString());
    assertThat(next).isBetween(grantedAt.plusSeconds(10 * 3600), grantedAt.plusSeconds(12 * 3600));
    expect(204, withSessionOf(held).delete("/locks/nightly"));
    expect(409, http().post("/locks/nightly", nightly.formatted("host2")));
    expect(400, http().post("/locks/nightly", "{\"every\":\"1h\",\"permits\":2,\"ttl\":\"9s\"}"));
    // A period of 24 ms would let the job run on every machine.
    expect(400, http().post("/locks/nightly", "{\"every\":\"24\",\"ttl\":\"9s\"}"));
    expect(400, http().post("/locks/nightly", "{\"every\":24,\"ttl\":\"9s\"}"));
  }

  /** The previous period's job is still running when the next one is due. */
  @Test
  void requestForNextPeriodWaitsForHolder() {
    RawResponse held = expect(201, http().post("/locks/overdue", LOCK_BODY.formatted("host1")));
    String due = "{\"owner\":\"%s\",\"ttl\":\"15s\",\"every\":\"12h\"}";
    assertThat(expect(409, http().post("/locks/overdue", due.formatted("host2"))).code())
        .isEqualTo("LOCKED");
    List<CompletableFuture<RawResponse>> waiting = new ArrayList<>();
    for (String host : List.of("host2", "host3")) {
      waiting.add(
          sendAsync(
              () -> http().with("Prefer", "wait=20").post("/locks/overdue", due.formatted(host))));
    }

    await().until(() -> server.bean(RecipeService.class).waitingCount() >= 2);
    expect(204, withSessionOf(held).delete("/locks/overdue"));

    assertThat(waiting.stream().map(each -> awaitResponse(each).status()))
        .containsOnlyOnce(201, 409);
  }

  @Test
  void locksAndQueuesAreListed() {
    expect(201, http().post("/locks/shop/b/report", LOCK_BODY.formatted("host1")));
    expect(201, http().post("/locks/shop/a", LOCK_BODY.formatted("host2")));
    expect(201, http().post("/locks/shop-2", LOCK_BODY.formatted("host3")));
    expect(201, http().post("/groups/shop/group", "{\"id\":\"host1\",\"ttl\":\"15s\"}"));
    expect(201, http().post("/queues/shop/mail", "x"));
    expect(200, http().put("/queues/shop/empty", "{\"maxItems\":7}"));
    http().put("/znodes/shop/app", "");
    http().put("/znodes/shop/app/ready", "yes");

    JsonNode locks = expect(200, http().get("/locks?path=/shop")).json();
    JsonNode queues = expect(200, http().get("/queues?path=/shop")).json();

    assertThat(locks.path("holders")).isEmpty();
    assertThat(locks.path("locks").findValuesAsString("path"))
        .containsExactly("/shop/a", "/shop/b/report");
    assertThat(locks.at("/locks/0/holders/0/owner").asString()).isEqualTo("host2");
    assertThat(queues.path("ready").asInt()).isZero();
    assertThat(queues.path("queues").findValuesAsString("path"))
        .containsExactly("/shop/empty", "/shop/mail");
    assertThat(queues.at("/queues/1/ready").asInt()).isOne();
    assertThat(http().get("/locks").json().path("locks").findValuesAsString("path"))
        .contains("/shop-2", "/shop/a");
    assertThat(http().get("/locks/shop").json().has("locks")).isFalse();
  }

  @Test
  void groupsAreListed() {
    expect(201, http().post("/groups/teams/b/poll", "{\"id\":\"host1\",\"ttl\":\"15s\"}"));
    expect(201, http().post("/groups/teams/a", "{\"id\":\"x\",\"leads\":false,\"ttl\":\"15s\"}"));
    expect(201, http().post("/locks/teams/lock", LOCK_BODY.formatted("host1")));
    RawHttpClient owner = http().as("owner:pw");
    expect(201, owner.put("/znodes/teams/closed?acl=creator", ""));
    expect(201, owner.post("/groups/teams/closed", "{\"ttl\":\"15s\"}"));

    RawResponse listed = expect(200, http().get("/groups?path=/teams"));
    expect(201, http().post("/groups/teams/a", "{\"id\":\"y\",\"ttl\":\"15s\"}"));

    JsonNode groups = listed.json().path("groups");
    assertThat(groups.findValuesAsString("path")).containsExactly("/teams/a", "/teams/b/poll");
    assertThat(groups.at("/0/leader").isNull()).isTrue();
    assertThat(groups.at("/0/members/0/id").asString()).isEqualTo("x");
    assertThat(groups.at("/1/leader/id").asString()).isEqualTo("host1");
    assertThat(http().get("/groups?path=/teams").header("ETag"))
        .isNotEqualTo(listed.header("ETag"));
    assertThat(owner.get("/groups").json().findValuesAsString("path")).contains("/teams/closed");
    assertThat(http().get("/groups/teams").json().has("groups")).isFalse();
    assertThat(http().get("/groups?path=/teams&view=leader").json().has("groups")).isFalse();
  }

  /** This saves the console a permission request for each of up to 1,000 locks. */
  @Test
  void listShowsWhichLocksCallerMayRelease() {
    http().put("/znodes/freed?parents=true", "");
    expect(201, http().as("owner:pw").put("/znodes/freed/guarded?acl=creator", ""));
    String readers =
        "[{\"scheme\":\"auth\",\"perms\":[\"all\"]},"
            + "{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"read\",\"create\"]}]";
    expect(200, http().as("owner:pw").put("/znodes/freed/guarded?view=acl", readers));
    expect(201, http().post("/locks/freed/guarded", LOCK_BODY.formatted("host1")));
    expect(201, http().post("/locks/freed/open", LOCK_BODY.formatted("host2")));

    JsonNode anonymous = expect(200, http().get("/locks?path=/freed")).json();
    JsonNode owner = expect(200, http().as("owner:pw").get("/locks?path=/freed")).json();

    assertThat(anonymous.path("locks").findValues("mayRelease").toString())
        .isEqualTo("[false, true]");
    assertThat(owner.path("locks").findValues("mayRelease").toString()).isEqualTo("[true, true]");
  }

  /** A long poll must reveal neither the znode's data nor when it changes. */
  @Test
  void longPollOnUnreadableCounterIsDeniedImmediately() {
    RawHttpClient billing = http().as("billing:pw");
    expect(201, billing.put("/znodes/closed-word?acl=creator", "word"));
    RawResponse number = expect(201, billing.put("/znodes/closed-number?acl=creator", "17"));
    RawHttpClient anonymous = http().with("Prefer", "wait=60");

    expect(401, anonymous.with("If-None-Match", "\"x\"").get("/counters/closed-word"));
    expect(401, anonymous.with("If-None-Match", "\"x\"").get("/counters/closed-number"));
    // A request that waited for a change would outlast awaitResponse.
    RawHttpClient upToDate = anonymous.with("If-None-Match", number.header("ETag"));
    expect(401, awaitResponse(sendAsync(() -> upToDate.get("/counters/closed-number"))));
  }

  @Test
  void unauthorizedClientCannotTellWhetherLockIsHeld() {
    RawHttpClient billing = http().as("billing:pw");
    expect(201, billing.put("/znodes/closed-lock?acl=creator", ""));
    RawResponse free = http().post("/locks/closed-lock", LOCK_BODY.formatted("stranger"));
    expect(201, billing.post("/locks/closed-lock", LOCK_BODY.formatted("billing")));

    RawResponse held = http().post("/locks/closed-lock", LOCK_BODY.formatted("stranger"));
    RawResponse other = http().post("/locks/closed-lock", "{\"mode\":\"shared\",\"ttl\":\"15s\"}");

    assertThat(List.of(free.status(), held.status(), other.status())).containsOnly(401);
  }

  @Test
  void timedOutWaiterKeepsItsQueuePosition() {
    RawResponse first = expect(201, http().post("/locks/turns", LOCK_BODY.formatted("first")));
    RawResponse second =
        expect(
            202,
            http().with("Prefer", "wait=1").post("/locks/turns", LOCK_BODY.formatted("second")));
    CompletableFuture<RawResponse> pending =
        sendAsync(() -> withSessionOf(second).with("Prefer", "wait=30").post("/locks/turns", "{}"));

    assertThat(second.json().path("ahead").asInt()).isEqualTo(1);
    assertThat(second.header("Preference-Applied")).isEqualTo("wait=1");
    assertThat(http().get("/locks/turns").json().path("waiting").path(0).path("place"))
        .isEqualTo(second.json().path("place"));
    expect(204, withSessionOf(first).delete("/locks/turns"));
    RawResponse held = expect(201, awaitResponse(pending));
    assertThat(held.json().path("place")).isEqualTo(second.json().path("place"));
    assertThat(held.json().path("owner").asString()).isEqualTo("second");
    assertThat(fencingToken(held)).isGreaterThan(fencingToken(first));
  }

  @Test
  void sharedLocksAndSemaphoresRejectConflictingModes() {
    RawResponse reader =
        expect(201, http().post("/locks/rw", "{\"mode\":\"shared\",\"ttl\":\"9s\"}"));
    expect(201, http().post("/locks/rw", "{\"mode\":\"shared\",\"ttl\":\"9s\"}"));
    expect(409, http().post("/locks/rw", "{\"mode\":\"write\",\"ttl\":\"9s\"}"));
    RawResponse otherMode = expect(409, http().post("/locks/rw", "{\"ttl\":\"9s\"}"));
    expect(201, http().post("/locks/pool", "{\"permits\":2,\"ttl\":\"9s\"}"));
    expect(201, http().post("/locks/pool", "{\"permits\":2,\"ttl\":\"9s\"}"));
    expect(409, http().post("/locks/pool", "{\"permits\":2,\"ttl\":\"9s\"}"));
    RawResponse other = expect(409, http().post("/locks/pool", "{\"permits\":3,\"ttl\":\"9s\"}"));

    assertThat(otherMode.code()).isEqualTo("CONFLICT");
    assertThat(other.code()).isEqualTo("CONFLICT");
    assertThat(http().get("/locks/pool").json().path("permits").asInt()).isEqualTo(2);
    assertThat(reader.json().path("mode").asString()).isEqualTo("shared");
  }

  @Test
  void writeWithStaleFencingTokenIsRejected() {
    RawResponse first = expect(201, http().post("/locks/guard", LOCK_BODY.formatted("first")));
    String holding = "/guard@" + first.json().path("fence").asString();
    expect(201, http().with("Quorate-Holding", holding).put("/znodes/ledger", "1"));
    expect(204, withSessionOf(first).delete("/locks/guard"));
    RawResponse second = expect(201, http().post("/locks/guard", LOCK_BODY.formatted("second")));

    RawResponse late =
        expect(412, http().with("Quorate-Holding", holding).put("/znodes/ledger", "2"));
    RawResponse branch =
        expect(
            200,
            http()
                .post(
                    "/txn",
                    "{\"if\":[{\"holding\":\"/guard\",\"fence\":\""
                        + second.json().path("fence").asString()
                        + "\"}],\"then\":[{\"set\":\"/ledger\",\"data\":\"3\"}]}"));

    assertThat(late.code()).isEqualTo("FENCED");
    assertThat(late.outcome()).isEqualTo("not-applied");
    assertThat(branch.json().path("succeeded").asBoolean()).isTrue();
    assertThat(http().get("/znodes/ledger").text()).isEqualTo("3");
    expect(400, http().with("Quorate-Holding", "guard").put("/znodes/ledger", "4"));
  }

  @Test
  void retryWithIdempotencyKeyReturnsSameSession() {
    RawHttpClient client = http().with("Idempotency-Key", "3e7a1d52-lost-answer");
    RawResponse first = expect(201, client.post("/locks/lost", LOCK_BODY.formatted("host1")));

    RawResponse again = expect(201, client.post("/locks/lost", LOCK_BODY.formatted("host1")));

    assertThat(again.json().path("session").path("token"))
        .isEqualTo(first.json().path("session").path("token"));
    assertThat(again.json().path("fence")).isEqualTo(first.json().path("fence"));
  }

  /** Like a retry on a member that has not yet applied the first attempt. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /locks/twice    | 201 | {"ttl":"15s"}
          /groups/twins   | 201 | {"ttl":"15s"}
          /barriers/pair  | 202 | {"ttl":"15s","parties":2}
          """)
  void concurrentAttemptsShareOneSessionAndLockNode(String path, int status, String body) {
    var requested = new CountDownLatch(1);
    server.replicator().blockProposalThread(() -> awaitLatch(requested));
    RawHttpClient client = http().with("Idempotency-Key", "concurrent" + path);
    CompletableFuture<RawResponse> first = sendAsync(() -> client.post(path, body));
    CompletableFuture<RawResponse> retry = sendAsync(() -> client.post(path, body));
    await().until(() -> server.member.coordinator().queuedWriteCount() >= 4);

    requested.countDown();

    assertThat(expect(status, awaitResponse(retry)).json().path("session").path("token"))
        .isEqualTo(expect(status, awaitResponse(first)).json().path("session").path("token"));
    ZPath container = ZPath.of(path.substring(path.lastIndexOf('/')));
    assertThat(server.member.coordinator().state().find(container))
        .extracting(Znode::numChildren)
        .isEqualTo(1);
  }

  @Test
  void duplicateOfAWaiterWithASequencedKeyDoesNotQueueAfterItsSessionIsClosed() {
    expect(201, http().post("/locks/given-up", LOCK_BODY.formatted("holder")));
    RawHttpClient waiter =
        http()
            .with("Idempotency-Key", "qseq1.00000000000000000000abcd.1..0123456789abcdef")
            .with("Prefer", "wait=1, wait-ms=0");
    RawResponse queued = expect(202, waiter.post("/locks/given-up", LOCK_BODY.formatted("late")));
    String session = queued.json().path("session").path("id").asString();
    expect(204, withSessionOf(queued).delete("/sessions/" + session));

    RawResponse duplicate = waiter.post("/locks/given-up", LOCK_BODY.formatted("late"));

    assertThat(duplicate.code()).isEqualTo("NOTHELD");
    assertThat(http().get("/locks/given-up").json().path("waiting")).isEmpty();
  }

  @Test
  void duplicateOfARejectedTryWithASequencedKeyDoesNotTakeTheReleasedLock() {
    RawResponse held = expect(201, http().post("/locks/tried", LOCK_BODY.formatted("holder")));
    RawHttpClient client =
        http().with("Idempotency-Key", "qseq1.00000000000000000000abce.1..0123456789abcdef");
    expect(409, client.post("/locks/tried", LOCK_BODY.formatted("late")));
    expect(204, withSessionOf(held).delete("/locks/tried"));

    RawResponse duplicate = client.post("/locks/tried", LOCK_BODY.formatted("late"));

    assertThat(expect(409, duplicate).code()).isEqualTo("LOCKED");
    expect(201, http().post("/locks/tried", LOCK_BODY.formatted("next")));
  }

  @Test
  void missingSessionAndInvalidRequestsAreRejected() {
    assertThat(expect(401, http().post("/locks/x", "{}")).json().path("detail").asString())
        .contains("ttl");
    expect(400, http().post("/locks/x", "{\"mode\":\"maybe\",\"ttl\":\"5s\"}"));
    expect(400, http().post("/locks/x", "{\"permits\":0,\"ttl\":\"5s\"}"));
    expect(400, http().post("/locks/x", "{\"owners\":\"a\",\"ttl\":\"5s\"}"));
    expect(400, http().post("/locks", "{\"ttl\":\"5s\"}"));
    expect(413, http().post("/locks/x", "{\"owner\":\"" + "a".repeat(2_000) + "\"}"));
    expect(401, http().delete("/locks/x"));
    expect(200, http().get("/locks/x"));
  }

  @Test
  void ttlAboveTheMaximumIsRejected() {
    List<RawResponse> responses =
        List.of(
            http().post("/locks/too-long", "{\"ttl\":\"2h\"}"),
            http().post("/groups/too-long", "{\"ttl\":\"2h\"}"),
            http().post("/barriers/too-long", "{\"parties\":2,\"ttl\":\"2h\"}"),
            http().put("/services/too-long/1", "{\"port\":80,\"ttl\":\"2h\"}"));

    for (RawResponse response : responses) {
      assertThat(expect(400, response).text()).contains("must be at most 3600000ms");
    }
  }

  @Test
  void httpSessionTimeoutIsCappedAtOneHour() {
    RawResponse hour = expect(201, http().post("/locks/long", "{\"ttl\":\"1h\"}"));
    RawResponse threeHours = expect(201, http().post("/sessions", "{\"timeout\":\"3h\"}"));

    assertThat(hour.json().path("timeoutMs").asInt()).isEqualTo(3_600_000);
    assertThat(threeHours.json().path("timeoutMs").asInt()).isEqualTo(3_600_000);
  }
}
