package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Retries and conditional writes that arrive after the state has changed. */
class LateRequestsHttpTest extends ZnodeTestBase {
  @Test
  void replayedTransactionHasItsDataUntilThatIsPurged() {
    http().put("/znodes/ticket", "value");
    Supplier<RawResponse> take = keyed("/txn", "{'then':[{'get':'/ticket'},{'delete':'/ticket'}]}");
    String first = take.get().text();
    http().put("/znodes/ticket", "other");

    assertThat(take.get().text()).isEqualTo(first).contains("value");
    server
        .member
        .coordinator()
        .submit(
            Submission.of(Submission.Author.CLUSTER, new Command.PurgeZnodes(ZPath.of("/ticket"))))
        .join();
    assertUnknown(409, take.get());
  }

  @Test
  void replayedTransactionHasItsDeletedCounts() {
    assertThat(keyed("/txn", "{'then':[{'put':'a','value':'1'}]}").get().status()).isEqualTo(200);
    Supplier<RawResponse> delete =
        keyed("/txn", "{'then':[{'deleteKey':'a'},{'put':'b','value':'1'},{'deleteKey':'c'}]}");

    assertThat(delete.get().text()).contains("\"deleted\":1").isEqualTo(delete.get().text());
  }

  @Test
  void writeIsReplayedAfterItsSessionHasEnded() {
    JsonNode session = http().post("/sessions", "{}").json();
    RawHttpClient client = in(session).with("Idempotency-Key", "payment");
    String first = client.post("/counters/balance", "{\"add\":100}").text();
    close(session);

    assertThat(client.post("/counters/balance", "{\"add\":100}").text()).isEqualTo(first);
    assertThat(client.post("/counters/balance", "{\"add\":1}").outcome()).isEqualTo("not-applied");
  }

  @Test
  void writeThatEndedWithItsSessionIsNotReplayed() {
    JsonNode session = http().post("/sessions", "{}").json();
    List<Supplier<RawResponse>> writes =
        List.of(
            () ->
                in(session)
                    .with("Idempotency-Key", "own-1")
                    .put("/znodes/own?mode=ephemeral", "old"),
            () ->
                in(session)
                    .with("Idempotency-Key", "own-2")
                    .with("If-Match", "*")
                    .put("/znodes/own", "new"),
            () ->
                in(session)
                    .with("Idempotency-Key", "own-3")
                    .post("/txn", "{\"then\":[{\"set\":\"/own\",\"data\":\"x\"}]}"),
            () ->
                in(session)
                    .with("Idempotency-Key", "own-4")
                    .put("/services/own/a", "{\"port\":80}"));
    writes.forEach(write -> assertThat(write.get().status()).isIn(200, 201, 204));
    close(session);

    writes.forEach(write -> assertUnknown(410, write.get()));
  }

  @Test
  void transactionThatUpdatedAnEndedEphemeralHasAnUnknownOutcome() {
    JsonNode session = http().post("/sessions", "{}").json();
    in(session).put("/znodes/brief?mode=ephemeral", "");
    http().put("/znodes/lasting", "");
    RawHttpClient client = in(session).with("Idempotency-Key", "mixed");
    String body =
        "{'then':[{'set':'/brief','data':'x'},{'set':'/lasting','data':'x'}]}".replace('\'', '"');
    RawResponse first = client.post("/txn", body);
    close(session);

    assertThat(first.status()).isEqualTo(200);
    RawResponse retry = client.post("/txn", body);
    assertThat(retry.status()).isEqualTo(410);
    assertThat(retry.json().path("outcome").asString()).isEqualTo("unknown");
  }

  @Test
  void closedSessionGetsOneSuccessor() {
    Supplier<RawResponse> open = keyed("/sessions", "{}");
    JsonNode first = open.get().json();
    close(first);

    assertThat(open.get().json()).isNotEqualTo(first).isEqualTo(open.get().json());
    assertThat(in(first).put("/sessions/" + first.path("id").asString(), "").status())
        .isEqualTo(410);
  }

  @Test
  void registrationIsNotReplayedIntoANewSession() {
    Supplier<RawResponse> register =
        () ->
            withIdempotencyKey("instance").put("/services/web/a", "{\"port\":80,\"ttl\":\"10m\"}");
    close(register.get().json().path("session"));

    assertUnknown(410, register.get());
  }

  @Test
  void lockThatWasGrantedAfterAWaitIsNotTakenAgain() {
    String body = "{\"ttl\":\"10m\"}";
    JsonNode holder = http().post("/locks/contended", body).json().path("session");
    Supplier<RawResponse> lock =
        () -> withIdempotencyKey("waiter").with("Prefer", "wait=60").post("/locks/contended", body);
    var waiting = CompletableFuture.supplyAsync(lock, Thread::startVirtualThread);
    await().until(() -> childNames(http().get("/znodes/contended?view=children")).size() == 2);
    close(holder);
    close(waiting.join().json().path("session"));

    assertUnknown(409, lock.get());
    assertThat(http().post("/locks/contended", body).status()).isEqualTo(201);
  }

  @Test
  void listingEtagAllowsADeleteOnlyWhileTheListingIsUnchanged() {
    for (boolean changes : List.of(false, true)) {
      String folder = uniqueTarget();
      http().put(folder + "/old?parents=true", "");
      String etag = http().get(folder + "?view=children").header("ETag");
      if (changes) {
        http().put(folder + "/new", "");
      }

      assertThat(http().with("If-Match", etag).delete(folder + "?recursive=true").status())
          .isEqualTo(changes ? 412 : 204);
    }
  }

