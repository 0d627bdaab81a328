package io.quorate.protocol.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.config.AuditLevel;
import io.quorate.server.overload.RateLimiter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class JsonWebSocketTest {
  private static final String WATCH = "{'create_request':{'key':'YQ=='}}";
  private static final int MAX_CONNECTIONS = 8;

  private EtcdTestServer server;
  private GatewayClient client;

  @BeforeEach
  void open() throws IOException {
    server =
        new EtcdTestServer(
            new RateLimiter(0, 0, MAX_CONNECTIONS, System::nanoTime), AuditLevel.OFF);
    client = new GatewayClient(server.port());
  }

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  @Test
  void watchSendsOneMessagePerResponseAndClosesWithSocket() throws Exception {
    var stream = client.stream("watch").send(WATCH);
    assertThat(stream.next()).startsWith("{\"result\":").contains("\"created\":true");

    String value = "dmFs".repeat(100_000);
    client.post("kv/put", "{'key':'YQ==','value':'" + value + "'}");
    assertThat(stream.next()).contains("\"value\":\"" + value + "\"").endsWith("}");

    stream.socket.close();
    await().until(() -> server.keys.openWatches() == 0);
  }

  @Test
  void keepAliveAcceptsFragmentedRequests() throws Exception {
    client.post("lease/grant", "{'ID':7,'TTL':60}");
    var stream = client.stream("/v3beta/lease/keepalive").send("{'ID':7}");
    assertThat(stream.next()).contains("\"TTL\":\"60\"");

    stream.socket.raw().sendText("{\"ID\"", false).join();
    stream.send(":7}");

    assertThat(stream.next()).contains("\"TTL\":\"60\"");
  }

  @Test
  void singleRequestCallClosesSocketAfterLastResponse() throws Exception {
    var range = client.stream("kv/range").send("{'key':'YQ=='}");
    var snapshot = client.stream("maintenance/snapshot").send("{}");

    assertThat(range.next()).startsWith("{\"header\":");
    assertThat(range.next()).isEqualTo(GatewayClient.CLOSED);
    assertThat(snapshot.next()).contains("\"blob\"");
    while (!snapshot.next().equals(GatewayClient.CLOSED)) {
      // The checksum follows the content.
    }
  }

  @Test
  void malformedRequestGetsAnErrorAndClosesTheSocket() throws Exception {
    var stream = client.stream("watch").send("nonsense");

    assertThat(stream.next()).startsWith("{\"error\":{\"code\":3");
    assertThat(stream.next()).isEqualTo(GatewayClient.CLOSED);
  }

  @Test
  void oversizedFrameClosesTheSocket() throws Exception {
    try (var socket = new Socket("127.0.0.1", server.port())) {
      assertThat(handshake(socket, "")).contains(" 101 ");

      // A masked text frame whose 64-bit length is one byte over the limit.
      socket.getOutputStream().write(new byte[] {-127, -1, 0, 0, 0, 0, 0, 1, 0, 1, 0, 0, 0, 0});

      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
          .doesNotContain("result")
          .contains(Integer.toString(JsonWebSocket.MAX_FRAME_BYTES));
    }
  }

  @Test
  void largestFrameIsAccepted() throws Exception {
    try (var socket = new Socket("127.0.0.1", server.port())) {
      assertThat(handshake(socket, "")).contains(" 101 ");
      String request = WATCH.replace('\'', '"');
      String padding = " ".repeat(JsonWebSocket.MAX_FRAME_BYTES - request.length());

      socket.getOutputStream().write(new byte[] {-127, -1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0});
      socket.getOutputStream().write((padding + request).getBytes(UTF_8));

      assertThat(new String(socket.getInputStream().readNBytes(16), UTF_8)).contains("result");
    }
  }

  @Test
  void browserPagesAreRejectedButLibrariesMaySendAnOrigin() throws Exception {
    String sameOrigin = "Origin: http://member:2379\r\n";

    assertThat(handshake("Origin: http://other.example\r\n")).contains(" 403 ");
    assertThat(handshake(sameOrigin + "User-Agent: Mozilla/5.0\r\n")).contains(" 403 ");
    assertThat(handshake(sameOrigin)).contains(" 101 ");
  }

  @Test
  void closedSocketsDoNotCountAgainstConnectionLimit() {
    for (int i = 0; i < 3 * MAX_CONNECTIONS; i++) {
      await().ignoreExceptions().until(() -> handshake("").contains(" 101 "));
    }
  }

  private String handshake(String headers) throws IOException {
    try (var socket = new Socket("127.0.0.1", server.port())) {
      return handshake(socket, headers);
    }
  }

  private static String handshake(Socket socket, String headers) throws IOException {
    socket.setSoTimeout(60_000);
    String request =
        "GET /v3/watch HTTP/1.1\r\nHost: member:2379\r\nUpgrade: websocket\r\n"
            + "Connection: Upgrade\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
            + "Sec-WebSocket-Version: 13\r\n";
    socket.getOutputStream().write((request + headers + "\r\n").getBytes(UTF_8));
    return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
  }
}
