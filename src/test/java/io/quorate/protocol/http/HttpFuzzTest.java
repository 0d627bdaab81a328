package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.Seeds;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.testing.Waits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes HTTP requests and WebSocket frames: invalid parameters, mutated bytes, wrong lengths and
 * disconnects mid-request. Each must get a well-formed response or a closed connection, a
 * well-behaved client must still be served, and nothing outside {@code /fuzz} may change.
 */
class HttpFuzzTest {
  private static final int REQUESTS = 300;
  private static final int SOCKETS = 60;
  private static final int FRAMES = 30;

  private static final List<String> METHODS =
      List.of("GET", "GET", "HEAD", "PUT", "PUT", "POST", "DELETE", "PATCH", "OPTIONS", "TRACE");

  private static final List<String> TARGETS =
      List.of(
          "/znodes/fuzz/%s",
          "/znodes/fuzz/%s",
          "/znodes/fuzz/%s/%s",
          "/znodes/fuzz/%%2e%%2e/%s",
          "/znodes//fuzz/%s",
          "//znodes/fuzz/%s",
          "/znodes/../%s",
          "/./znodes/%s",
          "/znodes",
          "/znodes?path=/fuzz/%s",
          "/sessions",
          "/sessions/%s",
          "/txn",
          "/diff?from=%s",
          "/cluster",
          "/watch?since=%s",
          "/%s",
          "*",
          "http://localhost/znodes/fuzz/%s");

  private static final List<String> PARAMETERS =
      List.of(
          "view=acl",
          "view=node",
          "view=stat",
          "view=children",
          "view=tree",
          "view=data",
          "include=data",
          "include=stat,data",
          "limit=1",
          "limit=-1",
          "limit=99999999999",
          "after=a",
          "page=x",
          "page=%s",
          "depth=1",
          "depth=-5",
          "at=0x1",
          "at=0xffffffffffffffff",
          "at=%s",
          "consistency=local",
          "consistency=session",
          "version=0",
          "version=-1",
          "version=%s",
          "parents=true",
          "mode=ephemeral",
          "mode=container",
          "ttl=1s",
          "ttl=-1s",
          "ttl=PT1H",
          "sequential=true",
          "name=a",
          "name=%s",
          "recursive=true",
          "to=0x2",
          "path=/",
          "=",
          "&",
          "%%");

  private static final List<String> HEADERS =
      List.of(
          "If-Match: *",
          "If-Match: \"0x1\"",
          "If-Match: \"%s",
          "If-None-Match: *",
          "If-None-Match: W/\"%s\"",
          "Idempotency-Key: %s",
          "Idempotency-Key: ",
          "Quorate-Session: 1.%s",
          "Quorate-Session: %s",
          "Quorate-Min-Zxid: 0x7fffffffffffffff",
          "Quorate-Min-Zxid: %s",
          "Authorization: Basic %s",
          "Authorization: Basic YTpi",
          "Authorization: Bearer %s",
          "Content-Type: application/json",
          "Content-Type: %s",
          "Content-Type: multipart/form-data; boundary=%s",
          "Transfer-Encoding: chunked",
          "Transfer-Encoding: gzip, chunked",
          "Content-Length: 5",
          "Content-Length: -1",
          "Content-Length: 99999999999999999999",
          "Expect: 100-continue",
          "Upgrade: websocket",
          "Connection: Upgrade",
          "Accept: %s",
          "Accept: text/event-stream",
          "Origin: null",
          "Sec-Fetch-Site: none",
          "Host: %s",
          "Range: bytes=0-1",
          "Cookie: %s",
          "%s",
          ": ",
          "A:\t%s");

  private static final List<String> BODIES =
      List.of(
          "",
          "hello",
          "[]",
          "{}",
          "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"all\"]}]",
          "{\"acl\":[{\"scheme\":\"%s\",\"id\":\"%s\",\"perms\":[\"read\"]}]}",
          "{\"timeout\":\"30s\"}",
          "{\"timeout\":-1}",
          "{\"then\":[{\"create\":\"/fuzz/%s\",\"data\":\"1\"},{\"get\":\"/fuzz\"}]}",
          "{\"if\":[{\"path\":\"/fuzz\",\"version\":0}],\"then\":[{\"delete\":\"/fuzz/%s\"}]}",
          "{\"then\":[{\"set\":\"/fuzz/%s\",\"dataBase64\":\"%s\"}],\"else\":[{\"check\":\"/\"}]}",
          "{\"id\":1,\"address\":\"%s\",\"role\":\"observer\"}",
          "{\"op\":\"subscribe\",\"id\":\"%s\",\"path\":\"/fuzz\",\"depth\":\"*\"}",
          "{\"op\":\"subscribe\",\"id\":\"1\",\"path\":\"/\",\"initial\":\"snapshot\",\"since\":\"%s\"}",
          "{\"op\":\"unsubscribe\",\"id\":\"1\"}",
          "{\"op\":\"attach\",\"token\":\"1.%s\"}",
          "{\"op\":\"authenticate\",\"authorization\":\"Basic %s\"}",
          "{\"op\":\"ping\"}");

