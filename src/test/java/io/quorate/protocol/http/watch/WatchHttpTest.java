package io.quorate.protocol.http.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.ClusterSettings;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests watches over server-sent events. */
class WatchHttpTest extends WatchTestBase {
  /** A parsed server-sent event. */
  private record SseEvent(String kind, String id, JsonNode data) {}

  /** Decodes a chunked response body. */
  private static final class ChunkedInputStream extends InputStream {
    private final InputStream in;
    private int remaining;
    private boolean started;

    ChunkedInputStream(InputStream in) {
      this.in = in;
    }

    @Override
    public int read() throws IOException {
      byte[] buffer = new byte[1];
      return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (remaining == 0) {
        if (started) {
          RawResponse.readLine(in);
        }
        started = true;
        String size = RawResponse.readLine(in);
        remaining = size.isEmpty() ? 0 : Integer.parseInt(size, 16);
        if (remaining == 0) {
          return -1;
        }
      }
      int count = in.read(into, offset, Math.min(remaining, length));
      remaining -= Math.max(0, count);
      return count;
    }
  }

  /** A client that reads server-sent events. */
  private static final class SseClient implements AutoCloseable {
    private final Socket socket;
    private final BufferedReader reader;
    private final StringBuilder head = new StringBuilder();

    SseClient(String target, String... headers) throws IOException {
      this(server.port, target, headers);
    }

    SseClient(int port, String target, String... headers) throws IOException {
      socket = new Socket("localhost", port);
      socket.setSoTimeout(20_000);
      var request = new StringBuilder("GET " + target + " HTTP/1.1\r\nHost: localhost\r\n");
      request.append("Accept: text/event-stream\r\n");
      for (String header : headers) {
        request.append(header).append("\r\n");
      }
      socket.getOutputStream().write((request + "\r\n").getBytes(StandardCharsets.US_ASCII));
      var in = new BufferedInputStream(socket.getInputStream());
      for (String line = RawResponse.readLine(in);
          !line.isEmpty();
          line = RawResponse.readLine(in)) {
        head.append(line).append('\n');
      }
      reader =
          new BufferedReader(
              new InputStreamReader(new ChunkedInputStream(in), StandardCharsets.UTF_8));
      assertThat(head.toString()).contains("200").contains("text/event-stream");
    }

