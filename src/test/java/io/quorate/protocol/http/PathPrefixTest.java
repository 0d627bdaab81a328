package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.testing.TestWebSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests a member that is served under a path prefix, set as the context path or by a reverse proxy.
 */
class PathPrefixTest {
  private static WebServer plain;
  private static WebServer prefixed;

  @BeforeAll
  static void start() {
    plain = WebServer.start();
    prefixed = WebServer.start(WebServer.SETTINGS, "--server.servlet.context-path=/quorate");
  }

  @AfterAll
  static void stop() {
    plain.close();
    prefixed.close();
  }

  /**
   * In proxy mode, strips the first segment as {@code proxy_pass http://member/;} does, and sends
   * it in {@code X-Forwarded-Prefix}.
   */
  private static RawResponse send(String mode, String method, String target, String body) {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    return mode.equals("proxy")
        ? plain
            .http()
            .with("X-Forwarded-Prefix", "/quorate")
            .send(method, target.substring("/quorate".length()), bytes)
        : prefixed.http().send(method, target, bytes);
  }

  @ParameterizedTest
  @CsvSource({"context", "proxy"})
  void urlsInResponsesIncludePrefix(String mode) {
    RawResponse created = send(mode, "PUT", "/quorate/znodes/caf%C3%A9", "x");
    send(mode, "PUT", "/quorate/znodes/other", "x");
    RawResponse page = send(mode, "GET", "/quorate/znodes?view=children&limit=1", "");
    String next = page.header("Link").replaceAll("^<(.*)>.*", "$1");
    RawResponse session = send(mode, "POST", "/quorate/sessions", "{}");
    RawResponse rejected = send(mode, "GET", "/quorate/znodes/none", "");

    assertThat(created.header("Location")).isEqualTo("/quorate/znodes/caf%C3%A9");
    assertThat(send(mode, "GET", created.header("Location"), "").text()).isEqualTo("x");
    assertThat(send(mode, "GET", next, "").status()).as(next).isEqualTo(200);
    assertThat(session.header("Location")).startsWith("/quorate/sessions/0x");
    assertThat(rejected.code()).isEqualTo("NONODE");
    assertThat(rejected.json().path("instance").asString()).isEqualTo("/quorate/znodes/none");
  }

  /** Otherwise a page could mix the files of two releases. */
  @ParameterizedTest
  @CsvSource({"context", "proxy"})
  void browserMustRevalidateTheConsole(String mode) {
    for (String path : List.of("/quorate/", "/quorate/console.js", "/quorate/console/dom.js")) {
      assertThat(send(mode, "GET", path, "").header("Cache-Control"))
          .as(path)
          .isEqualTo("no-cache");
    }
  }

  @ParameterizedTest
  @CsvSource({"context", "proxy"})
  @Tag("campaign")
  void consoleAndOpenApiAreServedUnderPrefix(String mode) {
    RawResponse swagger = send(mode, "GET", "/quorate/swagger-ui.html", "");
    String page = URI.create(swagger.header("Location")).getPath();
    String script = page.replace("index.html", "swagger-initializer.js");

    assertThat(send(mode, "GET", "/quorate/", "").text()).contains("console.js");
    assertThat(send(mode, "GET", "/quorate/console.js", "").status()).isEqualTo(200);
    assertThat(send(mode, "GET", "/quorate/webjars/diff/libesm/diff/array.js", "").text())
        .contains("diffArrays");
    assertThat(send(mode, "GET", page, "").text()).as(page).contains("Swagger UI");
    assertThat(send(mode, "GET", script, "").text()).contains("/quorate/v3/api-docs");
    JsonNode servers = send(mode, "GET", "/quorate/v3/api-docs", "").json().path("servers");
    assertThat(servers.findValuesAsString("url")).containsExactly("/quorate/");
  }

  @Test
  void webSocketOpensUnderPrefix() throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      URI uri = URI.create("ws://localhost:" + prefixed.port + "/quorate/watch");
      TestWebSocket.open(client.newWebSocketBuilder(), uri).close();
    }
  }

  /** Any client can set the header, so it must not redirect to another host or path. */
  @ParameterizedTest
  @CsvSource({"//other.example", "https://other.example", "/a/../b", "/a b"})
  void forwardedPrefixIsIgnoredUnlessPlainPath(String prefix) {
    RawResponse created =
        plain.http().with("X-Forwarded-Prefix", prefix).post("/znodes?name=n-&sequential=true", "");

    assertThat(created.header("Location")).startsWith("/znodes/n-");
  }
}
