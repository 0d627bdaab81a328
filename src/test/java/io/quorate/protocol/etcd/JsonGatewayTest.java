package io.quorate.protocol.etcd;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.tree.Identity;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class JsonGatewayTest {
  private static EtcdTestServer server;
  private static HttpClient http;

  @BeforeAll
  static void open() throws IOException {
    server = new EtcdTestServer();
    http = HttpClient.newHttpClient();
  }

  @AfterAll
  static void close() {
    http.close();
    server.close();
  }

  @Test
  void bytesAreBase64AndInt64sAreStrings() throws Exception {
    post("kv/put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}");

    assertThat(post("kv/range", "{\"key\":\"Zm9v\"}").body())
        .contains("\"key\":\"Zm9v\"", "\"value\":\"YmFy\"", "\"version\":\"1\"", "\"count\":\"1\"")
        .doesNotContain("lease", "more");
  }

  @Test
  void largeResponseToHttp10ClientEndsWithTheConnection() throws Exception {
    String value = GatewayClient.base64("x".repeat(300_000));
    post("kv/put", "{\"key\":\"bGFyZ2U=\",\"value\":\"" + value + "\"}");
    String range = "{\"key\":\"bGFyZ2U=\"}";

    try (var socket = new Socket("127.0.0.1", server.port())) {
      socket.setSoTimeout(60_000);
      String head = "POST /v3/kv/range HTTP/1.0\r\nConnection: keep-alive\r\nContent-Length: ";
      socket
          .getOutputStream()
          .write((head + range.length() + "\r\n\r\n" + range).getBytes(US_ASCII));
      String response = new String(socket.getInputStream().readAllBytes(), US_ASCII);

      assertThat(response).containsIgnoringCase("connection: close").contains(value).endsWith("}");
    }
  }

  @Test
  void camelCaseFieldsAndUnpaddedBase64AreAccepted() throws Exception {
    post("kv/put", "{\"key\":\"YS1i\",\"value\":\"-_8\"}");

    String body = post("kv/put", "{\"key\":\"YS1i\",\"prevKv\":true,\"later\":[1]}").body();

    assertThat(body).contains("\"prev_kv\"", "\"value\":\"+/8=\"");
  }

  @Test
  void errorsHaveEtcdCodeAndMessage() throws Exception {
    HttpResponse<String> missing = post("kv/range", "");
    HttpResponse<String> lease = post("kv/lease/revoke", "{\"ID\":\"99\"}");
    HttpResponse<String> leader = post("election/leader", "{\"name\":\"bm9ib2R5\"}");

    assertThat(missing.statusCode()).isEqualTo(400);
    assertThat(missing.body())
        .isEqualTo("{\"code\":3,\"message\":\"etcdserver: key is not provided\"}");
    assertThat(lease.statusCode()).isEqualTo(404);
    assertThat(lease.body())
        .isEqualTo("{\"code\":5,\"message\":\"etcdserver: requested lease not found\"}");
    assertThat(leader.statusCode()).isEqualTo(500);
    assertThat(leader.body()).isEqualTo("{\"code\":2,\"message\":\"election: no leader\"}");
  }

  /** The in-memory store throws an unchecked exception when asked to hash a future revision. */
  @Test
  void unexpectedExceptionReturnsInternalError() throws Exception {
    HttpResponse<String> response = post("maintenance/hashkv", "{\"revision\":\"999999\"}");

    assertThat(response.statusCode()).isEqualTo(500);
    assertThat(response.body()).startsWith("{\"code\":13,\"message\":\"etcdserver: ");
  }

  @Test
  void malformedJsonIsRejected() throws Exception {
    for (String text : List.of("{", "[", "nonsense", "{\"key\":{}}", "[".repeat(100_000))) {
      assertThat(post("kv/range", text).statusCode()).as(text.substring(0, 1)).isEqualTo(400);
    }
  }

  @Test
  void deniedCallsAreAuditedWithIdentities() throws Exception {
    post("auth/user/add", "{\"name\":\"root\",\"password\":\"right\"}");
    post("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    post("auth/enable", "{}");
    try {
      post("auth/authenticate", "{\"name\":\"root\",\"password\":\"wrong\"}");
      post("kv/range", "{\"key\":\"Zm9v\"}");

      assertThat(server.auditEvents)
          .extracting(event -> event.operation() + " " + event.path() + " " + event.outcome())
          .containsExactly("Authenticate  AUTHFAILED", "Range foo NOAUTH");
      assertThat(server.auditEvents.getFirst().identities())
          .containsExactly(new Identity("ip", "127.0.0.1"), new Identity("etcd", "root"));
    } finally {
      server.keys.clearAccounts();
      server.auditEvents.clear();
    }
  }

  @Test
  @Requires(Prerequisite.IPV6)
  void ipv6LoopbackIsServedWithIpv4LoopbackIdentity() throws Exception {
    post("auth/user/add", "{\"name\":\"root\",\"password\":\"right\"}");
    post("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    post("auth/enable", "{}");
    try {
      URI ipv6Uri = URI.create("http://[::1]:" + server.port() + "/v3/kv/range");
      HttpRequest read =
          HttpRequest.newBuilder(ipv6Uri)
              .POST(BodyPublishers.ofString("{\"key\":\"Zm9v\"}"))
              .build();

      assertThat(http.send(read, BodyHandlers.ofString()).body()).contains("user name is empty");
      assertThat(server.auditEvents.getLast().identities())
          .containsExactly(new Identity("ip", "127.0.0.1"));
    } finally {
      server.keys.clearAccounts();
      server.auditEvents.clear();
    }
  }

  @Test
  void getAndUnknownPathsAreRejected() throws Exception {
    assertThat(get("/v3/kv/put").statusCode()).isEqualTo(501);
    assertThat(get("/v3/nothing").statusCode()).isEqualTo(404);
    assertThat(get("/nothing").statusCode()).isEqualTo(404);
  }

  @Test
  void oversizedRequestIsRejected() throws Exception {
    HttpResponse<String> response =
        post("kv/put", "{\"key\":\"YQ\",\"value\":\"" + "A".repeat(3 << 20) + "\"}");

    assertThat(response.statusCode()).isEqualTo(400);
    assertThat(response.body()).contains("etcdserver: request is too large");
  }

  @Test
  void eachStreamMessageIsOneHttpChunk() throws Exception {
    String body = "{\"create_request\":{\"key\":\"Y2h1bms\"}}";
    try (var socket = new Socket("127.0.0.1", server.port())) {
      socket.setSoTimeout(Waits.TIMEOUT_MS);
      socket
          .getOutputStream()
          .write(
              ("POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n%s"
                      .formatted(body.length(), body))
                  .getBytes(UTF_8));
      var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      while (!in.readLine().isEmpty()) {}

      assertThat(chunk(in))
          .startsWith("{\"result\":{")
          .contains("\"created\":true")
          .endsWith("}\n");
      post("kv/put", "{\"key\":\"Y2h1bms\",\"value\":\"" + "QUFB".repeat(50_000) + "\"}");
      assertThat(chunk(in)).startsWith("{\"result\":{").contains("QUFB").endsWith("}\n");
    }
  }

  private static String chunk(BufferedReader in) throws IOException {
    char[] chunk = new char[Integer.parseInt(in.readLine(), 16)];
    for (int read = 0; read < chunk.length; ) {
      read += in.read(chunk, read, chunk.length - read);
    }
    in.readLine();
    return new String(chunk);
  }

  @Test
  void streamedRequestsNeedNoSeparators() throws Exception {
    post("lease/grant", "{\"ID\":\"5\",\"TTL\":\"20\"}");

    String responses =
        post("lease/keepalive", "{\"ID\":\"5\"}{\"later\":\"}\\\"\",\"ID\":\"6\"} ").body();

    assertThat(responses.lines())
        .hasSize(2)
        .allMatch(line -> line.startsWith("{\"result\":"))
        .first()
        .asString()
        .contains("\"TTL\":\"20\"");
  }

  @Test
  void maintenanceResponsesForEmptyStoreHaveAllFields() throws Exception {
    try (var empty = new EtcdTestServer()) {
      String address = "http://127.0.0.1:" + empty.port() + "/v3/maintenance/";
      for (String call : List.of("status", "hash", "hashkv", "defragment")) {
        HttpRequest request =
            HttpRequest.newBuilder(URI.create(address + call))
                .POST(BodyPublishers.ofString("{}"))
                .build();
        String field =
            Map.of("status", "\"dbSizeInUse\":", "defragment", "{}")
                .getOrDefault(call, "\"hash\":");
        assertThat(http.send(request, BodyHandlers.ofString()).body()).contains(field);
      }
    }
  }

  @Test
  void versionHealthAndMetricsEndpointsAreServed() throws Exception {
    assertThat(get("/version").body()).matches("\\{\"etcdserver\":\"[0-9.]+\",.*}");
    assertThat(get("/health").body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
    assertThat(get("/readyz").body()).isEqualTo("ok\n");
    assertThat(get("/metrics").body().lines())
        .containsExactly(
            "quorate_up 1",
            "etcd_server_version{server_version=\"3.7.5\"} 1",
            "etcd_server_has_leader 1",
            "etcd_server_is_leader 1");
    assertThat(get("/debug/vars").body()).matches("\\{\"memstats\":\\{\"HeapAlloc\":\\d+,.*}}");
  }

  @Test
  void memberWithoutLeaderIsLiveButNotReady() throws Exception {
    server.leader.set(0);
    try {
      assertThat(get("/health").statusCode()).isEqualTo(503);
      assertThat(get("/readyz").statusCode()).isEqualTo(503);
      assertThat(get("/livez").statusCode()).isEqualTo(200);
    } finally {
      server.leader.set(1);
    }
  }

  @Test
  void probesCanSelectIndividualChecks() throws Exception {
    assertThat(get("/livez?verbose").body()).isEqualTo("[+]serializable_read ok\nok\n");
    assertThat(get("/readyz/linearizable_read?verbose=true").body())
        .isEqualTo("[+]linearizable_read ok\nok\n");
    assertThat(get("/livez/linearizable_read").statusCode()).isEqualTo(404);
    assertThat(get("/readyz/").statusCode()).isEqualTo(404);
  }

  @Test
  void partitionedMemberPassesOnlySerializableHealthCheck() throws Exception {
    server.keys.isPartitioned = true;
    try {
      String failure = "etcdserver: request timed out";
      assertThat(get("/health").body())
          .isEqualTo("{\"health\":\"false\",\"reason\":\"QGET ERROR:" + failure + "\"}");
      assertThat(get("/readyz").statusCode()).isEqualTo(503);
      assertThat(get("/readyz").body())
          .isEqualTo(
              "[+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed: "
                  + failure
                  + "\n");
      assertThat(get("/health?serializable=true").statusCode()).isEqualTo(200);
    } finally {
      server.keys.isPartitioned = false;
    }
  }

  private static HttpResponse<String> post(String path, String body) throws Exception {
    return http.send(
        HttpRequest.newBuilder(uri("/v3/" + path)).POST(BodyPublishers.ofString(body)).build(),
        BodyHandlers.ofString());
  }

  private static HttpResponse<String> get(String path) throws Exception {
    return http.send(HttpRequest.newBuilder(uri(path)).build(), BodyHandlers.ofString());
  }

  private static URI uri(String path) {
    return URI.create("http://127.0.0.1:" + server.port() + path);
  }
}
