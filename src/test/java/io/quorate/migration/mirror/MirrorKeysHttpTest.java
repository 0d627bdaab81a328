package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.EtcdAccounts;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests a standby that mirrors its source's etcd keys in addition to the znodes. */
class MirrorKeysHttpTest {
  private WebServer source;
  private WebServer standby;

  @BeforeEach
  void start() {
    source = WebServer.start();
    standby = WebServer.start();
  }

  @AfterEach
  void stop() {
    standby.close();
    source.close();
  }

  private static RawHttpClient json(WebServer server) {
    return server.http().with("Content-Type", "application/json");
  }

  private RawResponse startMirror(String fields) {
    return json(standby)
        .post("/mirror", "{\"from\":\"http://127.0.0.1:%d\"%s}".formatted(source.port, fields));
  }

  private void startMirrorAndAwaitFollowing() {
    RawResponse started = startMirror(",\"user\":\"admin:secret\"");
    assertThat(started.json().path("keys").asString()).as(started.toString()).isEqualTo("mirrored");
    await("the mirror is following")
        .until(() -> status().path("phase").asString("").equals("following"));
  }

  private JsonNode status() {
    return standby.http().as("admin:secret").get("/mirror").json();
  }

  private void awaitSameKeys() {
    await("keys, leases and users are the same")
        .until(
            () ->
                keys(standby).revision() == keys(source).revision()
                    && keys(standby).digest() == keys(source).digest()
                    && keys(standby).metadataDigest() == keys(source).metadataDigest());
  }

  private void stopLeading() {
    await("the lag is reported").until(() -> status().has("lagMs"));
    standby.replicator().setLeading(false);
    await("replication stops").until(() -> !status().has("lagMs"));
  }

  private static KeySpace keys(WebServer server) {
    return server.member.coordinator().state().keys();
  }

  private static Outcome submit(WebServer server, KeyCommand change) {
    return server
        .member
        .coordinator()
        .submit(Submission.of(Author.CLUSTER, new Command.OfKeys(change)))
        .join()
        .outcome();
  }

  private static KeyCommand put(String key, String value, long lease) {
    return new KeyCommand.Transact(
        Txn.of(
            new Txn.Put(
                Bytes.utf8(key),
                Optional.of(Bytes.utf8(value)),
                OptionalLong.of(lease),
                Txn.Previous.OMIT)));
  }

  @Test
  void revisionsArePreservedAndContinueAfterPromotion() {
    submit(source, new KeyCommand.Grant(7, 600));
    submit(source, put("a", "1", 0));
    submit(source, put("a", "2", 7));
    startMirrorAndAwaitFollowing();
    submit(source, put("b", "1", 0));

    JsonNode promoted = standby.http().post("/mirror/promote", "").json();

    assertThat(promoted.path("missing").asInt(-1)).as(promoted.toString()).isZero();
    assertThat(promoted.path("revision").asLong()).isEqualTo(4);
    assertThat(keys(standby).keys().get(Bytes.utf8("a")))
        .isEqualTo(new KeyValue(Bytes.utf8("a"), Bytes.utf8("2"), 2, 3, 2, 7));
    assertThat(keys(standby).compactRevision()).as("watches resume at any revision").isZero();
    assertThat(submit(standby, put("c", "1", 7)))
        .isInstanceOfSatisfying(
            Outcome.OfKeys.class, outcome -> assertThat(outcome.revision()).isEqualTo(5));
  }

  @Test
  @Tag("campaign")
  void standbyRejectsKeyAndLeaseWrites() {
    submit(source, new KeyCommand.Grant(7, 600));
    submit(source, put("a", "1", 7));
    startMirrorAndAwaitFollowing();

    for (KeyCommand change :
        List.of(
            put("a", "2", 0),
            new KeyCommand.Grant(8, 60),
            new KeyCommand.Revoke(7),
            new KeyCommand.Compact(2))) {
      assertThat(submit(standby, change))
          .isInstanceOfSatisfying(
              Outcome.Rejected.class,
              rejection -> assertThat(rejection.code()).isEqualTo(ErrorCode.NOTREADONLY));
    }
    assertThat(json(standby).post("/txn", "{\"then\":[{\"put\":\"a\",\"value\":\"2\"}]}").status())
        .isEqualTo(409);
    assertThatThrownBy(() -> standby.member.server.keys().keepAlive(7).join())
        .hasMessageContaining("standby");
    assertThat(standby.member.server.keys().timeToLive(7).join().result().remainingSeconds())
        .isEqualTo(600);
    assertThat(status().path("revision").asLong()).isEqualTo(2);
  }

