package io.quorate.protocol.http.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.state.State;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests sessions, transactions and cluster administration over HTTP. */
class SessionHttpTest extends WebServerTestBase {
  private record TestSession(String id, String token) {
    RawHttpClient http() {
      return SessionHttpTest.http().with("Quorate-Session", token);
    }
  }

  private static TestSession openSession(String timeout) {
    RawResponse response = http().post("/sessions", "{\"timeout\":\"" + timeout + "\"}");
    assertThat(response.status()).as(response.toString()).isEqualTo(201);
    return new TestSession(
        response.json().path("id").asString(), response.json().path("token").asString());
  }

  @Test
  void sessionIsOpenedRenewedReadAndClosedWithItsEphemerals() {
    RawResponse opened = http().post("/sessions", "{\"timeout\":\"30s\"}");
    var session =
        new TestSession(
            opened.json().path("id").asString(), opened.json().path("token").asString());
    RawResponse node = session.http().put("/znodes/eph?mode=ephemeral", "x");
    RawResponse read = http().get("/znodes/eph");
    RawResponse heartbeat = session.http().send("PUT", "/sessions/" + session.id, null);
    RawResponse details = session.http().get("/sessions/" + session.id);
    RawResponse closed = session.http().delete("/sessions/" + session.id);

    assertThat(opened.json().path("timeoutMs").asInt()).isEqualTo(30_000);
    assertThat(opened.header("Location")).isEqualTo("/sessions/" + session.id);
    assertThat(node.status()).as(node.toString()).isEqualTo(201);
    assertThat(read.header("Quorate-Ephemeral-Owner")).isEqualTo(session.id);
    assertThat(heartbeat.status()).isEqualTo(204);
    assertThat(details.json().path("ephemerals").toString()).isEqualTo("[\"/eph\"]");
    assertThat(details.json().path("timeoutMs").asInt()).isEqualTo(30_000);
    assertThat(closed.status()).isEqualTo(204);
    assertThat(http().get("/znodes/eph").status()).isEqualTo(404);
    assertThat(session.http().send("PUT", "/sessions/" + session.id, null).status()).isEqualTo(410);
    assertThat(session.http().put("/znodes/eph?mode=ephemeral", "x").code())
        .isEqualTo("SESSIONEXPIRED");
  }

  /** Up to 200 clients may request the list concurrently. */
  @Test
  void largeEphemeralListIsBuiltLazily() {
    TestSession session = openSession("30s");
    String name = "long".repeat(3_500);
    for (int i = 0; i < 3; i++) {
      session.http().put("/znodes/" + name + i + "?mode=ephemeral", "");
    }
    State state = server.member.coordinator().state();

    Response response =
        SessionController.sessionResponse(
            state.session(Long.decode(session.id)).orElseThrow(), state);

    assertThat(response.body()).isNull();
    assertThat(session.http().get("/sessions/" + session.id).text()).contains(name);
  }

  @Test
  void sessionListShowsOpenSessionsAndCloseReasons() {
    TestSession open = openSession("60s");
    open.http().put("/znodes/mine?mode=ephemeral", "");
    TestSession stuck = openSession("60s");
    stuck.http().put("/znodes/stuck?mode=ephemeral", "");

    assertThat(http().delete("/sessions/" + stuck.id).status()).isEqualTo(401);
    assertThat(http().delete("/sessions/" + stuck.id + "?force=true").status()).isEqualTo(204);
    JsonNode list = http().get("/sessions").json();

    JsonNode listed = null;
    for (JsonNode entry : list.path("sessions")) {
      assertThat(entry.path("id").asString()).isNotEqualTo(stuck.id);
      listed = entry.path("id").asString().equals(open.id) ? entry : listed;
    }
    Objects.requireNonNull(listed);
    assertThat(listed.path("ephemerals").asInt()).isEqualTo(1);
    assertThat(listed.path("address").asString()).isEqualTo("127.0.0.1");
    assertThat(listed.path("door").asString()).isEqualTo("http");
    JsonNode ended = null;
    for (JsonNode entry : list.path("ended")) {
      ended = entry.path("id").asString().equals(stuck.id) ? entry : ended;
    }
    Objects.requireNonNull(ended);
    assertThat(ended.path("reason").asString()).isEqualTo("it was closed");
    assertThat(ended.path("paths").toString()).isEqualTo("[\"/stuck\"]");
    JsonNode firstPage = http().get("/sessions?limit=1").json();
    assertThat(firstPage.path("next").asString("").isEmpty())
        .isEqualTo(firstPage.path("total").asInt() == 1);
  }

