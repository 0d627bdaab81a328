package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.calls.CallClient;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.testing.TestWebSocket;
import io.quorate.testing.TokenServer;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests bearer tokens from a real OpenID Connect provider on requests, event streams and
 * WebSockets.
 */
class BearerTokensTest {
  private static TokenServer provider;
  private static WebServer server;

  @BeforeAll
  static void start() {
    provider = TokenServer.start();
    server =
        WebServer.start(
            WebServer.SETTINGS,
            "--spring.security.oauth2.resourceserver.jwt.issuer-uri=" + provider.issuer(),
            "--spring.security.oauth2.resourceserver.jwt.audiences=quorate");
  }

  @AfterAll
  static void stop() {
    server.close();
    provider.close();
  }

  private static RawHttpClient withToken(String token) {
    return server.http().with("Authorization", "Bearer " + token);
  }

  private static String invalidTokenDetail(RawResponse response) {
    assertThat(response.status()).as(response.toString()).isEqualTo(401);
    assertThat(response.header("WWW-Authenticate")).startsWith("Bearer ").contains("invalid_token");
    return response.json().path("detail").asString("");
  }

  @Test
  void validTokenAuthenticatesSubjectAndGroups() throws Exception {
    String webToken = provider.tokenOf(TokenServer.WEB);
    String group = "[{\"scheme\":\"group\",\"id\":\"payments\",\"perms\":[\"read\"]}]";

    assertThat(withToken(webToken).put("/znodes/mine?acl=creator", "x").status()).isEqualTo(201);
    RawResponse shared =
        withToken(webToken)
            .put("/znodes/shared?acl=" + RequestTarget.encode(group), "for the group");

    assertThat(shared.status()).as(shared.toString()).isEqualTo(201);
    assertThat(withToken(webToken).get("/znodes/mine?view=acl").text())
        .contains("\"scheme\":\"jwt\",\"id\":\"web\"");
    assertThat(withToken(webToken).get("/znodes/shared").text()).isEqualTo("for the group");
    assertThat(server.http().get("/znodes/mine").status()).isEqualTo(401);
    assertThat(server.http().as("web:secret").get("/znodes/shared").status()).isEqualTo(403);
  }

  /**
   * Keycloak, Auth0 and others mark the type of access tokens, so that no other token passes as
   * one.
   */
  @Test
  void tokenWithAccessTokenTypeIsAccepted() throws Exception {
    RawResponse response =
        withToken(provider.tokenOf(TokenServer.TYPED)).put("/znodes/typed?acl=creator", "x");

    assertThat(response.status()).as(response.toString()).isEqualTo(201);
  }

  @Test
  void invalidTokensAreRejectedWithReason() throws Exception {
    String[] parts = provider.tokenOf(TokenServer.WEB).split("\\.");
    String forged = parts[0] + "." + parts[1].substring(0, 20) + "AAAA" + parts[1].substring(24);
    String unsigned = "eyJhbGciOiJub25lIn0." + parts[1] + ".";

    assertThat(invalidTokenDetail(withToken(provider.tokenOf(TokenServer.EXPIRED)).get("/znodes")))
        .contains("expired");
    assertThat(
            invalidTokenDetail(
                withToken(provider.tokenOf(TokenServer.WRONG_ISSUER)).get("/znodes")))
        .contains("iss claim");
    assertThat(
            invalidTokenDetail(
                withToken(provider.tokenOf(TokenServer.WRONG_AUDIENCE)).get("/znodes")))
        .contains("aud claim");
    assertThat(invalidTokenDetail(withToken(forged + "." + parts[2]).get("/znodes"))).isNotBlank();
    assertThat(
            invalidTokenDetail(
                withToken(parts[0] + "." + parts[1] + "." + "A".repeat(342)).get("/znodes")))
        .containsIgnoringCase("signature");
    assertThat(invalidTokenDetail(withToken(unsigned).get("/znodes"))).isNotBlank();
    assertThat(invalidTokenDetail(withToken("nonsense").get("/znodes"))).isNotBlank();
  }

  @Test
  void signInIsOffWithoutAClientId() {
    assertThat(server.http().get("/login").status()).isEqualTo(404);
    assertThat(server.http().get("/console.js").header("Content-Security-Policy"))
        .contains("connect-src 'self';");
    assertThat(server.http().get("/swagger-ui/swagger-initializer.js").text())
        .doesNotContain("console/");
  }

  @Test
  void everyResourceRejectsForgedToken() {
    for (String resource :
        List.of("/znodes/a", "/diff?from=0x0", "/cluster", "/policies", "/watch", "/locks/a")) {
      assertThat(withToken("a.b.c").get(resource).status()).as(resource).isEqualTo(401);
    }
    assertThat(withToken("a.b.c").put("/znodes/forged", "x").status()).isEqualTo(401);
    assertThat(withToken("a.b.c").post("/txn", "{}").status()).isEqualTo(401);
    assertThat(withToken("a.b.c").post("/sessions", "{}").status()).isEqualTo(401);
    RawResponse upgrade =
        withToken("a.b.c")
            .with("Upgrade", "websocket")
            .with("Sec-WebSocket-Version", "13")
            .with("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")
            .with("Connection", "Upgrade")
            .get("/watch");
    assertThat(upgrade.status()).isEqualTo(401);
    assertThat(server.http().get("/znodes/forged").status()).isEqualTo(404);
  }

