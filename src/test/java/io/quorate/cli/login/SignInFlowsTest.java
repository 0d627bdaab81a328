package io.quorate.cli.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.oauth2.sdk.pkce.CodeChallenge;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.sun.net.httpserver.HttpServer;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.TokenSource.Token;
import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.Base64;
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
    List<String> authorizations = serveDeviceAuthorization();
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
  void deviceFlowSurvivesAnOutageOfTheProvider() throws Exception {
    serveDeviceAuthorization();
    serve("/token", Map.of("access_token", "a", "token_type", "Bearer"), 503);
    var prompts = new ArrayList<String>();

    Grant grant = DeviceFlow.signIn(Provider.discover(issuer, "quorate"), SCOPES, prompts::add);

    assertThat(grant.access().value()).isEqualTo("a");
    assertThat(grant.scopes()).isEqualTo(SCOPES);
    assertThat(prompts.getLast()).contains("status 503; trying again");
  }

  @Test
  void everyRefreshRepeatsTheScopesOnlyAtEntraId() {
    List<String> requests = serve("/token", Map.of("access_token", "a", "token_type", "Bearer"));

    Provider.discover(issuer, "quorate").refresh(grant("{}"));
    metadata.put("cloud_instance_name", "cloud.example");
    Provider entraId = Provider.discover(issuer, "quorate");
    entraId.refresh(entraId.refresh(grant("{}")));

    assertThat(requests)
        .map(request -> request.contains("scope=openid+offline_access"))
        .containsExactly(false, true, true);
  }

  @Test
  void groupOverageIsDetected() {
    assertThat(grant("{\"_claim_names\":{\"groups\":\"src1\"}}").hasGroupOverage()).isTrue();
    assertThat(grant("{\"hasgroups\":true}").hasGroupOverage()).isTrue();
    assertThat(grant("{\"groups\":[]}").hasGroupOverage()).isFalse();
  }

  private Grant grant(String claims) {
    String jwt = "e30." + Base64.getUrlEncoder().encodeToString(claims.getBytes(UTF_8)) + ".";
    return new Grant(issuer, "quorate", Token.expiring(jwt, 0, 1), "r", SCOPES);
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

  private List<String> serveDeviceAuthorization() {
    return serve(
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
  }

  private void beginSignIn(int port) {
    new BrowserFlow(Provider.discover(issuer, "quorate"), port)
        .signIn(SCOPES, SignInFlowsTest::abortWithQuery);
  }

  private static void abortWithQuery(URI authorizationUrl) {
    throw new IllegalStateException(authorizationUrl.getQuery());
  }

  private List<String> serve(String path, Map<String, Object> response) {
    return serve(path, response, 200);
  }

  /** Returns the list that collects the request bodies. */
  private List<String> serve(String path, Map<String, Object> response, int firstStatus) {
    var bodies = new CopyOnWriteArrayList<String>();
    server.createContext(
        path,
        exchange -> {
          try (exchange) {
            bodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(bodies.size() == 1 ? firstStatus : 200, 0);
            exchange.getResponseBody().write(CliJson.MAPPER.writeValueAsBytes(response));
          }
        });
    return bodies;
  }
}
