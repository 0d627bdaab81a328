package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.Command;
import io.quorate.state.MirroredTree;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.testing.Waits;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests a standby whose source is no longer the cluster from which it has its data. */
class SourceChangeHttpTest {

  private static WebServer source;

  /** Another cluster, whose zxid has passed the source's. */
  private static WebServer replacement;

  private final WebServer standbyServer = WebServer.start();
  private final RawHttpClient standby = operator(standbyServer);

  @BeforeAll
  static void startSources() {
    source = WebServer.start();
    replacement = WebServer.start();
    operator(source).put("/znodes/precious", "1");
    operator(source).put("/rules?path=/password", "{\"secret\":true}");
    for (int i = 0; i < 30; i++) {
      operator(replacement).put("/znodes/new", "1");
    }
  }

  @AfterAll
  static void stopSources() {
    source.close();
    replacement.close();
  }

  @BeforeEach
  void startMirror() {
    standby.post(
        "/mirror",
        "{\"from\":\"http://127.0.0.1:%d\",\"user\":\"admin:secret\"}".formatted(source.port));
    awaitCaughtUp();
  }

  @AfterEach
  void stopStandby() {
    standbyServer.close();
  }

  @Test
  void otherClusterStopsTheMirrorWhichCanBePromoted() {
    restartMirror(SourceChangeHttpTest::atReplacement);

    awaitProblem("no longer cluster " + source.member.coordinator().clusterId());
    JsonNode promoted = standby.post("/mirror/promote", "").json();

    assertThat(promoted.path("missing").isNull()).as(promoted.toString()).isTrue();
    assertThat(promoted.path("phase").asString()).isEqualTo("following");
    assertDataIsKept();
  }

  @Test
  void resyncAcceptsTheOtherCluster() {
    restartMirror(SourceChangeHttpTest::atReplacement);
    awaitProblem("POST /mirror/resync");

    assertThat(standby.post("/mirror/resync", "").status()).isEqualTo(202);
    awaitCaughtUp();

    assertThat(standby.get("/znodes/precious").status()).isEqualTo(404);
    assertThat(standby.get("/znodes/new").status()).isEqualTo(200);
    assertThat(standby.post("/mirror/promote", "").json().path("missing").asInt(-1)).isZero();
    assertThat(standby.post("/mirror/resync", "").status()).isEqualTo(404);
  }

  @Test
  @Tag("campaign")
  void rollbackOfTheSourceIsRemembered() {
    long lostZxid = source.member.coordinator().state().zxid() + 1;
    restartMirror(json -> json.replaceAll("\"zxid\":\\d+", "\"zxid\":" + lostZxid));
    awaitProblem("has lost writes");

    operator(source).put("/znodes/precious", "1"); // assigns the lost zxid again
    restartMirror(json -> json);

    awaitProblem("has lost writes");
    assertThat(standby.post("/mirror/promote", "").json().path("missing").isNull()).isTrue();
  }

  @Test
  @Tag("campaign")
  void mirrorOfEarlierReleaseAdoptsOnlyTheSourceThatHasItsData() {
    restartMirror(json -> withoutOrigin(atReplacement(json)));
    awaitProblem("cluster ID was not stored");
    assertDataIsKept();

    restartMirror(
        json ->
            withoutOrigin(json).replace(":" + replacement.port + "\"", ":" + source.port + "\""));
    awaitCaughtUp();

    assertThat(Mirror.of(state()).orElseThrow().origin())
        .isEqualTo(Origin.of(source.member.coordinator().clusterId()));
  }

  private static RawHttpClient operator(WebServer server) {
    return server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  private static String atReplacement(String json) {
    return json.replace(":" + source.port + "\"", ":" + replacement.port + "\"");
  }

  /** Returns the znode as the releases below format level 7 stored it. */
  private static String withoutOrigin(String json) {
    return json.replaceFirst("\"sourceId\":\"[^\"]*\",\"rolledBack\":false,", "");
  }

  private State state() {
    return standbyServer.member.coordinator().state();
  }

  /** Replaces the stored mirror, which also discards all that the leader keeps in memory. */
  private void restartMirror(UnaryOperator<String> edit) {
    Bytes stored = Mirror.of(state()).orElseThrow().serialize();
    var create =
        new Command.Create(
            MirroredTree.MIRROR.parent(),
            MirroredTree.MIRROR.name(),
            Command.Naming.EXACT,
            Bytes.utf8(edit.apply(StandardCharsets.UTF_8.decode(stored.buffer()).toString())),
            MirroredTree.CONTENT_TYPE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED);
    var replace =
        new Command.Multi(
            List.of(new Command.Delete(MirroredTree.MIRROR, Precondition.NONE), create));
    standbyServer
        .member
        .coordinator()
        .submit(Submission.of(Submission.Author.CLUSTER, replace))
        .join();
  }

  private void awaitCaughtUp() {
    await().pollInterval(Waits.SLOW_POLL).until(() -> standby.get("/mirror").json().has("lagMs"));
  }

  private void awaitProblem(String text) {
    await()
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () -> standby.get("/mirror").json().path("problem").asString(""),
            problem -> problem.contains(text));
  }

  private void assertDataIsKept() {
    assertThat(standby.get("/znodes/precious").text()).isEqualTo("1");
    assertThat(standby.get("/znodes/new").status()).isEqualTo(404);
    assertThat(state().rules().all()).hasSize(1);
  }
}
