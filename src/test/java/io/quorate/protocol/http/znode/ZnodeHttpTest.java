package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.testing.InMemoryReplicator.ProposalOutcome;
import io.quorate.testing.Waits;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.web.servlet.FilterRegistrationBean;

/** Tests znode data and names over HTTP, and error responses. */
class ZnodeHttpTest extends ZnodeTestBase {
  @Test
  void everyRequestIsTimed() {
    Queue<String> measured = server.bean(WebServer.RecordingRequestTimer.class).recorded;
    measured.clear();
    String target = uniqueTarget();
    http().put(target, "one");
    http().get(target);
    http().get(target + "/missing");
    http().send("PATCH", target, new byte[0]);

    await()
        .untilAsserted(() -> assertThat(measured).containsExactly("PUT 201", "GET 200", "GET 404"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET", "HEAD", "PUT", "POST", "DELETE", "PATCH"})
  void securityFilterSeesAndCanDenyEveryMethod(String method) {
    String target = uniqueTarget();
    http().put(target, "untouched");
    var filter =
        Objects.requireNonNull(
            (WebServer.SecurityFilter)
                server.bean(FilterRegistrationBean.class, "securityFilter").getFilter());
    filter.denied.clear();

    RawResponse response =
        http().with("Refuse", "yes").send(method, target + "?name=x", new byte[] {'1'});

    assertThat(response.status()).isEqualTo(403);
    assertThat(filter.denied).containsExactly(method + " " + target);
    assertThat(http().get(target).text()).isEqualTo("untouched");
    assertThat(http().get(target + "/x").status()).isEqualTo(404);
  }

  // Data

  @Test
  void binaryDataRoundTrips() {
    String target = uniqueTarget();
    byte[] body = new byte[256];
    for (int i = 0; i < 256; i++) {
      body[i] = (byte) i;
    }

    RawResponse created = http().send("PUT", target, body);
    RawResponse read = http().with("Accept", "application/json").get(target);

    assertThat(created.status()).as(created.toString()).isEqualTo(201);
    assertThat(created.header("Location")).isEqualTo(target);
    assertThat(created.header("ETag")).isEqualTo('"' + created.header("Quorate-Zxid") + '"');
    assertThat(created.json().path("stat").path("version").asInt()).isZero();
    assertThat(read.status()).isEqualTo(200);
    assertThat(read.body()).isEqualTo(body);
    assertThat(read.header("Content-Type")).isEqualTo("application/octet-stream");
    assertThat(read.header("Content-Length")).isEqualTo("256");
    assertThat(read.header("X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(read.header("Content-Security-Policy")).isEqualTo("sandbox");
    assertThat(read.header("Quorate-Version")).isEqualTo("0");
    assertThat(read.header("Quorate-Zxid")).matches("0x[0-9a-f]+");
    assertThat(read.header("Last-Modified")).matches("\\w{3}, \\d{2} \\w{3} \\d{4} [\\d:]{8} GMT");
    assertThat(read.has("Quorate-Ephemeral-Owner")).isFalse();
    assertThat(read.header("ETag")).isEqualTo(created.header("ETag"));
  }

  @Test
  void secondPutReplacesDataAndReturns200() {
    String target = uniqueTarget();
    http().put(target, "one");

    RawResponse replaced = http().put(target, "two");

    assertThat(replaced.status()).isEqualTo(200);
    assertThat(replaced.has("Location")).isFalse();
    assertThat(replaced.header("Quorate-Version")).isEqualTo("1");
    assertThat(http().get(target).text()).isEqualTo("two");
  }

  @Test
  void headReturnsSameHeadersAsGet() {
    String target = uniqueTarget();
    http().with("Content-Type", "text/plain").put(target, "hello");

    RawResponse head = http().head(target);
    RawResponse get = http().get(target);

    assertThat(head.status()).isEqualTo(200);
    assertThat(head.header("Content-Length")).isEqualTo("5");
    for (String name : List.of("ETag", "Content-Type", "Quorate-Version", "Last-Modified")) {
      assertThat(head.header(name)).as(name).isEqualTo(get.header(name));
    }
    assertThat(http().head("/znodes/absent").status()).isEqualTo(404);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "text/plain; charset=utf-8",
        "application/json",
        "TEXT/HTML",
        "text/x;charset=no-such-one",
        "image/svg+xml",
        "nonsense"
      })
  void contentTypeIsStoredVerbatim(String type) {
    String target = uniqueTarget();

    http().with("Content-Type", type).put(target, "x");

    assertThat(http().get(target).header("Content-Type")).isEqualTo(type);
    assertThat(http().get(target + "?view=node").json().path("contentType").asString())
        .isEqualTo(type);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "application/x-www-form-urlencoded",
        "application/x-www-form-urlencoded; charset=UTF-8"
      })
  void formBodyIsStoredAsOpaqueBytes(String type) {
    String target = uniqueTarget();
    String body = "a=1&path=/other&view=stat&_method=DELETE";

    RawResponse put = http().with("Content-Type", type).put(target, body);
    RawResponse posted = http().with("Content-Type", type).post(target + "?name=child", body);

    assertThat(put.status()).isEqualTo(201);
    assertThat(posted.status()).isEqualTo(201);
    assertThat(http().get(target).text()).isEqualTo(body);
    assertThat(http().get(target + "/child").text()).isEqualTo(body);
    assertThat(http().get(target).header("Content-Type")).isEqualTo("application/octet-stream");
  }

  @Test
  void contentTypeOver128CharactersReturns415() {
    RawResponse response =
        http().with("Content-Type", "a/" + "b".repeat(127)).put(uniqueTarget(), "x");

    assertThat(response.status()).isEqualTo(415);
    assertThat(
            http().with("Content-Type", "a/" + "b".repeat(126)).put(uniqueTarget(), "x").status())
        .isEqualTo(201);
  }

  @Test
  void writeWithoutContentTypeClearsStoredType() {
    String target = uniqueTarget();
    http().with("Content-Type", "text/plain").put(target, "x");

    http().put(target, "y");

    assertThat(http().get(target).header("Content-Type")).isEqualTo("application/octet-stream");
  }

  // Names

  @ParameterizedTest
  @CsvSource({
    "a%20b, /a b",
    "a+b, /a+b",
    "a%2Bb, /a+b",
    "a;b=c, /a;b=c",
    "100%25, /100%",
    "q%3F, /q?",
    "h%23, /h#",
    "back%5Cslash, /back\\slash",
    "back\\raw, /back\\raw",
    "%D0%BF%D1%80%D0%B8, /при",
    "%E6%97%A5%E6%9C%AC, /日本",
    "x%2Fy, /x/y",
    "brace{}[], /brace{}[]",
    "amp&eq=, /amp&eq=",
    "..., /..."
  })
  void everyLegalNameRoundTrips(String raw, String name) {
    http().put("/znodes/x", "");

    RawResponse put = http().put("/znodes/" + raw, "v:" + name);
    RawResponse read = http().get("/znodes/" + raw);
    RawResponse node = http().get("/znodes/" + raw + "?view=node");
    String encoded = RequestTarget.encode(name);
    RawResponse byQuery = http().get("/znodes?path=" + encoded);

    assertThat(put.status()).as(put.toString()).isIn(200, 201);
    if (put.status() == 201) {
      assertThat(put.header("Location")).isEqualTo("/znodes" + encoded);
    }
    assertThat(read.text()).isEqualTo("v:" + name);
    assertThat(node.json().path("path").asString()).isEqualTo(name);
    assertThat(byQuery.text()).isEqualTo("v:" + name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/znodes//a",
        "/znodes/a/",
        "/znodes/a//b",
        "/znodes/./a",
        "/znodes/a/../b",
        "/znodes/a/%2E%2E/b",
        "/znodes/a%2F",
        "/znodes/a%01",
        "/znodes/a%00",
        "/znodes/%F0%9F%98%80",
        "/znodes/%EE%80%80",
        "/znodes/%ff",
        "/znodes/%zz",
        "/znodes/a%2",
        "/znodes?path=",
        "/znodes?path=a",
        "/znodes?path=/a/",
        "/znodes/a?path=/a",
        "/znodes/a?view=nothing",
        "/znodes/a?vieuw=stat",
        "/znodes/a?view=stat&view=acl",
        "/znodes/a?consistency=none",
        "/znodes/a?at=zero"
      })
  void invalidPathOrParameterReturns400(String target) {
    http().put("/znodes/a", "");

    RawResponse response = http().get(target);

    assertThat(response.status()).as(response.toString()).isEqualTo(400);
    assertThat(response.header("Content-Type")).isEqualTo("application/problem+json");
    assertThat(response.code()).isEqualTo("BADARGUMENTS");
    assertThat(response.outcome()).isEqualTo("not-applied");
  }

  /** Tomcat normalizes these paths before it routes the request. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "//znodes/a",
        "/./znodes/a",
        "/x/../znodes/a",
        "/%2e/znodes/a",
        "/;x/znodes/a",
        "/\\znodes/a",
        "//znodes",
        "//znodes?path=/a",
        "/znodes;x",
        "/znodes;x/a",
        "/znodes/..;/znodes/a"
      })
  void nonCanonicalPathNeverReachesRootZnode(String target) {
    http().put("/znodes/a", "before");
    http().put("/znodes", "root");

    RawResponse data = http().put(target, "overwritten");
    RawResponse acl = http().put(target + (target.contains("?") ? "&" : "?") + "view=acl", "[]");
    RawResponse delete = http().delete(target);
    RawResponse read = http().get(target);

    for (RawResponse response : List.of(data, acl, delete, read)) {
      assertThat(response.status()).as(response.toString()).isIn(400, 404);
      assertThat(response.outcome()).isEqualTo("not-applied");
    }
    assertThat(http().get("/znodes").text()).isEqualTo("root");
    assertThat(http().get("/znodes/a").text()).isEqualTo("before");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/znodes", "/znodes/", "/znodes?path=/", "/znodes/?path=/"})
  void rootIsAddressableBySeveralUrls(String target) {
    RawResponse response = http().get(target + (target.contains("?") ? "&" : "?") + "view=node");

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.json().path("path").asString()).isEqualTo("/");
  }

  /** The znode's URI does not fit into the response headers, which must not cause an empty 500. */
  @Test
  void veryLongNameIsCreatedListedAndDeleted() {
    String target = uniqueTarget();
    http().put(target, "");
    String name = "n".repeat(9_000);

    RawResponse posted = http().post(target + "?name=" + name, "hello");
    RawResponse below = http().put(target + "/" + name + "/a", "");
    http().put(target + "/" + name + "/b", "");
    RawResponse page = http().get(target + "/" + name + "?view=children&limit=1");
    RawResponse next =
        http()
            .get(
                target
                    + "/"
                    + name
                    + "?view=children&limit=1&page="
                    + page.json().path("next").asString());

    assertThat(posted.status()).as(posted.toString()).isEqualTo(201);
    assertThat(posted.json().path("path").asString()).isEqualTo(path(target) + "/" + name);
    assertThat(below.status()).isEqualTo(201);
    assertThat(page.status()).isEqualTo(200);
    assertThat(next.json().path("children").get(0).asString()).isEqualTo("b");
    assertThat(http().delete(target + "?recursive=true").status()).isEqualTo(204);
  }

  // Views

  @Test
  void malformedRequestIsRejectedWithReason() {
    RawResponse longHead = http().with("Cookie", "x".repeat(40_000)).get("/znodes");
    RawResponse brokenBody =
        http()
            .with("Transfer-Encoding", "chunked")
            .send("PUT", uniqueTarget(), "zz\r\n".getBytes(StandardCharsets.US_ASCII));

    assertThat(http().get("/znodes/" + "x".repeat(40_000)).status()).isEqualTo(431);
    assertThat(http().get("/znodes/p\u00e4th").text()).contains("percent-encoded");
    assertThat(longHead.status()).isEqualTo(431);
    assertThat(longHead.text()).contains("32 KB");
    assertThat(brokenBody.status()).isEqualTo(400);
    assertThat(brokenBody.text()).contains("the body");
  }

  // Limits

  @Test
  void oversizedBodyReturns413() {
    byte[] atLimit = new byte[1024 * 1024];
    byte[] overLimit = new byte[1024 * 1024 + 1];

    RawResponse fits = http().send("PUT", uniqueTarget(), atLimit);
    RawResponse rejected = http().send("PUT", uniqueTarget(), overLimit);
    RawResponse chunked =
        http()
            .with("Transfer-Encoding", "chunked")
            .send("PUT", uniqueTarget(), chunkEncode(overLimit));

    assertThat(fits.status()).isEqualTo(201);
    assertThat(rejected.status()).isEqualTo(413);
    assertThat(rejected.json().path("limit").asInt()).isEqualTo(1024 * 1024);
    assertThat(rejected.code()).isEqualTo("TOOLARGE");
    assertThat(chunked.status()).isEqualTo(413);
  }

  private static byte[] chunkEncode(byte[] body) {
    byte[] head = (Integer.toHexString(body.length) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    byte[] tail = "\r\n0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    byte[] all = new byte[head.length + body.length + tail.length];
    System.arraycopy(head, 0, all, 0, head.length);
    System.arraycopy(body, 0, all, head.length, body.length);
    System.arraycopy(tail, 0, all, head.length + body.length, tail.length);
    return all;
  }

  // Cluster and routing errors

  @Test
  void rejectedProposalReturns503() {
    server.replicator().setProposalOutcome(ProposalOutcome.REJECTED);

    RawResponse response =
        server.member.timeOutAfterProposal(() -> http().put(uniqueTarget(), "x"));

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.outcome()).isEqualTo("not-applied");
    assertThat(response.has("Retry-After")).isTrue();
  }

  @Test
  void writeWithUnknownOutcomeReturns504() {
    String target = uniqueTarget();
    server.replicator().setProposalOutcome(ProposalOutcome.LOST_UNKNOWN);

    RawResponse response = server.member.timeOutAfterProposal(() -> http().put(target, "x"));

    assertThat(response.status()).isEqualTo(504);
    assertThat(response.outcome()).isEqualTo("unknown");
  }

  @Test
  void fullDiskRejectsWritesButAllowsDeletes() {
    String target = uniqueTarget();
    http().put(target, "x");
    server.replicator().setDiskSpaceAvailable(false);

    RawResponse put = http().put(target, "y");
    RawResponse deleted = http().delete(target);

    assertThat(put.status()).isEqualTo(507);
    assertThat(put.outcome()).isEqualTo("not-applied");
    assertThat(deleted.status()).isEqualTo(204);
    awaitFreeDiskSpace();
  }

  /**
   * Waits until writes succeed again, since the disk status that members report stays cached
   * briefly.
   */
  private static void awaitFreeDiskSpace() {
    server.replicator().setDiskSpaceAvailable(true);
    String target = uniqueTarget();
    await().pollInterval(Waits.SLOW_POLL).until(() -> http().put(target, "x").status() != 507);
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /nowhere, 404",
    "GET, /znodesx/a, 404",
    "PATCH, /znodes/a, 405",
    "DELETE, /cluster, 405",
    "DELETE, /, 405",
    "GET, /txn, 405",
    "GET, /%, 400",
    "GET, /znodes/../../../etc, 400",
    "BREW, /znodes/a, 405"
  })
  void routingErrorsAreProblemDocuments(String method, String target, int status) {
    RawResponse response = http().send(method, target, null);

    assertThat(response.status()).as(response.toString()).isEqualTo(status);
    assertThat(response.header("Content-Type")).startsWith("application/problem+json");
    assertThat(response.json().path("status").asInt()).isEqualTo(status);
    assertThat(response.code()).isNotEmpty();
    assertThat(response.outcome()).isEqualTo("not-applied");
    assertThat(response.has("Quorate-Zxid") || status == 400).isTrue();
    if (status == 405) {
      assertThat(response.header("Allow")).isNotEmpty();
      assertThat(response.json().path("detail").asString()).startsWith(method + " ");
    }
  }

  /** 100 reads of 1 MB could produce up to 600 MB of JSON. */
  @Test
  void largeTransactionResponseIsStreamed() {
    String target = uniqueTarget();
    String data = "x".repeat(100_000);
    http().put(target, data);
    String read = "{\"get\":\"" + path(target) + "\"}";

    RawResponse response =
        http()
            .with("Content-Type", "application/json")
            .post("/txn", "{\"then\":[" + read + "," + read + "]}");

    assertThat(response.has("Content-Length")).isFalse();
    assertThat(response.json().path("succeeded").asBoolean()).isTrue();
    assertThat(response.json().path("results").size()).isEqualTo(2);
    assertThat(response.json().path("results").path(1).path("data").asString()).isEqualTo(data);
  }
}