  @Test
  @Tag("campaign")
  void leaseExpiresOnStandbyOnlyAfterPromotion() {
    startMirrorAndAwaitFollowing();
    source.replicator().setLeading(false); // so it expires no lease
    submit(source, new KeyCommand.Grant(7, 2));
    submit(source, put("a", "1", 7));
    awaitSameKeys();
    standby.member.elapse(Duration.ofSeconds(3));
    submit(source, put("a", "2", 7)); // follows any expiry in the standby's log
    awaitSameKeys();
    assertThat(keys(standby).keys().size()).isOne();

    standby.http().post("/mirror/promote", "");
    standby.member.elapse(Duration.ofSeconds(2));

    await("the lease expires").until(() -> keys(standby).isEmpty());
  }

  /** Checks the standby's intermediate states: each must be a state that the source had. */
  @Test
  @Tag("campaign")
  void transactionOnZnodesAndKeysIsMirroredAtomically() {
    source.http().put("/znodes/first", "0");
    source.http().put("/znodes/last", "0");
    submit(source, put("key", "0", 0));
    startMirrorAndAwaitFollowing();
    int count = 150;
    CompletableFuture<Void> writes =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 1; i <= count; i++) {
                var ops = new StringBuilder("{\"set\":\"/first\",\"data\":\"N\"},");
                for (int j = i % 25 == 0 ? 300 : 0; j > 0; j--) { // more than one usual batch
                  ops.append("{\"create\":\"/nN-" + j + "\"},");
                }
                ops.append("{\"set\":\"/last\",\"data\":\"N\"},{\"put\":\"key\",\"value\":\"N\"}");
                RawResponse response =
                    json(source)
                        .post("/txn", "{\"then\":[" + ops.toString().replace("N", "" + i) + "]}");
                assertThat(response.status()).as(response.toString()).isEqualTo(200);
              }
            });

    State state = standby.member.coordinator().state();
    while (!data(state, "/last").equals(Bytes.utf8("" + count))) {
      assertThat(writes).isNotCompletedExceptionally();
      state =
          standby
              .member
              .coordinator()
              .whenZxid(state.zxid() + 1)
              .orTimeout(90, TimeUnit.SECONDS)
              .join();
      assertThat(data(state, "/first"))
          .isEqualTo(data(state, "/last"))
          .isEqualTo(Objects.requireNonNull(state.keys().keys().get(Bytes.utf8("key"))).value());
    }
  }

  private static Bytes data(State state, String path) {
    return Optional.ofNullable(state.find(ZPath.of(path))).flatMap(Znode::data).orElseThrow();
  }

  @Test
  @Tag("campaign")
  void znodeChangedAndRevertedInOneBatchHasFinalValue() {
    source.http().put("/znodes/flag", "off");
    startMirrorAndAwaitFollowing();

    json(source)
        .post(
            "/txn",
            "{\"then\":[{\"set\":\"/flag\",\"data\":\"on\"},{\"set\":\"/flag\",\"data\":\"off\"}]}");
    JsonNode promoted = standby.http().post("/mirror/promote", "").json();

    assertThat(promoted.path("missing").asInt(-1)).isZero();
    assertThat(standby.http().get("/znodes/flag").text()).isEqualTo("off");
  }

  @Test
  @Tag("campaign")
  void nextLeaderRecoversFromSourceCompaction() {
    submit(source, new KeyCommand.Grant(7, 600));
    submit(source, put("leased", "1", 7));
    submit(source, put("gone", "1", 0));
    submit(source, put("kept", "1", 0));
    startMirrorAndAwaitFollowing();
    stopLeading();

    submit(source, new KeyCommand.Revoke(7));
    var delete = new Txn.DeleteRange(KeyRange.of(Bytes.utf8("gone")), Txn.Previous.OMIT);
    submit(source, new KeyCommand.Transact(Txn.of(delete)));
    submit(source, put("new", "1", 0));
    submit(source, new KeyCommand.Compact(keys(source).revision()));
    standby.replicator().setLeading(true);

    awaitSameKeys();
    assertThat(keys(standby).compactRevision()).as("watches cannot skip the gap").isEqualTo(8);
    submit(source, put("later", "1", 0));
    awaitSameKeys();
  }

  @Test
  @Tag("campaign")
  void promotionWithoutBumpReportsMissingKeyWrites() {
    startMirrorAndAwaitFollowing();
    stopLeading();
    submit(source, put("late", "1", 0));

    JsonNode promoted = standby.http().post("/mirror/promote?bump-revision=false", "").json();

    assertThat(promoted.path("missing").asInt()).as(promoted.toString()).isPositive();
    assertThat(promoted.path("revision").asLong()).isOne();
  }

  @Test
  @Tag("campaign")
  void promotionDuringKeyReloadNeedsForceAndReportsIncompleteKeys() {
    submit(source, put("a", "1", 0));
    startMirrorAndAwaitFollowing();
    stopLeading();
    State state = standby.member.coordinator().state();
    var reload = new MirrorBatch(state, Mirror.of(state).orElseThrow());
    reload.add(new KeyStep.Load(KeyRange.ALL, List.of()), 0);
    standby.member.coordinator().submit(Submission.of(Author.CLUSTER, reload.toCommand())).join();

    JsonNode rejected = standby.http().post("/mirror/promote", "").json();
    JsonNode promoted = standby.http().post("/mirror/promote?force=true", "").json();

    assertThat(rejected.path("code").asString()).isEqualTo("CONFLICT");
    assertThat(rejected.path("detail").asString()).contains("force=true");
    assertThat(promoted.path("keys").asString()).as(promoted.toString()).isEqualTo("incomplete");
    assertThat(promoted.path("missing").isNull()).isTrue();
  }

  @Test
  @Tag("campaign")
  void plainPromotionExceedsLostRevisions() {
    submit(source, put("a", "1", 0));
    startMirrorAndAwaitFollowing();
    stopLeading();
    submit(source, put("a", "lost", 0));

    JsonNode promoted = standby.http().post("/mirror/promote", "").json();

    assertThat(promoted.path("revision").asLong()).isEqualTo(keys(standby).revision());
    assertThat(keys(standby).compactRevision()).isGreaterThan(keys(source).revision() + 1_000_000);
    assertThat(keys(standby).keys().size()).isOne();
  }

  @Test
  @Tag("campaign")
  void deletedMirrorExceedsLostRevisions() {
    submit(source, put("a", "1", 0));
    startMirrorAndAwaitFollowing();
    stopLeading();
    submit(source, put("a", "lost", 0));

    assertThat(standby.http().delete("/mirror").status()).isEqualTo(204);

    assertThat(keys(standby).compactRevision()).isGreaterThan(keys(source).revision() + 1_000_000);
    assertThat(keys(standby).keys().size()).isOne();
  }

  @Test
  @Tag("campaign")
  void deletedMirrorWithoutKeysExceedsLostRevisionsAndCanStartAgain() {
    submit(source, put("a", "1", 0));
    submit(
        source,
        new KeyCommand.Transact(Txn.of(new Txn.DeleteRange(KeyRange.ALL, Txn.Previous.OMIT))));
    startMirrorAndAwaitFollowing();

    assertThat(standby.http().delete("/mirror").status()).isEqualTo(204);

    submit(source, put("a", "not mirrored", 0));
    assertThat(keys(standby).compactRevision()).isGreaterThan(keys(source).revision() + 1_000_000);
    startMirrorAndAwaitFollowing();
    awaitSameKeys();
  }

  @Test
  @Tag("campaign")
  void mirrorDeletedDuringKeyLoadExceedsRevisionsAheadOfTheClock() {
    startMirrorAndAwaitFollowing();
    stopLeading();
    long sourceRevision = 90_000_000_000_000L;
    var key = new KeyValue(Bytes.utf8("a"), Bytes.EMPTY, sourceRevision, sourceRevision, 1, 0);
    State state = standby.member.coordinator().state();
    var reload = new MirrorBatch(state, Mirror.of(state).orElseThrow());
    reload.add(new KeyStep.Load(KeyRange.ALL, List.of(key)), 0);
    standby.member.coordinator().submit(Submission.of(Author.CLUSTER, reload.toCommand())).join();
    assertThat(keys(standby).keys().size()).isOne();

    assertThat(standby.http().delete("/mirror").status()).isEqualTo(204);

    assertThat(keys(standby).revision()).isGreaterThan(sourceRevision + 1_000_000);
  }

  @Test
  @Tag("campaign")
  void subtreeMirrorReportsKeysAsNotMirrored() {
    source.http().put("/znodes/app", "1");
    submit(source, put("a", "1", 0));

    JsonNode started = startMirror(",\"path\":\"/app\",\"into\":\"/app\"").json();

    assertThat(submit(standby, put("own", "1", 0)).isRejection()).isFalse();
    for (JsonNode document :
        List.of(started, status(), standby.http().post("/mirror/promote", "").json())) {
      assertThat(document.path("keys").asString()).isEqualTo("not mirrored");
      assertThat(document.path("keysReason").asString()).contains("only a mirror of /");
      assertThat(document.has("revision")).isFalse();
    }
  }

  @Test
  @Tag("campaign")
  void keyFeedRequiresOperatorOfSource() {
    source.close();
    source = WebServer.start(WebServer.SETTINGS, "--quorate.operators=digest:" + WebServer.SUPER);
    submit(source, put("a", "1", 0));

    JsonNode started = startMirror(",\"partial\":true,\"policies\":false").json();

    assertThat(source.http().get("/mirror/keys").status()).isEqualTo(401);
    assertThat(started.path("keys").asString()).isEqualTo("not mirrored");
    assertThat(started.path("keysReason").asString()).contains("operators");
    standby.http().delete("/mirror");
    startMirrorAndAwaitFollowing();
    awaitSameKeys();
  }

  @Test
  void usersAndRolesAreMirroredAndCannotBeChangedOnTheStandby() {
    source.close();
    source = WebServer.start(WebServer.SETTINGS, "--quorate.operators=digest:" + WebServer.SUPER);
    submit(source, EtcdAccounts.user("web", Permission.Type.READ, "app/", "app0"));
    startMirrorAndAwaitFollowing();
    awaitSameKeys();

    var addRole = new KeyCommand.ChangeAccounts(new AccountChange.AddRole("own"), true);
    assertThat(submit(standby, addRole).isRejection()).isTrue();
    submit(source, EtcdAccounts.enable());
    awaitSameKeys();

    assertThat(keys(standby).accounts().enabled()).isTrue();
    assertThat(keys(standby).accounts().userNames()).containsExactly("root", "web");
  }

  @Test
  @Tag("campaign")
  void feedClosesWhenCallerLosesOperatorRole() {
    startMirrorAndAwaitFollowing();

    submit(source, EtcdAccounts.enable());
    submit(source, put("secret", "1", 0));

    await("the problem is reported")
        .until(() -> status().path("problem").asString("").contains("operators"));
    assertThat(keys(standby).keys().size()).isZero();
  }

  private static void submit(WebServer server, List<Command> commands) {
    for (Command command : commands) {
      assertThat(submit(server, ((Command.OfKeys) command).change()).isRejection()).isFalse();
    }
  }

  @Test
  @Tag("campaign")
  void mirrorIsRejectedWithExistingKeysOrEmptyPath() {
    submit(standby, put("own", "1", 0));

    assertThat(startMirror("").status()).isEqualTo(409);
    assertThat(startMirror(",\"path\":null").status()).isEqualTo(400);
    assertThat(startMirror(",\"into\":\"\"").status()).isEqualTo(400);
    assertThat(keys(standby).keys().size()).isOne();
  }
}
