package io.quorate.protocol.http.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import org.junit.jupiter.api.Test;

/** Tests that {@code /watch/<path>} is {@code /watch?path=}. */
class WatchPathTest extends WatchTestBase {
  @Test
  void streamWatchesZnodeInUrlPath() {
    String path = uniquePath() + "/lamp";
    http().put("/znodes" + path + "?parents=true", "on");
    String url = "/watch" + path + "?duration=200ms&initial=snapshot";

    // On a busy machine the duration can pass before the first event is sent.
    String events = await().until(() -> http().get(url).text(), text -> text.contains("created"));

    assertThat(events).contains("\"path\":\"" + path + "\"");
  }

  @Test
  void socketWatchesZnodeInUrlPath() throws Exception {
    String path = uniquePath() + "/lamp";
    try (var client = new FrameClient(server.port, "/watch" + path)) {
      client.await("subscribed");

      http().put("/znodes" + path + "?parents=true", "on");

      assertThat(client.await("event").path("path").asString()).isEqualTo(path);
    }
  }

  @Test
  void socketRejectsDuration() {
    RawResponse response =
        http()
            .with("Upgrade", "WebSocket")
            .with("Connection", "Upgrade")
            .with("Sec-WebSocket-Version", "13")
            .with("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")
            .get("/watch?duration=5s");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.text()).contains("applies only to server-sent events");
  }

  @Test
  void pathInBothPlacesIsRejected() {
    assertThat(http().get("/watch/a?path=/b&duration=1ms").text()).contains("specified twice");
  }
}