    SseEvent next() throws IOException {
      String kind = "";
      String id = "";
      String data = "";
      while (true) {
        String line = reader.readLine();
        if (line == null) {
          throw new IOException("the stream has ended");
        }
        if (line.startsWith("event: ")) {
          kind = line.substring(7);
        } else if (line.startsWith("id: ")) {
          id = line.substring(4);
        } else if (line.startsWith("data: ")) {
          data = line.substring(6);
        } else if (line.isEmpty() && !kind.isEmpty() && !data.isEmpty()) {
          return new SseEvent(kind, id, Json.MAPPER.readTree(data));
        }
      }
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  @Test
  void eventsArriveInLogOrderWithPositions() throws Exception {
    String path = uniquePath();
    try (var client = new SseClient("/watch?path=" + path + "&depth=1&include=data")) {
      String created = http().put("/znodes" + path, "one").header("Quorate-Zxid");
      http().put("/znodes" + path, "two");
      http().put("/znodes" + path + "/c", "child");
      http().put("/znodes" + path + "/c/deep", "unseen");
      http().delete("/znodes" + path + "?recursive=true");

      SseEvent first = client.next();
      var kinds = new ArrayList<String>();
      kinds.add(first.kind);
      for (int i = 0; i < 5; i++) {
        SseEvent event = client.next();
        kinds.add(event.kind + " " + event.data.path("path").asString().substring(path.length()));
      }

      assertThat(first.id).isEqualTo(created + ".0");
      assertThat(first.data.path("pos").asString()).isEqualTo(first.id);
      assertThat(first.data.path("zxid").asString()).isEqualTo(created);
      assertThat(first.data.path("etag").asString()).isEqualTo(created);
      assertThat(first.data.path("version").asInt()).isZero();
      assertThat(first.data.path("data").asString()).isEqualTo("one");
      assertThat(first.data.path("path").asString()).isEqualTo(path);
      assertThat(first.data.path("event").asString()).isEqualTo("created");
      assertThat(kinds)
          .containsExactly(
              "created", "changed ", "created /c", "children ", "deleted /c", "deleted ");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"since", "header"})
  void streamResumesFromPosition(String mode) throws Exception {
    String path = uniquePath();
    String first = http().put("/znodes" + path, "0").header("Quorate-Zxid");
    for (int i = 1; i <= 5; i++) {
      http().put("/znodes" + path, "" + i);
    }
    String target = "/watch?path=" + path + "&include=data";

    try (SseClient client =
        mode.equals("since")
            ? new SseClient(target + "&since=" + first)
            : new SseClient(
                target + "&since=0x0&initial=snapshot", "Last-Event-ID: " + first + ".0")) {
      for (int i = 1; i <= 5; i++) {
        assertThat(client.next().data.path("data").asString()).isEqualTo("" + i);
      }
      http().put("/znodes" + path, "live");
      assertThat(client.next().data.path("data").asString()).isEqualTo("live");
    }
  }

  @Test
  void snapshotPrecedesEventsAndCanResumeMidway() throws Exception {
    String path = uniquePath();
    http().put("/znodes" + path, "top");
    for (int i = 0; i < 4; i++) {
      http().put("/znodes" + path + "/" + i, "c" + i);
    }
    String target = "/watch?path=" + path + "&depth=*&initial=snapshot&include=data";

    String second;
    try (var client = new SseClient(target)) {
      SseEvent top = client.next();
      assertThat(top.data.path("initial").asBoolean()).isTrue();
      assertThat(top.kind).isEqualTo("created");
      assertThat(top.data.path("data").asString()).isEqualTo("top");
      second = client.next().id;
    }
    http().put("/znodes" + path + "/3", "new");
    try (var client = new SseClient(target, "Last-Event-ID: " + second)) {
      assertThat(client.next().data.path("data").asString()).isEqualTo("c1");
      assertThat(client.next().data.path("data").asString()).isEqualTo("c2");
      assertThat(client.next().data.path("data").asString()).isEqualTo("c3");
      assertThat(client.next().kind).isEqualTo("bookmark");
      SseEvent changed = client.next();
      assertThat(changed.data.path("data").asString()).isEqualTo("new");
      assertThat(changed.data.has("initial")).isFalse();
    }
  }

  @Test
  void unreadableZnodesAreNotDelivered() throws Exception {
    String path = uniquePath();
    http().put("/znodes" + path, "");
    http().put("/znodes" + path + "/open", "");
    http().put("/znodes" + path + "/shut", "");
    http()
        .as("erp:pw")
        .put("/znodes" + path + "/shut?view=acl", "[{\"scheme\":\"auth\",\"perms\":[\"all\"]}]");
    String target = "/watch?path=" + path + "&depth=1&initial=snapshot";
    var erp = http().as("erp:pw");

    try (var anonymous = new SseClient(target);
        var owner =
            new SseClient(
                target,
                "Authorization: Basic "
                    + java.util.Base64.getEncoder().encodeToString("erp:pw".getBytes()))) {
      erp.put("/znodes" + path + "/shut", "secret");
      http().put("/znodes" + path + "/open", "public");

      assertThat(paths(anonymous, 4)).containsExactly("", "/open", "bookmark", "/open");
      assertThat(paths(owner, 6))
          .containsExactly("", "/open", "/shut", "bookmark", "/shut", "/open");
    }
  }

  private static List<String> paths(SseClient client, int eventCount) throws IOException {
    var paths = new ArrayList<String>();
    for (int i = 0; i < eventCount; i++) {
      SseEvent event = client.next();
      String path = event.data.path("path").asString("");
      paths.add(event.kind.equals("bookmark") ? "bookmark" : path.replaceFirst("^/w\\d+", ""));
    }
    return paths;
  }

  @Test
  void positionOutsideHistoryReturns410() throws Exception {
    var settings =
        new ClusterSettings(1024, 10, 1L << 20, 1_000, 40_000, 50, 600_000, 100, 1L, false);
    try (WebServer shortHistory = WebServer.start(settings)) {
      for (int i = 0; i < 30; i++) {
        shortHistory.http().put("/znodes/a", "" + i);
      }

      RawResponse response = shortHistory.http().get("/watch?path=/a&since=0x2");

      assertThat(response.status()).isEqualTo(410);
      assertThat(response.json().path("oldest").asString()).startsWith("0x");
      String snapshotTarget = "/watch?path=/a&initial=snapshot&include=data";
      try (var client = new SseClient(shortHistory.port, snapshotTarget, "Last-Event-ID: 0x2.0")) {
        assertThat(client.next().kind).isEqualTo("reset");
        assertThat(client.next().data.path("data").asString()).isEqualTo("29");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"path=a", "path=/a&depth=2", "path=/a&since=x", "path=/a&initial=all", "x=1"})
  void invalidWatchReturns400(String query) {
    assertThat(http().get("/watch?" + query).status()).isEqualTo(400);
  }

  @Test
  void emptyPositionIsRejectedUnlessASnapshotCoversTheGap() {
    String watch = "/watch?path=/a&duration=0s&since=";

    RawResponse rejected = http().get(watch);

    assertThat(rejected.status()).isEqualTo(400);
    assertThat(rejected.text()).contains("omit it");
    assertThat(http().get(watch + "&initial=snapshot").status()).isEqualTo(200);
  }

  @Test
  void slowReaderReceivesEveryEventInOrder() throws Exception {
    String path = uniquePath();
    http().put("/znodes" + path, "");
    byte[] data = "x".repeat(8_000).getBytes(StandardCharsets.US_ASCII);
    try (var client = new SseClient("/watch?path=" + path + "&include=data")) {
      for (int i = 0; i < 2_000; i++) {
        server.member.submit(
            new io.quorate.state.Command.SetData(
                io.quorate.state.tree.ZPath.of(path),
                io.quorate.state.tree.Bytes.wrap(data),
                null,
                io.quorate.state.Precondition.NONE));
      }
      for (int version = 1; version <= 2_000; version++) {
        SseEvent event = client.next();
        if (event.kind.equals("bookmark")) {
          version--;
          continue;
        }
        assertThat(event.data.path("version").asInt()).isEqualTo(version);
      }
      http().put("/znodes" + path, "live again");
      assertThat(client.next().data.path("data").asString()).isEqualTo("live again");
    }
  }
}