  @Test
  void activityListsBusiestPathsAndClients() {
    http().put("/znodes/busy", "x");
    http().get("/znodes/busy");

    JsonNode activity = http().get("/activity").json();

    assertThat(activity.path("paths").toString()).contains("\"/busy\"");
    assertThat(activity.path("clients").toString()).contains("127.0.0.1");
  }

  @Test
  void sessionRequestsRequireValidToken() {
    TestSession session = openSession("10s");
    TestSession other = openSession("10s");

    RawResponse missing = http().send("PUT", "/sessions/" + session.id, null);
    RawResponse wrong = other.http().send("PUT", "/sessions/" + session.id, null);
    RawResponse malformed = http().with("Quorate-Session", "x").get("/sessions/" + session.id);
    RawResponse forged =
        http()
            .with("Quorate-Session", session.token.replaceAll("\\..*", ".AAAAAAAAAAAAAAAAAAAAAA"))
            .delete("/sessions/" + session.id);
    RawResponse write = http().with("Quorate-Session", "x").put("/znodes/w", "");

    for (RawResponse response : new RawResponse[] {missing, wrong, malformed, forged, write}) {
      assertThat(response.status()).as(response.toString()).isEqualTo(401);
      assertThat(response.has("WWW-Authenticate")).isTrue();
    }
    assertThat(http().get("/sessions/nonsense").status()).isEqualTo(400);
  }

  @Test
  void timeoutsAreNegotiated() {
    RawResponse tooLong = http().post("/sessions", "{\"timeout\":\"3h\"}");
    RawResponse empty = http().post("/sessions", "");
    RawResponse wrong = http().post("/sessions", "{\"timeout\":\"soon\"}");
    RawResponse unknown = http().post("/sessions", "{\"timout\":\"30s\"}");

    assertThat(tooLong.json().path("timeoutMs").asInt()).isEqualTo(3_600_000);
    assertThat(empty.status()).isEqualTo(201);
    assertThat(wrong.status()).isEqualTo(400);
    assertThat(unknown.status()).isEqualTo(400);
  }

  @Test
  void sessionWithoutHeartbeatsExpiresWithItsEphemerals() throws Exception {
    server.member.pauseClock();
    // Opened first, so it would expire first if heartbeats had no effect.
    TestSession active = openSession("3s");
    TestSession idle = openSession("3s");
    idle.http().put("/znodes/silent?mode=ephemeral", "");
    active.http().put("/znodes/lively?mode=ephemeral", "");

    server.member.elapse(Duration.ofMillis(2_999));
    assertThat(active.http().send("PUT", "/sessions/" + active.id, null).status()).isEqualTo(204);
    assertThat(http().put("/znodes/silent", "still there").status()).isEqualTo(200);
    server.member.elapse(Duration.ofMillis(1));

    await().untilAsserted(() -> assertThat(http().get("/znodes/silent").status()).isEqualTo(404));
    assertThat(http().get("/znodes/lively").status()).isEqualTo(200);
    assertThat(idle.http().send("PUT", "/sessions/" + idle.id, null).status()).isEqualTo(410);
    await()
        .untilAsserted(
            () ->
                assertThat(http().get("/sessions").text())
                    .contains("\"expired\":true,\"reason\":\"nothing was heard"));
  }

  // Transactions