  @Test
  void moveFailsIfTheAclHasChangedSinceItWasPlanned() {
    http().put("/znodes/source", "value");
    var planner =
        new CopyPlanner(
            CallerView.of(server.member.coordinator().state(), List.of(Identity.SUPER)),
            ZPath.of("/source"),
            ZPath.of("/moved"),
            RestorePlan.Mode.ATOMIC,
            new HttpCaller(List.of(), false),
            (acl, lifetime) -> Command.Parents.REQUIRED,
            0);
    http().put("/znodes/source?view=acl", "[{\"scheme\":\"world\",\"perms\":[\"read\"]}]");

    assertThat(
            server
                .member
                .coordinator()
                .submit(
                    Submission.of(
                        Submission.Author.ANYONE, new Command.Multi(planner.move().operations())))
                .join()
                .outcome())
        .isInstanceOfSatisfying(
            Outcome.MultiRejected.class,
            failed -> assertThat(failed.rejection().code()).isEqualTo(ErrorCode.BADVERSION));
  }

  @Test
  void memberIsFoundBehindANestedLockOfItsSession() {
    RawHttpClient client = in(http().post("/sessions", "{}").json());
    assertThat(client.post("/locks/team/member-0", "{}").status()).isEqualTo(201);

    for (int attempt = 0; attempt < 2; attempt++) {
      RawResponse joined =
          client.with("Idempotency-Key", "join").post("/groups/team", "{\"leads\":false}");
      assertThat(joined.status()).isEqualTo(201);
    }
    assertThat(client.delete("/groups/team").status()).isEqualTo(204);
    assertThat(childNames(http().get("/znodes/team?view=children"))).containsExactly("member-0");
  }

  @Test
  void memberPublishesEarlierDataAgainOnlyWithANewKey() {
    JsonNode session = http().post("/sessions", "{}").json();

    assertThat(publish(session, "first", "green")).isEqualTo("green");
    assertThat(publish(session, "first", "amber")).isEqualTo("amber");
    assertThat(publish(session, "first", "green")).as("a late duplicate").isEqualTo("amber");
    assertThat(publish(session, "second", "green")).isEqualTo("green");
  }

  /** Returns the member's data afterwards. */
  private String publish(JsonNode session, String key, String data) {
    in(session)
        .with("Idempotency-Key", key)
        .post("/groups/lights", "{\"id\":\"x\",\"data\":\"" + data + "\"}");
    return http().get("/groups/lights").json().at("/leader/data").asString();
  }

  @Test
  void replayedReadIsDeniedByTheLastAclOfADeletedZnode() {
    http().put("/znodes/revoked", "value");
    Supplier<RawResponse> read = keyed("/txn", "{'then':[{'get':'/revoked'}]}");
    assertThat(read.get().status()).isEqualTo(200);
    revokeRead("/znodes/revoked");
    assertThat(http().delete("/znodes/revoked").status()).isEqualTo(204);

    assertUnknown(409, read.get());
  }

  @Test
  void lostValueNamesTheBranchThatRan() {
    for (boolean exists : List.of(true, false)) {
      String target = uniqueTarget();
      http().put(target, "value");
      Supplier<RawResponse> read =
          keyed(
              "/txn",
              "{'if':[{'path':'%1$s','exists':%2$s}],'then':[{'get':'%1$s'}],'else':[{'get':'%1$s'}]}"
                  .formatted(path(target), exists));
      assertThat(read.get().status()).isEqualTo(200);
      revokeRead(target);

      assertThat(read.get().json().path("branch").asString("")).isEqualTo(exists ? "then" : "else");
    }
  }

  @Test
  void childrenEventHasTheEtagOfTheListing() {
    String since = http().put("/znodes/earlier", "").header("ETag").replace("\"", "");
    http().put("/znodes/watched/old?parents=true", "");
    String etag = http().get("/znodes/watched?view=children").header("ETag");

    String events =
        await()
            .until(
                () -> http().get("/watch/watched?duration=200ms&since=" + since).text(),
                text -> text.contains("event: children"));

    assertThat(events).contains("\"etag\":" + etag);
  }

  @Test
  void rejectedListingEtagNamesTheRemedy() {
    String folder = uniqueTarget();
    http().put(folder, "");
    http().put(folder + "/child", "");
    String etag = http().get(folder + "?view=children").header("ETag");

    RawResponse rejected = http().with("If-Match", etag).put(folder, "new");

    assertThat(rejected.status()).isEqualTo(412);
    assertThat(rejected.text()).contains("send the ETag of the data");
  }

  @Test
  void retriedCloseHasAnUnknownOutcome() {
    JsonNode session = http().post("/sessions", "{}").json();
    String target = "/sessions/" + session.path("id").asString();
    RawHttpClient client = in(session).with("Idempotency-Key", "close");
    assertThat(client.delete(target).status()).isEqualTo(204);

    assertUnknown(410, client.delete(target));
    assertThat(in(session).delete(target).outcome()).isEqualTo("not-applied");
  }

  private static void revokeRead(String target) {
    http().put(target + "?view=acl", "[{\"scheme\":\"world\",\"perms\":[\"admin\"]}]");
  }

  private static Supplier<RawResponse> keyed(String target, String body) {
    String key = uniqueTarget();
    return () -> withIdempotencyKey(key).post(target, body.replace('\'', '"'));
  }

  private static RawHttpClient in(JsonNode session) {
    return http().with("Quorate-Session", session.path("token").asString());
  }

  private static void close(JsonNode session) {
    assertThat(in(session).delete("/sessions/" + session.path("id").asString()).status())
        .isEqualTo(204);
  }

  private static void assertUnknown(int status, RawResponse response) {
    assertThat(response.status()).as("%s", response).isEqualTo(status);
    assertThat(response.outcome()).isEqualTo("unknown");
  }
}
