package io.quorate.protocol.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the probes, the metrics port and the call metrics. */
class EtcdMonitoringTest {
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private EtcdTestServer server;

  @BeforeEach
  void open() throws IOException {
    server = new EtcdTestServer();
  }

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  @Test
  void optionsRequestReportsHealth() throws Exception {
    assertThat(send(server.port(), "OPTIONS", "/health", "").statusCode()).isEqualTo(200);
    server.leader.set(0);
    assertThat(send(server.port(), "OPTIONS", "/health", "").statusCode()).isEqualTo(503);
  }

  @Test
  void fullDiskFailsHealthButNotReadiness() throws Exception {
    server.keys.lacksDiskSpace = true;

    assertThat(get("/health").statusCode()).isEqualTo(503);
    assertThat(get("/health").body()).contains("ALARM NOSPACE");
    assertThat(get("/health?exclude=NOSPACE").statusCode()).isEqualTo(200);
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
  }

  @Test
  void stalledMemberIsLiveButNotReady() throws Exception {
    server.keys.isOutOfService = true;

    assertThat(get("/health").statusCode()).isEqualTo(503);
    assertThat(get("/readyz").body()).contains("failed: this member is stalled");
    assertThat(get("/livez").statusCode()).isEqualTo(200);
  }

  @Test
  void excludedChecksAreSkipped() throws Exception {
    server.leader.set(0);

    assertThat(get("/readyz?verbose&exclude=linearizable_read&exclude=data_corruption").body())
        .isEqualTo("[+]serializable_read ok\nok\n");
    assertThat(get("/readyz?exclude=unknown").statusCode()).isEqualTo(503);
    assertThat(get("/readyz/linearizable_read?exclude=linearizable_read").statusCode())
        .isEqualTo(503);
    assertThat(get("/readyz/non_learner").statusCode()).isEqualTo(200);
    assertThat(get("/health?exclude=NOSPACE&serializable=true").statusCode()).isEqualTo(200);
  }

  @Test
  void metricsPortServesOnlyHealthAndMetrics() throws Exception {
    int port = server.metricsPort.port();
    for (String path : List.of("/health", "/livez", "/readyz", "/metrics")) {
      assertThat(send(port, "GET", path, "").statusCode()).as(path).isEqualTo(200);
    }
    assertThat(send(port, "GET", "/debug/vars", "").statusCode()).isEqualTo(404);
    assertThat(send(port, "POST", "/v3/kv/range", "{\"key\":\"YQ==\"}").statusCode())
        .isEqualTo(404);
  }

  @Test
  void metricsPortLimitsConnections() throws Exception {
    var sockets = new ArrayList<Socket>();
    try {
      for (int i = 0; i < MetricsPort.MAX_CONNECTIONS; i++) {
        sockets.add(new Socket("127.0.0.1", server.metricsPort.port()));
        assertThat(isServed(sockets.getLast(), "GET /livez", "")).isTrue();
      }
      assertThat(isNewConnectionServed()).isFalse();
      sockets.getFirst().close();
      await().until(this::isNewConnectionServed);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void everyCallEndsOnceWithItsStatus() throws Exception {
    send(server.port(), "POST", "/v3/kv/put", "{\"key\":\"YQ==\"}");
    send(server.port(), "POST", "/v3/kv/put", "{\"key\":7");
    try (var socket = new Socket("127.0.0.1", server.port())) {
      assertThat(isServed(socket, "POST /v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}"))
          .isTrue();
      assertThat(server.callCounts).doesNotContainKey("Watch BIDI_STREAM status 1");
    }

    await()
        .untilAsserted(
            () ->
                assertThat(server.callCounts)
                    .isEqualTo(
                        Map.of(
                            "Put UNARY started", 2,
                            "Put UNARY status 0", 1,
                            "Put UNARY status 3", 1,
                            "Watch BIDI_STREAM started", 1,
                            "Watch BIDI_STREAM status 1", 1)));
  }

  private boolean isNewConnectionServed() throws IOException {
    try (var socket = new Socket("127.0.0.1", server.metricsPort.port())) {
      return isServed(socket, "GET /livez", "");
    }
  }

  private static boolean isServed(Socket socket, String requestLine, String body) {
    String request =
        "%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(requestLine, body.length(), body);
    try {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return socket.getInputStream().read() == 'H';
    } catch (IOException e) {
      return false;
    }
  }

  private HttpResponse<String> get(String path) throws Exception {
    return send(server.port(), "GET", path, "");
  }

  private HttpResponse<String> send(int port, String method, String path, String body)
      throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }
}