  @Test
  void transactionTakesOneZxid() {
    RawResponse response =
        http()
            .post(
                "/txn",
                """
                {"if":[{"path":"/tx","exists":false}],
                 "then":[{"create":"/tx","data":"one"},
                         {"create":"/tx/q-","sequential":true,"dataBase64":"/wA="},
                         {"set":"/tx","data":"two","version":0},
                         {"check":"/tx","version":1},
                         {"get":"/tx"},
                         {"create":"/tx/gone"},
                         {"delete":"/tx/gone"}],
                 "else":[{"get":"/tx"}]}
                """);

    JsonNode body = response.json();
    assertThat(response.status()).as(response.toString()).isEqualTo(200);
    assertThat(body.path("succeeded").asBoolean()).isTrue();
    assertThat(body.path("zxid").asString()).isEqualTo(response.header("Quorate-Zxid"));
    assertThat(body.path("results").size()).isEqualTo(7);
    JsonNode sequential = body.path("results").path(1);
    assertThat(sequential.path("op").asString()).isEqualTo("create");
    assertThat(sequential.path("path").asString()).isEqualTo("/tx/q-0000000000");
    assertThat(sequential.path("zxid")).isEqualTo(body.path("zxid"));
    assertThat(body.path("results").path(4).path("data").asString()).isEqualTo("two");
    assertThat(body.path("results").path(4).path("stat").path("version").asInt()).isEqualTo(1);
    assertThat(http().get("/znodes/tx?view=children").json().path("children").toString())
        .isEqualTo("[\"q-0000000000\"]");
  }

