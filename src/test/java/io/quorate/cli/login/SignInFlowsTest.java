package io.quorate.cli.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.oauth2.sdk.pkce.CodeChallenge;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.sun.net.httpserver.HttpServer;
import io.quorate.cli.client.CliJson;
import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the requests that particular providers require, against a mock. */
class SignInFlowsTest {
  private static final List<String> SCOPES = List.of("openid", "offline_access");

  private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
  private final String issuer = "http://127.0.0.1:" + server.getAddress().getPort();
  private final Map<String, Object> metadata = new ConcurrentHashMap<>();

  SignInFlowsTest() throws IOException {
    metadata.put("issuer", issuer);
    for (String name : List.of("authorization", "device_authorization", "token")) {
      metadata.put(name + "_endpoint", issuer + "/" + name);
    }
    serve("/.well-known", metadata);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void deviceFlowUsesPkce() throws Exception {
    List<String> authorizations =
        serve(
            "/device_authorization",
            Map.of(
                "device_code",
                "d",
                "user_code",
                "U",
                "verification_uri",
                issuer,
                "expires_in",
                60,
                "interval",
                1));
    List<String> polls = serve("/token", Map.of("access_token", "a", "token_type", "Bearer"));

    DeviceFlow.signIn(Provider.discover(issuer, "quorate"), SCOPES, prompt -> {});

    assertThat(polls.getFirst()).contains("code_verifier=");
    var verifier =
        new CodeVerifier(polls.getFirst().replaceFirst(".*code_verifier=([^&]+).*", "$1"));
    assertThat(authorizations.getFirst())
        .contains(
            "code_challenge_method=S256",
            "code_challenge=" + CodeChallenge.compute(CodeChallengeMethod.S256, verifier));
  }

  @Test
  void consentIsForcedExceptAtEntraId() {
    assertThatThrownBy(() -> beginSignIn(0)).hasMessageContaining("prompt=consent");

    metadata.put("cloud_instance_name", "cloud.example");

    assertThatThrownBy(() -> beginSignIn(0))
        .hasMessageContaining("offline_access")
        .hasMessageNotContaining("prompt");
  }

  @Test
  void redirectUsesTheGivenPort() throws Exception {
    int port = MemberProcess.freePort();

    assertThatThrownBy(() -> beginSignIn(port))
        .hasMessageContaining("redirect_uri=http://127.0.0.1:" + port + "/callback");
    for (int unusable : List.of(server.getAddress().getPort(), -1, 65_536)) {
      assertThatThrownBy(() -> beginSignIn(unusable)).hasMessageContaining("another --port");
    }
  }

  private void beginSignIn(int port) {
    new BrowserFlow(Provider.discover(issuer, "quorate"), port)
        .signIn(SCOPES, SignInFlowsTest::abortWithQuery);
  }

  private static void abortWithQuery(URI authorizationUrl) {
    throw new IllegalStateException(authorizationUrl.getQuery());
  }

  /** Returns the list that collects the request bodies. */
  private List<String> serve(String path, Map<String, Object> response) {
    var bodies = new CopyOnWriteArrayList<String>();
    server.createContext(
        path,
        exchange -> {
          try (exchange) {
            bodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(CliJson.MAPPER.writeValueAsBytes(response));
          }
        });
    return bodies;
  }
}