  /** A WebSocket upgrade request. The caller appends any further headers and the empty line. */
  static final String HANDSHAKE =
      "GET /watch HTTP/1.1\r\n"
          + "Host: localhost\r\n"
          + "Upgrade: websocket\r\n"
          + "Connection: Upgrade\r\n"
          + "Sec-WebSocket-Version: 13\r\n"
          + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

  private static WebServer server;

  @BeforeAll
  static void start() {
    server = WebServer.start();
    server.http().put("/znodes/fuzz", "");
    server.http().put("/znodes/safe", "untouched");
    String readable = "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"read\"]}]";
    server.http().put("/znodes/safe?view=acl&recursive=false", readable);
    server.http().put("/znodes?view=acl&recursive=false", readable);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void everyRequestGetsResponseOrClosedConnection() {
    Seeds.each(2, seed -> fuzzRequests(new Random(seed)));
    assertNoDamageOrLeaks();
  }

  @Test
  void malformedFramesDoNotAffectOtherClients() {
    Seeds.each(2, seed -> fuzzWebSockets(new Random(seed)));
    assertNoDamageOrLeaks();
  }

  /** Asserts that the protected znodes are unchanged and that no resources have leaked. */
  private static void assertNoDamageOrLeaks() {
    assertThat(server.http().get("/znodes/safe").text()).isEqualTo("untouched");
    assertThat(server.http().get("/znodes?view=stat").json().path("version").asInt()).isZero();
    assertThat(server.http().get("/znodes?view=stat").json().path("aversion").asInt()).isOne();
    await()
        .untilAsserted(
            () -> {
              assertThat(server.member.watches().count()).isZero();
              assertThat(server.member.server.clientMemory().usedBytes()).isZero();
              assertThat(server.member.server.pinnedStates().count()).isLessThan(1_000);
            });
  }

  private static void fuzzRequests(Random random) {
    for (int i = 0; i < REQUESTS; i++) {
      byte[] request = randomRequest(random);
      if (new String(request, StandardCharsets.ISO_8859_1)
          .contains("Quorate-Min-Zxid")) { // may wait for a zxid that never comes
        server.member.timeOut(
            () -> {
              sendAndCheck(request);
              return request;
            });
      } else {
        sendAndCheck(request);
      }
      if (i % 50 == 0) {
        RawResponse good = server.http().put("/znodes/fuzz/good", "still here");
        assertThat(good.status()).as(good.toString()).isIn(200, 201);
      }
    }
  }

  private static void sendAndCheck(byte[] request) {
    try (var socket = new Socket("localhost", server.port)) {
      socket.setSoTimeout(Waits.TIMEOUT_MS);
      socket.getOutputStream().write(request);
      socket.shutdownOutput();
      assertWellFormedResponse(request, socket.getInputStream());
    } catch (SocketException e) {
      // Closed while the request was still being sent: allowed.
    } catch (IOException e) {
      throw new AssertionError(text(request), e);
    }
  }

  static void assertWellFormedResponse(byte[] request, InputStream in) throws IOException {
    String start = new String(in.readNBytes(5), StandardCharsets.US_ASCII);
    if (!start.equals("HTTP/")) {
      // Either a closed connection or HTTP/0.9, which has no status line. Tomcat uses HTTP/0.9 for
      // a request without a version, and for the errors that follow such a request.
      boolean isProblem = start.equals("{\"typ");
      boolean isVersion1 = text(request).matches("(?s)\\S+[ \t]+\\S+[ \t]+HTTP/1.*");
      assertThat(start.isEmpty() || isProblem || !isVersion1).as(text(request)).isTrue();
      return;
    }
    String status = RawResponse.readLine(in).split(" ")[1];
    int code = Integer.parseInt(status);
    boolean json = false;
    int length = -1;
    for (String line = RawResponse.readLine(in); !line.isEmpty(); line = RawResponse.readLine(in)) {
      json |= line.equalsIgnoreCase("Content-Type: application/problem+json");
      if (line.toLowerCase(java.util.Locale.ROOT).startsWith("content-length:")) {
        length = Integer.parseInt(line.substring(15).trim());
      }
    }
    assertThat(code).as(text(request)).isNotEqualTo(500);
    // Two errors have no body: the container's response to OPTIONS *, and Spring's response for the
    // console page when the client does not accept HTML.
    boolean bodiless =
        text(request).startsWith("HEAD") || text(request).startsWith("OPTIONS *") || code == 406;
    if (code >= 400 && !bodiless) {
      assertThat(json).as("%s: %s", code, text(request)).isTrue();
      var problem = Json.parse(in.readNBytes(length));
      assertThat(problem.path("status").asInt()).as(text(request)).isEqualTo(code);
      assertThat(problem.path("code").asString()).as(text(request)).isNotEmpty();
      assertThat(problem.path("detail").asString()).as(text(request)).isNotEmpty();
      assertThat(problem.path("outcome").asString()).isIn("not-applied", "unknown");
    }
  }

  static byte[] randomRequest(Random random) {
    String target = fillTemplate(random, pick(random, TARGETS));
    for (int i = random.nextInt(3); i > 0; i--) {
      target += (target.contains("?") ? "&" : "?") + fillTemplate(random, pick(random, PARAMETERS));
    }
    byte[] body = fillTemplate(random, pick(random, BODIES)).getBytes(StandardCharsets.UTF_8);
    var head = new StringBuilder(pick(random, METHODS) + " " + target + " HTTP/1.1\r\n");
    if (random.nextInt(20) > 0) {
      head.append("Host: localhost\r\n");
    }
    for (int i = random.nextInt(4); i > 0; i--) {
      head.append(fillTemplate(random, pick(random, HEADERS))).append("\r\n");
    }
    if (random.nextInt(5) > 0) {
      head.append("Content-Length: ")
          .append(random.nextInt(10) == 0 ? random.nextInt(100_000) : body.length)
          .append("\r\n");
    }
    head.append("\r\n");
    var request = new ByteArrayOutputStream();
    request.writeBytes(head.toString().getBytes(StandardCharsets.UTF_8));
    request.writeBytes(body);
    return random.nextInt(3) == 0 ? mutate(random, request.toByteArray()) : request.toByteArray();
  }

  private static void fuzzWebSockets(Random random) {
    for (int i = 0; i < SOCKETS; i++) {
      try (var socket = new Socket("localhost", server.port)) {
        socket.setSoTimeout(Waits.TIMEOUT_MS);
        socket.getOutputStream().write((HANDSHAKE + "\r\n").getBytes(StandardCharsets.US_ASCII));
        assertThat(RawResponse.readLine(socket.getInputStream())).startsWith("HTTP/1.1 101");
        var frames = new ByteArrayOutputStream();
        for (int frame = random.nextInt(FRAMES); frame > 0; frame--) {
          frames.writeBytes(randomFrame(random, BODIES));
        }
        socket.getOutputStream().write(frames.toByteArray());
        if (random.nextBoolean()) {
          socket.shutdownOutput();
          socket.getInputStream().readAllBytes();
        }
      } catch (SocketTimeoutException e) {
        throw new AssertionError("the socket stayed open after the client disconnected", e);
      } catch (IOException e) {
        // The server may close the connection on invalid input.
      }
      if (i % 10 == 0) {
        assertThat(server.http().put("/znodes/fuzz/good", "still here").status()).isIn(200, 201);
      }
    }
  }

  /** Source: RFC 6455 §5.2. */
  static byte[] randomFrame(Random random, List<String> messages) {
    byte[] payload = fillTemplate(random, pick(random, messages)).getBytes(StandardCharsets.UTF_8);
    if (random.nextInt(4) == 0) {
      payload = mutate(random, payload);
    }
    var frame = new ByteArrayOutputStream();
    int opcode = random.nextInt(8) == 0 ? random.nextInt(16) : 1;
    frame.write((random.nextInt(10) == 0 ? 0 : 0x80) | opcode);
    int length = random.nextInt(20) == 0 ? random.nextInt(126) : Math.min(125, payload.length);
    payload = Arrays.copyOf(payload, Math.min(125, payload.length));
    frame.write((random.nextInt(20) == 0 ? 0 : 0x80) | length);
    // An all-zero mask leaves the payload unchanged.
    frame.writeBytes(new byte[4]);
    frame.writeBytes(payload);
    return frame.toByteArray();
  }

  /** Fills the placeholders of {@code template} with random short strings. */
  static String fillTemplate(Random random, String template) {
    Object[] values = new Object[4];
    for (int i = 0; i < values.length; i++) {
      values[i] =
          switch (random.nextInt(8)) {
            case 0 -> "";
            case 1 -> "x".repeat(random.nextInt(300));
            case 2 -> "%" + Integer.toHexString(128 + random.nextInt(128));
            case 3 -> "0x" + Long.toHexString(random.nextLong());
            case 4 -> String.valueOf(random.nextInt());
            case 5 -> String.valueOf((char) (1 + random.nextInt(0x2000)));
            default -> "n" + random.nextInt(5);
          };
    }
    return String.format(java.util.Locale.ROOT, template, values);
  }

  static byte[] mutate(Random random, byte[] bytes) {
    byte[] mutated = bytes.clone();
    for (int i = random.nextInt(4); i > 0 && mutated.length > 0; i--) {
      mutated[random.nextInt(mutated.length)] = (byte) random.nextInt();
    }
    return random.nextInt(4) == 0
        ? Arrays.copyOf(mutated, random.nextInt(mutated.length + 1))
        : mutated;
  }

  static String pick(Random random, List<String> list) {
    return list.get(random.nextInt(list.size()));
  }

  private static String text(byte[] request) {
    return new String(request, StandardCharsets.ISO_8859_1);
  }
}