  @Test
  void elseBranchReturns200() {
    http().put("/znodes/else", "here");

    RawResponse response =
        http()
            .post(
                "/txn",
                "{\"if\":[{\"path\":\"/else\",\"version\":9}],\"then\":[],"
                    + "\"else\":[{\"get\":\"/else\"}]}");

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.json().path("succeeded").asBoolean()).isFalse();
    assertThat(response.json().path("results").path(0).path("data").asString()).isEqualTo("here");
  }

  @Test
  void failedTransactionChangesNothing() {
    String etag = http().put("/znodes/fails", "here").header("ETag").replace("\"", "");

    RawResponse response =
        http()
            .post(
                "/txn",
                "{\"if\":[{\"path\":\"/fails\",\"etag\":\""
                    + etag
                    + "\"}],\"then\":[{\"set\":\"/fails\",\"data\":\"x\"},"
                    + "{\"delete\":\"/absent\"},{\"check\":\"/fails\",\"version\":1}]}");

    assertThat(response.status()).isEqualTo(409);
    assertThat(response.code()).isEqualTo("NONODE");
    assertThat(response.outcome()).isEqualTo("not-applied");
    assertThat(response.json().path("results").path(0).path("code").asString()).isEqualTo("OK");
    assertThat(response.json().path("results").path(1).path("op").asString()).isEqualTo("delete");
    assertThat(response.json().path("results").path(1).path("path").asString())
        .isEqualTo("/absent");
    assertThat(response.json().path("results").path(1).path("code").asString()).isEqualTo("NONODE");
    assertThat(response.json().path("results").path(2).path("code").asString())
        .isEqualTo("RUNTIMEINCONSISTENCY");
    assertThat(http().get("/znodes/fails").text()).isEqualTo("here");
  }

  @Test
  void malformedTransactionIsRejected() {
    for (String body :
        new String[] {
          "",
          "[]",
          "{}",
          "{\"then\":[{\"creat\":\"/a\"}]}",
          "{\"then\":[{\"create\":\"/a\",\"verison\":1}]}",
          "{\"then\":[{\"create\":\"a\"}]}",
          "{\"then\":[{\"create\":\"/\"}]}",
          "{\"then\":[{\"set\":\"/a\",\"data\":1}]}",
          "{\"then\":[{\"set\":\"/a\",\"data\":\"\",\"version\":\"1\"}]}",
          "{\"then\":[{\"create\":\"/a\",\"data\":\"\",\"dataBase64\":\"\"}]}",
          "{\"if\":[{\"path\":\"/a\"}],\"then\":[]}",
          "{\"then\":[{\"create\":\"/a\",\"data\":\"\\ud83d\"}]}",
          "{\"then\":[]} x"
        }) {
      RawResponse response = http().post("/txn", body);
      assertThat(response.status()).as(body + " " + response).isEqualTo(400);
      assertThat(response.code()).isEqualTo("BADARGUMENTS");
    }
    assertThat(http().with("Content-Type", "text/xml").post("/txn", "{\"then\":[]}").status())
        .isEqualTo(415);
  }

  @Test
  void transactionIsReplayedForSameIdempotencyKey() {
    String body = "{\"then\":[{\"create\":\"/once-\",\"sequential\":true}]}";

    RawResponse first = http().with("Idempotency-Key", "t").post("/txn", body);
    RawResponse again = http().with("Idempotency-Key", "t").post("/txn", body);

    assertThat(again.json()).isEqualTo(first.json());
    assertThat(again.header("Idempotency-Replayed")).isEqualTo("true");
  }

  @Test
  void transactionCreatesZnodesOfEveryMode() {
    TestSession session = openSession("30s");

    RawResponse response =
        session
            .http()
            .post(
                "/txn",
                "{\"then\":[{\"create\":\"/kinds\",\"mode\":\"container\"},"
                    + "{\"create\":\"/kinds/e\",\"mode\":\"ephemeral\"},"
                    + "{\"create\":\"/kinds/t\",\"ttl\":\"PT1H\"},"
                    + "{\"create\":\"/kinds/a\",\"acl\":[{\"scheme\":\"world\","
                    + "\"perms\":[\"read\"]}]}]}");

    assertThat(response.status()).as(response.toString()).isEqualTo(200);
    assertThat(http().put("/znodes/kinds/a", "x").status()).isEqualTo(401);
    assertThat(http().head("/znodes/kinds/e").header("Quorate-Ephemeral-Owner"))
        .isEqualTo(session.id);
    assertThat(http().put("/znodes/kinds/e/child", "").code()).isEqualTo("NOCHILDRENFOREPHEMERALS");
  }

  // Cluster administration

  @Test
  void clusterStatusListsMembers() {
    RawResponse response = http().get("/cluster");

    JsonNode member = response.json().path("members").path(0);
    assertThat(response.status()).isEqualTo(200);
    assertThat(response.json().path("clusterId").asString()).hasSize(36);
    assertThat(member.path("id").asInt()).isEqualTo(1);
    assertThat(member.path("role").asString()).isEqualTo("leader");
    assertThat(member.path("health").asString()).isEqualTo("ok");
    assertThat(member.path("lag").asInt()).isZero();
    assertThat(member.path("addresses").path("http").asString())
        .isEqualTo("localhost:" + server.port);
  }

  @Test
  void clusterChangeRequestsAreValidated() {
    assertThat(http().post("/cluster/leader", "{\"id\":2}").status()).isEqualTo(501);
    assertThat(http().post("/cluster/leader", "{}").status()).isEqualTo(400);
    assertThat(http().post("/cluster/members", "{\"id\":2,\"address\":\"nowhere\"}").status())
        .isEqualTo(400);
    assertThat(http().delete("/cluster/members/9").status()).isEqualTo(404);
  }

  @Test
  void clusterChangesRequireLocalClientWithoutSuperuser() {
    // X-Forwarded-For simulates a remote client.
    try (var behindProxy =
        WebServer.start(
            WebServer.SETTINGS, "--server.tomcat.remoteip.remote-ip-header=X-Forwarded-For")) {
      RawHttpClient remote = behindProxy.http().with("X-Forwarded-For", "192.0.2.7");

      assertThat(remote.get("/cluster").status()).isEqualTo(200);
      assertThat(remote.delete("/cluster/members/9").status()).isEqualTo(403);
      assertThat(behindProxy.http().delete("/cluster/members/9").status()).isEqualTo(404);
    }
  }

  @Test
  void clusterChangesRequireSuperuserWhenConfigured() {
    try (var guarded =
        WebServer.start(WebServer.SETTINGS, "--quorate.super-digest=" + WebServer.SUPER)) {
      assertThat(guarded.http().get("/cluster").status()).isEqualTo(200);
      for (String credentials : new String[] {"", "web:pw", "admin:secret"}) {
        RawHttpClient http =
            credentials.isEmpty() ? guarded.http() : guarded.http().as(credentials);
        int deniedStatus = credentials.isEmpty() ? 401 : 403;
        boolean allowed = credentials.startsWith("admin");

        RawResponse transfer = http.post("/cluster/leader", "{\"id\":2}");
        RawResponse add = http.post("/cluster/members", "{\"id\":2,\"address\":\"nowhere\"}");
        RawResponse remove = http.delete("/cluster/members/9");

        assertThat(transfer.status()).as(credentials).isEqualTo(allowed ? 501 : deniedStatus);
        assertThat(add.status()).as(credentials).isEqualTo(allowed ? 400 : deniedStatus);
        assertThat(remove.status()).as(credentials).isEqualTo(allowed ? 404 : deniedStatus);
      }
    }
  }
}
