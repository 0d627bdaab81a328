package io.quorate.protocol.http.calls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ClusterSettings;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends the same requests as HTTP and as calls, and compares the responses. */
class CallsDifferentialTest {
  /** Each line has a request line, then headers, then a body, separated by bars. */
  private static final String REQUESTS =
      """
      PUT /znodes/d/a?parents=true|Content-Type: text/plain|one
      PUT /znodes/d/a|If-None-Match: *|two
      PUT /znodes/d/a|If-Match: "nonsense"|two
      POST /znodes/d/a?unknown=1|
      PUT /znodes/d/%C3%A4%20b|Idempotency-Key: KEY|three
      PUT /znodes/d/%C3%A4%20b|Idempotency-Key: KEY|three
      PUT /znodes/d/%C3%A4%20b|Idempotency-Key: KEY|other
      PUT /znodes/d/a|Content-Encoding: gzip|x
      PUT /znodes/d/a|Quorate-Holding: /d/lock@0x1|x
      GET /znodes/d/a|
      GET /znodes?path=/d/a&view=stat|
      GET /znodes/d/a?consistency=session|Quorate-Min-Zxid: 0x1|
      GET /znodes/d/a|If-Modified-Since: Fri, 01 Jan 2100 00:00:00 GMT|
      HEAD /znodes/d/a|
      HEAD /znodes/d/missing|
      GET /znodes/d/missing|
      GET /znodes/d/|
      GET /znodes/d?view=children|
      POST /txn|JSON|{"then":[{"create":"/d/t","data":"x"},{"set":"/d/a"}]}
      POST /txn|JSON|{
      POST /counters/d/counter|JSON|{"add":2}
      GET /counters/d/counter|
      POST /queues/d/queue|item
      POST /queues/d/queue?take=1|Prefer: wait=5|
      POST /queues/d/queue?take=1|
      DELETE /queues/d/queue?item=nonsense|
      POST /sessions|JSON|{"timeout":"30s"}
      DELETE /sessions/0x1|
      POST /locks/d/lock|
      POST /locks/d/lock|JSON|{"ttl":"30s"}
      GET /locks/d/lock|
      GET /groups/d/group|
      GET /services/none|
      GET /services/none/one|
      DELETE /services/none/one|
      GET /identity|
      DELETE /znodes/d|
      DELETE /znodes/d?recursive=true|
      """;

  /** These concern the connection, or how a browser treats the response. */
  private static final Set<String> HTTP_ONLY_HEADERS =
      Set.of(
          "date",
          "connection",
          "keep-alive",
          "transfer-encoding",
          "content-length",
          "cache-control",
          "content-security-policy",
          "cross-origin-resource-policy",
          "x-content-type-options",
          "x-frame-options");

  @ParameterizedTest
  @EnumSource(names = {"OPEN", "CLOSED"})
  void bothEnvelopesGetTheSameResponses(ClusterSettings.Access access) {
    try (WebServer server = WebServer.start(WebServer.SETTINGS.withAccess(access));
        var client = new CallClient(server.port)) {
      for (String credentials : List.of("", basic("ann:pw"), basic("admin:secret"), "Basic ?")) {
        List<String> overHttp =
            run("h", credentials, (head, body) -> sendHttp(server.http(), head, body));
        List<String> overCalls = run("c", credentials, client::call);

        var softly = new SoftAssertions();
        for (int i = 0; i < overHttp.size(); i++) {
          softly.assertThat(overCalls.get(i)).as(credentials).isEqualTo(overHttp.get(i));
        }
        softly.assertAll();
        if (credentials.equals(basic("admin:secret"))) {
          assertThat(overCalls.getFirst()).contains("-> 201");
        } else if (access == ClusterSettings.Access.CLOSED) {
          assertThat(overCalls.getFirst()).containsPattern("-> 40[13]");
        }
      }
    }
  }

  private static String basic(String userAndPassword) {
    return "Basic " + Base64.getEncoder().encodeToString(userAndPassword.getBytes(UTF_8));
  }

  private static List<String> run(
      String key, String credentials, BiFunction<String, String, RawResponse> send) {
    var results = new ArrayList<String>();
    for (String line : REQUESTS.lines().toList()) {
      int bodyStart = line.lastIndexOf('|');
      String head =
          line.substring(0, bodyStart)
                  .replace("JSON", "Content-Type: application/json")
                  .replace("KEY", key)
                  .replace('|', '\n')
              + (credentials.isEmpty() ? "" : "\nAuthorization: " + credentials);
      results.add(line + " -> " + describe(send.apply(head, line.substring(bodyStart + 1))));
    }
    return results;
  }

  private static RawResponse sendHttp(RawHttpClient plain, String head, String body) {
    String[] lines = head.split("\n", -1);
    RawHttpClient http = plain;
    for (int i = 1; i < lines.length; i++) {
      String[] header = lines[i].split(": ", 2);
      http = http.with(header[0], header[1]);
    }
    String[] requestLine = lines[0].split(" ", 2);
    return http.send(requestLine[0], requestLine[1], body.getBytes(UTF_8));
  }

  /** Masks what differs between two runs: zxids, IDs, times, tokens and entity tags. */
  private static String describe(RawResponse response) {
    var headers = new TreeMap<String, String>();
    response.headers().forEach((name, value) -> headers.put(name.toLowerCase(Locale.ROOT), value));
    headers.keySet().removeAll(HTTP_ONLY_HEADERS);
    for (String name : List.of("etag", "last-modified", "quorate-staleness-ms")) {
      headers.replace(name, "*");
    }
    return (response.status() + " " + headers + " " + response.text())
        .replaceAll("\"(token|etag|place|node)\":\"(\\\\.|[^\"])*\"", "$1")
        .replaceAll("zxid\":\\d+", "zxid")
        .replaceAll("0x[0-9a-f]+|\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z|[0-9a-f]{10,}", "*");
  }
}
