package io.quorate.protocol.http.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ClusterSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueryHttpTest {
  private static WebServer server;

  @BeforeAll
  static void start() {
    server = startWithQueryTimeout("15s");
  }

  private static WebServer startWithQueryTimeout(String timeout) {
    WebServer started =
        WebServer.start(
            WebServer.SETTINGS, "--quorate.query.timeout=" + timeout, "--quorate.query.rows=50");
    for (int i = 0; i < 120; i++) {
      started.http().put("/znodes/n/" + i + "?parents=true", "x,\"" + i);
    }
    started.http().put("/znodes/json", "{\"a\":[1]}");
    return started;
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static RawResponse query(RawHttpClient http, String sql) {
    return http.post("/query", sql);
  }

  @Test
  void queryOfDroppedChangesIsTruncatedAndNamesCause() {
    String sql = "SELECT path FROM changes WHERE time > '2000-01-01T00:00:00Z' AND path = '/a'";
    var settings =
        new ClusterSettings(1 << 20, 2, 1 << 20, 1_000, 40_000, 50, 600_000, 100, 1 << 20, false);
    try (WebServer forgetful = WebServer.start(settings)) {
      RawHttpClient http = forgetful.http();
      http.put("/znodes/a", "1");
      assertThat(query(http, sql).text()).endsWith("[[\"/a\"]],\"truncated\":false}");
      http.put("/znodes/b", "1");
      http.put("/znodes/b", "2");

      RawResponse json = query(http, sql);
      RawResponse csv = http.post("/query/csv", sql);

      assertThat(json.text()).endsWith("[],\"truncated\":true}");
      assertThat(json.header("Quorate-Warning")).startsWith("The history has only the changes");
      assertThat(csv.header("Quorate-Truncated")).isEqualTo("true");
      assertThat(csv.header("Quorate-Warning")).isEqualTo(json.header("Quorate-Warning"));
    }
  }

  @Test
  void resultIsJsonOrCsvAtOneZxid() {
    String sql =
        "SELECT path, size, text, ttl_ms, json FROM znodes WHERE path IN ('/n/7', '/json')";

    RawResponse json = query(server.http(), sql + " ORDER BY path DESC");
    RawResponse csv = query(server.http().with("Accept", "text/csv"), sql + " ORDER BY path DESC");

    assertThat(json.text())
        .isEqualTo(
            "{\"zxid\":\""
                + json.header("Quorate-Zxid")
                + "\",\"columns\":[{\"name\":\"path\",\"type\":\"text\"},{\"name\":\"size\",\"type\":"
                + "\"bigint\"},{\"name\":\"text\",\"type\":\"text\"},{\"name\":\"ttl_ms\",\"type\":"
                + "\"bigint\"},{\"name\":\"json\",\"type\":\"json\"}],\"rows\":[[\"/n/7\",4,\"x,\\\"7\","
                + "null,null],[\"/json\",9,\"{\\\"a\\\":[1]}\",null,{\"a\":[1]}]],\"truncated\":false}");
    assertThat(csv.header("Content-Type")).startsWith("text/csv");
    assertThat(csv.text())
        .isEqualTo(
            "path,size,text,ttl_ms,json\r\n/n/7,4,\"x,\"\"7\",,\r\n/json,9,\"{\"\"a\"\":[1]}\",,"
                + "\"{\"\"a\"\":[1]}\"\r\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "*/*|json",
        "text/csv, */*|csv",
        "text/csv, application/json|csv",
        "text/csv;q=0.5, application/json|json",
        "application/json;q=0.5, text/csv;q=0.9|csv",
        "text/csv;q=0, */*;q=0|json",
        "text/csv;q=much|json"
      })
  void formatFollowsAcceptHeader(String accept, String format) {
    RawResponse response = query(server.http().with("Accept", accept), "SELECT 1");

    assertThat(response.header("Content-Type")).as(response.toString()).contains(format);
  }

  @Test
  void parametersAreBoundFromJson() {
    RawResponse response =
        server
            .http()
            .with("Content-Type", "application/json")
            .post(
                "/query",
                "{\"sql\":\"SELECT ?, size > ?, ? FROM znodes WHERE path = ?\",\"parameters\":"
                    + "[null,1.5,true,\"/n/7\"]}");

    assertThat(response.json().path("rows").toString()).isEqualTo("[[null,true,true]]");
  }

  @Test
  void parameterMayBeVeryLargeNumber() {
    String sql = "{\"sql\":\"SELECT 1 < ?\",\"parameters\":[" + "9".repeat(900) + "]}";

    RawResponse response = query(server.http().with("Content-Type", "application/json"), sql);

    assertThat(response.json().path("rows").toString()).isEqualTo("[[true]]");
  }

  @Test
  void resultIsTruncatedAtRowLimit() {
    String sql = "SELECT path FROM znodes WHERE parent = '/n' ORDER BY path";

    assertThat(query(server.http(), sql).json().path("rows").size()).isEqualTo(50);
    assertThat(query(server.http(), sql).json().path("truncated").asBoolean()).isTrue();
    assertThat(query(server.http().with("Accept", "text/csv"), sql).header("Quorate-Truncated"))
        .isEqualTo("true");
  }

  @Test
  void invalidStatementAndOperatorTablesAreRejected() {
    RawResponse invalid = query(server.http(), "DROP TABLE znodes");
    RawResponse sessions = query(server.http(), "SELECT * FROM sessions");

    assertThat(invalid.status()).isEqualTo(400);
    assertThat(invalid.code()).isEqualTo("BADARGUMENTS");
    assertThat(invalid.text()).contains("not drop: queries are read-only");
    assertThat(sessions.status()).as("from the member's own machine").isEqualTo(200);
    try (WebServer guarded =
        WebServer.start(WebServer.SETTINGS, "--quorate.super-digest=" + WebServer.SUPER)) {
      assertThat(query(guarded.http(), "SELECT * FROM members").status()).isEqualTo(401);
      assertThat(query(guarded.http(), "SELECT 1 FROM znodes, sessions").status()).isEqualTo(401);
      assertThat(query(guarded.http().as("admin:secret"), "SELECT role FROM members").status())
          .isEqualTo(200);
    }
  }

  @Test
  void queryEndsWhenItsClientLeaves() throws IOException {
    String slow = "SELECT count(*) FROM znodes a, znodes b, znodes c, znodes d, znodes e, znodes f";
    try (WebServer patient = startWithQueryTimeout("10m")) {
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), patient.port)) {
        patient.http().write(socket, "POST", "/query", slow.getBytes(StandardCharsets.UTF_8));
        await().until(QueryHttpTest::isQueryRunning);
      }

      await().until(() -> !isQueryRunning());
    }
  }

  private static boolean isQueryRunning() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals("quorate-query"));
  }

  @Test
  void concurrentSlowQueriesTimeOutOrAreThrottled() {
    try (WebServer limited = startWithQueryTimeout("1s")) {
      String slow = "SELECT count(*) FROM znodes a, znodes b, znodes c, znodes d, znodes e";
      var responses = new ArrayList<CompletableFuture<RawResponse>>();
      for (int i = 0; i < 12; i++) {
        responses.add(
            CompletableFuture.supplyAsync(
                () -> query(limited.http(), slow), Thread::startVirtualThread));
      }

      var codes = new ArrayList<String>();
      responses.forEach(
          response -> codes.add(response.join().status() + " " + response.join().code()));

      assertThat(codes).contains("503 TIMEOUT").isSubsetOf("503 TIMEOUT", "429 THROTTLEDOP");
      assertThat(query(limited.http(), "SELECT 1").status()).isEqualTo(200);
    }
  }

  @Test
  void csvEscapesSpreadsheetFormulas() {
    String sql = "SELECT '=1+1' AS a, '@x' AS b, 'x;=1' AS c, '-1.5' AS d, -2 AS e";

    RawResponse csv = query(server.http().with("Accept", "text/csv"), sql);

    assertThat(csv.text()).isEqualTo("a,b,c,d,e\r\n\"'=1+1\",\"'@x\",\"x;=1\",-1.5,-2\r\n");
  }
}