  @Test
  void expiredTokenOfACallIsRejectedDespiteThatOfTheUpgrade() throws Exception {
    String expired = "\nAuthorization: Bearer " + provider.tokenOf(TokenServer.EXPIRED);
    try (var client =
        new CallClient(
            server.port, "Authorization", "Bearer " + provider.tokenOf(TokenServer.WEB))) {
      assertThat(client.call("PUT /znodes/called?acl=creator").status()).isEqualTo(201);

      assertThat(invalidTokenDetail(client.call("GET /znodes/called" + expired)))
          .contains("expired");
      assertThat(client.call("GET /znodes/called").status()).isEqualTo(200);
    }
  }

  @Test
  void streamAndSocketLosePermissionsWhenTokenExpires() throws Exception {
    try (WebServer dedicatedServer =
            WebServer.start(
                WebServer.SETTINGS,
                "--spring.security.oauth2.resourceserver.jwt.issuer-uri=" + provider.issuer(),
                "--spring.security.oauth2.resourceserver.jwt.audiences=quorate");
        var connection = new Socket("localhost", dedicatedServer.port);
        HttpClient http = HttpClient.newHttpClient()) {
      String webToken = provider.tokenOf(TokenServer.WEB);
      dedicatedServer
          .http()
          .with("Authorization", "Bearer " + webToken)
          .put("/znodes/mine?acl=creator", "1");
      String memberToken =
          dedicatedServer
              .http()
              .post("/groups/team", "{\"id\":\"first\",\"ttl\":\"30s\"}")
              .json()
              .at("/session/token")
              .asString();
      BufferedReader events = openStream(connection, webToken);
      TestWebSocket socket = openSocket(http, dedicatedServer.port, webToken);
      socket.send("{\"op\":\"subscribe\",\"id\":\"1\",\"path\":\"/mine\"}");
      assertThat(socket.next()).contains("subscribed");
      String token = dedicatedServer.http().post("/sessions", "{}").json().path("token").asString();
      socket.send("{\"op\":\"attach\",\"token\":\"" + token + "\"}");
      assertThat(socket.next()).contains("attached");
      socket.send("{\"op\":\"group\",\"id\":\"team\",\"path\":\"/team\"}");
      assertThat(socket.next()).contains("\"first\"");
      socket.send("{\"op\":\"take\",\"id\":\"waits\",\"path\":\"/jobs\"}");
      socket.send("{\"op\":\"ping\"}");
      assertThat(socket.next()).contains("pong");

      dedicatedServer.advance(Duration.ofHours(1));
      dedicatedServer.http().as("admin:secret").put("/znodes/mine", "2");

      List<String> remainingLines = events.lines().toList();
      assertThat(remainingLines).anyMatch(line -> line.contains("expired"));
      assertThat(remainingLines).noneMatch(line -> line.startsWith("event: "));
      assertThat(socket.next()).contains("\"status\":401").contains("expired");
      socket.send("{\"op\":\"subscribe\",\"id\":\"2\",\"path\":\"/\"}");
      assertThat(socket.next()).contains("\"id\":\"2\"").contains("\"status\":401");
      dedicatedServer.http().post("/queues/jobs", "for others");
      assertThat(socket.next()).contains("\"id\":\"waits\"").contains("\"status\":401");
      dedicatedServer.http().with("Quorate-Session", memberToken).delete("/groups/team");
      String groupMessage = socket.next();
      socket.close();
      assertThat(groupMessage).contains("\"id\":\"team\"").contains("\"status\":401");
      await()
          .untilAsserted(
              () ->
                  assertThat(dedicatedServer.http().get("/groups/team").json().path("members"))
                      .isEmpty());
      await()
          .untilAsserted(
              () ->
                  assertThat(
                          dedicatedServer.http().get("/queues/jobs").json().path("ready").asInt())
                      .isEqualTo(1));
    }
  }

  private static BufferedReader openStream(Socket connection, String token) throws Exception {
    connection.setSoTimeout(60_000);
    String head =
        "GET /watch?path=/mine HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
            + "Authorization: Bearer "
            + token
            + "\r\n\r\n";
    connection.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
    var in =
        new BufferedReader(
            new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8));
    assertThat(in.readLine()).contains("200");
    for (String line = in.readLine(); !line.startsWith(": 0x"); line = in.readLine()) {
      assertThat(line).isNotNull();
    }
    return in;
  }

  private static TestWebSocket openSocket(HttpClient http, int port, String token) {
    return TestWebSocket.open(
        http.newWebSocketBuilder().header("Authorization", "Bearer " + token),
        URI.create("ws://localhost:" + port + "/watch"));
  }
}
