package io.quorate.migration.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.config.TlsFiles;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.server.Coordinator;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestCertificateAuthority;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests a standby cluster that mirrors a source cluster over HTTP. */
class MirrorHttpTest {
  private static final String TEAM_ACL =
      "[{\"scheme\":\"digest\",\"id\":\"team:%s\",\"perms\":[\"all\"]}]";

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

  private RawResponse startMirror(String path, String into) {
    return json(standby)
        .post(
            "/mirror",
            "{\"from\":\"http://127.0.0.1:%d\",\"path\":\"%s\",\"into\":\"%s\",\"user\":\"admin:secret\"}"
                .formatted(source.port, path, into));
  }

  private void startPartialMirror(String path) {
    String request =
        """
        {"from":"http://127.0.0.1:%d","path":"%s","into":"%2$s","partial":true,"policies":false}
        """;
    assertThat(operator(standby).post("/mirror", request.formatted(source.port, path)).status())
        .isEqualTo(202);
  }

  private void awaitText(String path, String text) {
    await(path + " is " + text)
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> standby.http().get(path).text().equals(text));
  }

  private void awaitFollowing() {
    await("the mirror is following")
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () ->
                standby.http().get("/mirror").json().path("phase").asString().equals("following"));
  }

  @Test
  void standbyCopiesTheAclsOfAPrivateFolderAndInheritsThemAfterItsPromotion() {
    RawHttpClient team = json(source).as("team:pw");
    String open = RequestTarget.encode("[{\"scheme\":\"world\",\"perms\":[\"all\"]}]");
    team.put("/znodes/vault?acl=creator", "");
    startMirror("/", "/");
    awaitFollowing();

    team.post("/counters/vault/inherited/counter", "{\"add\":1}");
    team.put("/znodes/vault/published?acl=" + open, "public");
    awaitText("/znodes/vault/published", "public");
    assertThat(standby.http().get("/znodes/vault/inherited").status()).isEqualTo(401);

    team.put(
        "/znodes/vault?view=acl&recursive=true", TEAM_ACL.formatted(WebServer.digest("team:pw")));
    await("the recursive change is mirrored")
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> standby.http().get("/znodes/vault/published").status() == 401);

    assertThat(operator(standby).post("/mirror/promote", "").status()).isLessThan(300);
    assertThat(json(standby).as("team:pw").post("/locks/vault/job", "{\"ttl\":\"1m\"}").status())
        .isEqualTo(201);
    assertThat(json(standby).post("/locks/vault/job", "{\"ttl\":\"1m\"}").status()).isEqualTo(401);
  }

  @Test
  void standbyMirrorsEverythingAndIsReadOnlyUntilPromoted() {
    source.http().put("/znodes/app/config?parents=true", "blue");
    source.http().put("/znodes/app/later?ttl=1h", "x");
    source.http().put("/znodes/app/secret", "s");
    json(source)
        .put("/znodes/app/secret?view=acl", TEAM_ACL.formatted(WebServer.digest("team:pw")));
    for (int i = 0; i < 300; i++) {
      source.http().post("/znodes/app/config?name=n-&sequential=true", "" + i);
    }
    source.http().delete("/znodes/app/config/n-0000000299");

    assertThat(startMirror("/", "/").status()).isEqualTo(202);
    awaitFollowing();

    assertThat(standby.http().get("/znodes/app/config").text()).isEqualTo("blue");
    assertThat(
            standby.http().get("/znodes/app/config?view=stat").json().path("numChildren").asInt())
        .isEqualTo(299);
    assertThat(standby.http().get("/znodes/app/secret").status()).isEqualTo(401);
    assertThat(standby.http().as("team:pw").get("/znodes/app/secret").text()).isEqualTo("s");
    RawResponse rejected = standby.http().put("/znodes/app/config", "red");
    assertThat(rejected.status()).isEqualTo(409);
    assertThat(rejected.json().path("code").asString()).isEqualTo("NOTREADONLY");
    assertThat(standby.http().as("admin:secret").get("/znodes/zookeeper/mirror").text())
        .as("stored for the superuser only")
        .contains("admin:secret");
    assertThat(standby.http().get("/znodes/zookeeper/mirror").status()).isEqualTo(401);

    source.http().put("/znodes/app/config", "green");
    json(source)
        .as("team:pw")
        .put("/znodes/app/secret?view=acl", "[{\"scheme\":\"world\",\"perms\":[\"read\"]}]");
    source.http().delete("/znodes/app/later");
    awaitText("/znodes/app/config", "green");
    awaitText("/znodes/app/secret", "s");
    await("the znode is deleted")
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> standby.http().get("/znodes/app/later").status() == 404);

    json(source)
        .post(
            "/txn",
            "{\"then\":[{\"sequence\":\"/app/config\",\"next\":400}]}"); // the sequence counter is
    // mirrored
    source.http().put("/znodes/app/last", "word");
    json(source).post("/sessions", "{\"timeout\":\"30s\"}"); // a zxid without an event
    RawResponse promoted = standby.http().post("/mirror/promote", "");

    assertThat(promoted.json().path("missing").asInt(-1)).as(promoted.toString()).isZero();
    assertThat(standby.http().get("/znodes/app/last").text()).isEqualTo("word");
    assertThat(standby.http().put("/znodes/app/config", "red").status()).isEqualTo(200);
    assertThat(standby.http().get("/mirror").status()).isEqualTo(404);
    assertThat(
            standby
                .http()
                .post("/znodes/app/config?name=n-&sequential=true", "")
                .header("Location"))
        .endsWith("n-0000000400");
  }

  @Test
  @Tag("campaign")
  void nextLeaderResumesAndLostSourceIsReported() {
    source.http().put("/znodes/app/a?parents=true", "1");
    assertThat(startMirror("/app", "/copies/app").status()).isEqualTo(202);
    awaitFollowing();
    awaitText("/znodes/copies/app/a", "1");

    standby.replicator().setLeading(false);
    source.http().put("/znodes/app/a", "2");
    source.http().put("/znodes/app/b", "2");
    standby.replicator().setLeading(true);

    awaitText("/znodes/copies/app/a", "2");
    awaitText("/znodes/copies/app/b", "2");
    assertThat(standby.http().put("/znodes/mine", "x").status()).isEqualTo(201);
    source.close();
    RawResponse promoted = standby.http().post("/mirror/promote", "");
    assertThat(promoted.json().path("missing").isNull()).as(promoted.toString()).isTrue();
    assertThat(standby.http().put("/znodes/copies/app/a", "3").status()).isEqualTo(200);
  }

  /** The source may have acknowledged writes that never arrived, so "missing":0 would be wrong. */
  @Test
  @Tag("campaign")
  void missingCountIsUnknownWhenSourceHasNoMajority() {
    source.http().put("/znodes/app/a?parents=true", "1");
    assertThat(startMirror("/", "/").status()).isEqualTo(202);
    await("the standby is caught up")
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> standby.http().get("/mirror").json().has("lagMs"));

    source.replicator().setQuorum(false);

    await("the problem is reported")
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () -> {
              source.member.skipRequestTimeout();
              return problem().contains("cannot reach a majority");
            });
    RawResponse promoted = source.member.timeOut(() -> standby.http().post("/mirror/promote", ""));
    assertThat(promoted.json().path("missing").isNull()).as(promoted.toString()).isTrue();
  }

  @Test
  @Tag("campaign")
  void stoppedSourceIsNamedInTheProblem() {
    source.http().put("/znodes/app/a?parents=true", "1");
    assertThat(startMirror("/", "/").status()).isEqualTo(202);
    awaitText("/znodes/app/a", "1");

    source.close();
    source = WebServer.start();

    await("the problem is reported")
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> problem().contains("cannot connect to the source at http://"));
  }

  @Test
  void closedSourceStallsMirrorUntilItIsGrantedAccess() {
    String publicRead = "{\"grants\":[{\"who\":\"world:anyone\",\"perms\":[\"read\"]}]}";
    operator(source).put("/znodes/app", "1");
    operator(source).put("/policies?path=/services", publicRead);
    startPartialMirror("/app"); // without keys, whose feed the closed source would deny first
    awaitFollowing();

    closeAccess(source);
    operator(source).put("/znodes/app", "2");

    await().pollInterval(Waits.SLOW_POLL).until(() -> problem().contains("the source is closed"));
    operator(standby).put("/policies?path=/", publicRead);
    closeAccess(standby);
    operator(source).put("/policies?path=/", publicRead);
    awaitText("/znodes/app", "2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("campaign")
  void writesSkippedDuringGapInGrantAreReportedUntilResync(boolean resyncs) {
    operator(source).put("/znodes/app", "1");
    startPartialMirror("/");
    awaitFollowing();
    operator(source)
        .put(
            "/policies?path=/app", "{\"grants\":[{\"who\":\"x509:CN=app\",\"perms\":[\"read\"]}]}");
    operator(source).put("/znodes/app", "2");
    operator(source).put("/znodes/marker", "1");
    awaitText("/znodes/marker", "1");
    operator(source).delete("/policies?path=/app");
    assertThat(problem()).contains("may have skipped writes");

    if (resyncs) {
      standby.http().post("/mirror/resync", "");
      awaitFollowing();
    }

    assertThat(standby.http().post("/mirror/promote", "").text())
        .contains(resyncs ? "\"missing\":0" : "\"missing\":null");
    assertThat(standby.http().get("/znodes/app").text()).isEqualTo(resyncs ? "2" : "1");
  }

  @Test
  @Tag("campaign")
  void deniedZnodeStaysAlthoughTheStoredPositionIsCompacted() {
    assertThat(
            operator(source)
                .send("PATCH", "/cluster/settings", "{\"historyEvents\":50}".getBytes(UTF_8))
                .status())
        .isEqualTo(200);
    operator(source).put("/znodes/app/denied?parents=true", "1");
    startPartialMirror("/app");
    awaitFollowing();
    for (int i = 0; i < 150; i++) {
      operator(source).put("/znodes/elsewhere", "" + i);
    }

    operator(source)
        .put(
            "/policies?path=/app/denied",
            "{\"grants\":[{\"who\":\"x509:CN=app\",\"perms\":[\"read\"]}]}");
    operator(source).put("/znodes/app/denied", "2");
    operator(source).put("/znodes/app/marker", "1");
    awaitText("/znodes/app/marker", "1");

    assertThat(standby.http().get("/znodes/app/denied").text()).isEqualTo("1");
    assertThat(problem()).contains("may have skipped writes");
  }

  @Test
  @Tag("campaign")
  void resyncWithoutAccessKeepsDataAndRules() {
    operator(source).put("/znodes/app", "1");
    operator(source).put("/rules?path=/app", "{\"format\":\"json\"}");
    operator(source)
        .put(
            "/policies?path=/own",
            "{\"grants\":[{\"who\":\"ip:127.0.0.1\",\"perms\":[\"read\"]}]}");
    startPartialMirror("/");
    awaitFollowing();

    closeAccess(source);
    standby.http().post("/mirror/resync", "");

    await().pollInterval(Waits.SLOW_POLL).until(() -> problem().contains("the source is closed"));
    assertThat(standby.http().get("/znodes/app").text()).isEqualTo("1");
    assertThat(standby.http().get("/rules").text()).contains("/app");
  }

  @Test
  @Tag("campaign")
  void operatorMirrorsBetweenClosedClusters() {
    closeAccess(source);
    closeAccess(standby);
    operator(source).put("/znodes/app", "1");
    String mirror = "{\"from\":\"http://127.0.0.1:%d\",\"user\":\"admin:secret\"}";

    assertThat(operator(standby).post("/mirror", mirror.formatted(source.port)).status())
        .isEqualTo(202);
    awaitFollowing();

    assertThat(operator(standby).post("/mirror/promote", "").json().path("missing").asInt(-1))
        .isZero();
    assertThat(operator(standby).get("/znodes/app").text()).isEqualTo("1");
    assertThat(standby.http().get("/znodes/app").status()).isEqualTo(401);
  }

  private static RawHttpClient operator(WebServer server) {
    return json(server).as("admin:secret");
  }

  private static void closeAccess(WebServer server) {
    byte[] patch = "{\"closed\":true}".getBytes(UTF_8);
    assertThat(operator(server).send("PATCH", "/cluster/settings", patch).status()).isEqualTo(200);
  }

  private String problem() {
    return standby.http().get("/mirror").json().path("problem").asString("");
  }

  @Test
  @Tag("campaign")
  void mirrorReportsErrorAndResumes() {
    source.http().put("/znodes/app/a?parents=true", "1");
    assertThat(startMirror("/app", "/copies/app").status()).isEqualTo(202);
    await("the standby is caught up")
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> standby.http().get("/mirror").json().has("lagMs"));

    standby.replicator().failReadIndexOn("quorate-mirror");
    standby.replicator().setLeading(false);
    await("replication stops")
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> !standby.http().get("/mirror").json().has("lagMs"));
    source.http().put("/znodes/app/a", "2");
    standby.replicator().setLeading(true);

    await("the problem is reported")
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> problem().contains("StackOverflowError"));
    awaitText("/znodes/copies/app/a", "2");
  }

  @Test
  @Tag("campaign")
  void gapInSourceHistoryTriggersFullResync() {
    source.close();
    source =
        WebServer.start(
            new io.quorate.state.ClusterSettings(
                1 << 20, 20, 1 << 20, 1_000, 40_000, 50, 600_000, 100, 32L << 20, false));
    for (int i = 10; i < 40; i++) {
      source.http().put("/znodes/app/n" + i + "/below?parents=true", "1");
    }
    source.http().put("/znodes/kept?ttl=1h", "1");
    source.http().put("/znodes/leader", "1");
    for (int i = 0; i < 60; i++) { // more than one command may delete
      source.http().put("/znodes/users/u" + i + "?parents=true", "1");
    }
    assertThat(startMirror("/", "/").status()).isEqualTo(202);
    awaitFollowing();

    standby.replicator().setLeading(false);
    for (int i = 10; i < 40; i += 2) {
      source.http().delete("/znodes/app/n" + i + "?recursive=true");
    }
    for (int i = 0; i < 60; i++) {
      source.http().delete("/znodes/users/u" + i);
    }
    source.http().delete("/znodes/users"); // the last child of the root before /zookeeper
    source.http().put("/znodes/app/brief", "1");
    source.http().delete("/znodes/app/brief");
    source.http().delete("/znodes/kept");
    source.http().put("/znodes/kept", "2");
    source.http().delete("/znodes/leader");
    JsonNode session = source.http().post("/sessions", "{\"timeout\":\"30s\"}").json();
    source
        .http()
        .with("Quorate-Session", session.path("token").asString())
        .put("/znodes/leader?mode=ephemeral", "2");
    for (int i = 0; i < 30; i++) {
      source.http().put("/znodes/new" + i, "2");
    }
    standby.replicator().setLeading(true);

    awaitText("/znodes/new29", "2");
    await("deleted znodes are removed")
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () ->
                standby.http().get("/znodes/app?view=stat").json().path("numChildren").asInt()
                    == 15);
    assertThat(standby.http().get("/znodes/app/n11/below").text()).isEqualTo("1");
    State standbyState = standby.bean(Coordinator.class).state();
    assertThat(standbyState.find(ZPath.of("/kept")))
        .extracting(Znode::lifetime)
        .isEqualTo(Lifetime.PERSISTENT);
    assertThat(standby.http().get("/znodes/leader").status())
        .as("ephemeral on the source")
        .isEqualTo(404);
    assertThat(standby.http().get("/znodes/users").status()).isEqualTo(404);
    assertThat(standbyState.find(ZPath.of("/app"))).extracting(Znode::childCreations).isEqualTo(31);
  }

  @Test
  @Tag("campaign")
  void configuredQueueIsNoContainerOnTheStandby() {
    assertThat(startMirror("/", "/").status()).isEqualTo(202);
    awaitFollowing();

    source
        .member
        .coordinator()
        .submit(
            Submission.of(
                Submission.Author.ANYONE, new Command.SetQueue(ZPath.of("/jobs"), 3, null, 0)))
        .join();
    standby.http().post("/mirror/promote", "");

    assertThat(standby.bean(Coordinator.class).state().find(ZPath.of("/jobs")))
        .extracting(Znode::lifetime)
        .isEqualTo(Lifetime.PERSISTENT);
  }

  @Test
  @Tag("campaign")
  void sourceWithPrivateCaIsTrustedWhenConfigured(@TempDir Path directory) throws IOException {
    var ca = new TestCertificateAuthority("authority");
    TlsFiles files = ca.files(directory, ca.issue("CN=member1", Duration.ofDays(9)));
    try (ReloadingCredentials credentials = ReloadingCredentials.open(files);
        WebServer secure = WebServer.startWithCertificates(credentials)) {
      var from = URI.create("https://localhost:" + secure.port);
      Mirror mirror = Mirror.initial(from, ZPath.ROOT, ZPath.ROOT, "");

      SourceCluster trusting = secure.bean(SourceHttpClient.class).source(mirror);

      await("the certificate is trusted")
          .pollInterval(Waits.SLOW_POLL)
          .until(() -> hasSameClusterId(secure, trusting));
    }
  }

  private static boolean hasSameClusterId(WebServer server, SourceCluster source) {
    try {
      return source.head().clusterId().equals(server.replicator().membership().clusterId());
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void mirrorRequiresAnotherClusterAndEmptyTarget() {
    assertThat(json(standby).post("/mirror", "{\"from\":\"file:///etc/passwd\"}").status())
        .isEqualTo(400);
    String unreachable = "{\"from\":\"http://127.0.0.1:%d\"}".formatted(MemberProcess.freePort());
    assertThat(json(standby).post("/mirror", unreachable).status()).isEqualTo(502);
    assertThat(
            json(standby)
                .post("/mirror", "{\"from\":\"http://127.0.0.1:%d\"}".formatted(standby.port))
                .status())
        .isEqualTo(400);
    standby.http().put("/znodes/mine", "x");

    RawResponse rejected = startMirror("/", "/");

    assertThat(rejected.status()).as(rejected.toString()).isEqualTo(409);
    assertThat(standby.http().put("/znodes/mine", "y").status()).isEqualTo(200);
  }
}
