package io.quorate.protocol.http.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that {@code /watch} serves both server-sent events and WebSockets to clients with default
 * settings.
 */
class WatchUrlTest extends WatchTestBase {
  @Test
  void clientOfferingHttp2ReceivesEvents() throws Exception {
    String path = uniquePath();
    var url = URI.create("http://localhost:" + server.port + "/watch?path=" + path);
    try (var client = HttpClient.newHttpClient();
        var lines =
            client
                .send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofLines())
                .body()) {
      http().put("/znodes" + path, "on");

      assertThat(lines.anyMatch("event: created"::equals)).isTrue();
    }
  }

  @Test
  void streamWithDurationEndsWithResumePosition() {
    String path = uniquePath();
    http().put("/znodes" + path, "before");

    String first = http().get("/watch?duration=50ms&path=" + path).text();
    http().put("/znodes" + path, "between");
    String since = first.replaceAll("(?s).*event: bookmark\\nid: (\\S+).*", "$1");
    String resumed = "/watch?duration=200ms&include=data&path=" + path + "&since=" + since;
    // On a busy machine the duration can pass before the first event is sent.
    String second =
        await().until(() -> http().get(resumed).text(), text -> text.contains("event: changed"));

    assertThat(second).contains("between").doesNotContain("before");
  }

  @Test
  void socketSubscribesToWatchInUrl() throws Exception {
    String path = uniquePath();
    http().put("/znodes" + path, "old");
    try (var client =
        new FrameClient(server.port, "/watch?depth=*&include=data&initial=snapshot&path=" + path)) {
      assertThat(client.await("subscribed").path("id").asString()).isEqualTo("url");
      assertThat(client.await("event").path("data").asString()).isEqualTo("old");

      http().put("/znodes" + path + "/lamp", "on");
      JsonNode event = client.await("event");

      assertThat(event.path("path").asString()).isEqualTo(path + "/lamp");
      assertThat(event.path("data").asString()).isEqualTo("on");
      client.send("{'op':'unsubscribe','id':'url'}").await("unsubscribed");
    }
  }

  @Test
  void socketWithUnrelatedQuerySubscribesToNothing() throws Exception {
    try (var client = new FrameClient(server.port, "/watch?tenant=shop")) {
      client.send("{'op':'ping'}").await("pong");

      assertThat(client.received).hasSize(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"path=/a, 101", "path=a, 400", "path=/a&depth=2, 400", "path=/a&snice=0x1, 400"})
  void handshakeValidatesParameters(String query, int status) {
    RawResponse response =
        http()
            .with("Upgrade", "WebSocket")
            .with("Connection", "Upgrade")
            .with("Sec-WebSocket-Version", "13")
            .with("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")
            .get("/watch?" + query);

    assertThat(response.status()).isEqualTo(status);
  }

  @Test
  void nullFrameFieldsAreTreatedAsAbsent() throws Exception {
    String path = uniquePath();
    try (var client = new FrameClient(server.port, "/watch")) {
      client
          .send("{'op':'put','id':'1','path':'" + path + "','data':'x','dataBase64':null}")
          .await("added");

      assertThat(http().post("/queues" + path + "?take=1", "").text()).isEqualTo("x");
    }
  }
}
