package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.Seeds;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.server.recipes.RecipeService;
import io.quorate.testing.Waits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes lock, group, queue, counter and barrier requests on shared paths. Every request must get a
 * response, none may wait forever, and another session's lock must stay held.
 */
@Tag("campaign")
class RecipeFuzzTest {
  private static final int REQUESTS = 400;
  private static final int SOCKETS = 40;
  private static final int FRAMES = 30;

  private static final List<String> REQUEST_LINES =
      List.of(
          "POST /locks/fuzz/%s",
          "GET /locks/fuzz/%s",
          "DELETE /locks/fuzz/%s",
          "DELETE /locks/held",
          "POST /groups/fuzz/%s",
          "GET /groups/fuzz/%s?view=leader",
          "DELETE /groups/fuzz/%s",
          "POST /queues/fuzz/%s?priority=%s&delay=%s",
          "POST /queues/fuzz/%s?delay=1s",
          "POST /queues/fuzz/%s?take=2&lease=1s",
          "POST /queues/fuzz/%s?take=%s&lease=%s",
          "PUT /queues/fuzz/%s?item=%s&fence=%s&lease=0s",
          "PUT /queues/fuzz/%s",
          "GET /queues/fuzz/%s",
          "DELETE /queues/fuzz/%s?item=5-%s&fence=%s",
          "POST /counters/fuzz/%s",
          "PUT /counters/fuzz/%s",
          "GET /counters/fuzz/%s",
          "POST /barriers/fuzz/%s",
          "DELETE /barriers/fuzz/%s",
          "POST /txn",
          "PUT /znodes/fuzz/%s",
          "DELETE /znodes/fuzz/%s?recursive=true");

  private static final List<String> HEADERS =
      List.of(
          "Prefer: wait=0",
          "Prefer: wait=1",
          "Prefer: wait=-%s",
          "Idempotency-Key: %s",
          "Quorate-Holding: /fuzz/n1@%s",
          "If-None-Match: \"%s\"");

  private static final List<String> BODIES =
      List.of(
          "",
          "{}",
          "{\"owner\":\"%s\"}",
          "{\"mode\":\"shared\",\"ttl\":\"2s\"}",
          "{\"mode\":\"%s\",\"permits\":2}",
          "{\"permits\":%s}",
          "{\"id\":\"%s\",\"data\":\"%s\",\"leads\":false}",
          "{\"maxItems\":2,\"maxAttempts\":1,\"dead\":\"/fuzz/%s\"}",
          "{\"dead\":\"%s\"}",
          "{\"add\":1}",
          "{\"add\":9223372036854775807}",
          "{\"value\":%s}",
          "{\"parties\":2}",
          "{\"parties\":%s}",
          "{\"then\":[{\"add\":\"/fuzz/%s\",\"amount\":%s}]}",
          "{\"if\":[{\"holding\":\"/held\",\"fence\":\"%s\"}],\"then\":[{\"delete\":\"/held\"}]}",
          "{\"then\":[{\"done\":\"/fuzz/%s\",\"item\":\"5-%s\",\"fence\":\"%s\"}]}");

  private static final List<String> MESSAGES =
      List.of(
          "{\"op\":\"lock\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"owner\":\"%s\"}",
          "{\"op\":\"lock\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"mode\":\"write\"}",
          "{\"op\":\"lock\",\"id\":\"1\",\"path\":\"/held\"}",
          "{\"op\":\"group\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"member\":\"%s\"}",
          "{\"op\":\"release\",\"id\":\"%s\"}",
          "{\"op\":\"put\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"data\":\"%s\"}",
          "{\"op\":\"take\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"lease\":\"%s\"}",
          "{\"op\":\"take\",\"id\":\"%s\",\"path\":\"/fuzz/%s\"}",
          "{\"op\":\"done\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"item\":\"%s\",\"fence\":\"%s\"}",
          "{\"op\":\"add\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"add\":%s}",
          "{\"op\":\"barrier\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"parties\":2}",
          "{\"op\":\"barrier\",\"id\":\"%s\",\"path\":\"/fuzz/%s\",\"parties\":%s}");

  @Test
  void malformedRequestsGetResponsesAndLeaveHeldLockIntact() {
    try (WebServer server = WebServer.start()) {
      server.member.pauseClock(); // the holder sends no heartbeats
      String holderToken = openSession(server, "40s");
      RawResponse held =
          server.http().with("Quorate-Session", holderToken).post("/locks/held", "{}");
      List<String> otherTokens =
          List.of(openSession(server, "4s"), openSession(server, "4s"), "%s");

      Seeds.each(
          1,
          seed -> {
            var random = new Random(seed);
            for (int i = 0; i < REQUESTS; i++) {
              sendRandomRequest(server, random, otherTokens);
            }
            for (int i = 0; i < SOCKETS; i++) {
              fuzzWebSocket(server, random, otherTokens);
            }
          });

      server.member.resumeClock();
      await()
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(
              () -> {
                assertThat(server.bean(RecipeService.class).waitingCount()).isZero();
                assertThat(server.member.watches().count()).isZero();
                assertThat(server.member.server.clientMemory().usedBytes()).isZero();
              });
      assertThat(server.http().get("/locks/held").text()).contains(lockNodeName(held));
      assertThat(server.http().post("/counters/good", "{\"add\":1}").text())
          .startsWith("{\"value\":1,");
    }
  }

  private static String openSession(WebServer server, String timeout) {
    return server
        .http()
        .post("/sessions", "{\"timeout\":\"" + timeout + "\"}")
        .json()
        .path("token")
        .asString();
  }

  private static String lockNodeName(RawResponse held) {
    assertThat(held.status()).as(held.toString()).isEqualTo(201);
    return held.json().path("place").asString();
  }

  private static void sendRandomRequest(WebServer server, Random random, List<String> tokens) {
    byte[] body =
        HttpFuzzTest.fillTemplate(random, HttpFuzzTest.pick(random, BODIES))
            .getBytes(StandardCharsets.UTF_8);
    if (random.nextInt(10) == 0) {
      body = HttpFuzzTest.mutate(random, body);
    }
    var lines = new ArrayList<String>();
    lines.add(HttpFuzzTest.pick(random, REQUEST_LINES) + " HTTP/1.1\r\nHost: localhost");
    lines.add("Connection: close\r\nContent-Type: application/json");
    if (random.nextInt(4) > 0) {
      lines.add("Quorate-Session: " + HttpFuzzTest.pick(random, tokens));
    }
    if (random.nextInt(3) == 0) {
      lines.add(HttpFuzzTest.pick(random, HEADERS));
    }
    var request = new ByteArrayOutputStream();
    for (String line : lines) {
      request.writeBytes(
          (HttpFuzzTest.fillTemplate(random, line) + "\r\n").getBytes(StandardCharsets.UTF_8));
    }
    request.writeBytes(
        ("Content-Length: " + body.length + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
    request.writeBytes(body);
    try (var socket = new Socket("localhost", server.port)) {
      socket.setSoTimeout(Waits.TIMEOUT_MS);
      socket.getOutputStream().write(request.toByteArray());
      HttpFuzzTest.assertWellFormedResponse(request.toByteArray(), socket.getInputStream());
    } catch (SocketException e) {
      // Closed while the request was still being sent: allowed.
    } catch (IOException e) {
      throw new AssertionError(request.toString(StandardCharsets.UTF_8), e);
    }
  }

  private static void fuzzWebSocket(WebServer server, Random random, List<String> tokens) {
    try (var socket = new Socket("localhost", server.port)) {
      socket.setSoTimeout(Waits.TIMEOUT_MS);
      String handshake =
          HttpFuzzTest.HANDSHAKE
              + ("Quorate-Session: " + tokens.get(random.nextInt(2)) + "\r\n\r\n");
      socket.getOutputStream().write(handshake.getBytes(StandardCharsets.US_ASCII));
      var frames = new ByteArrayOutputStream();
      for (int frame = random.nextInt(FRAMES); frame > 0; frame--) {
        frames.writeBytes(HttpFuzzTest.randomFrame(random, MESSAGES));
      }
      socket.getOutputStream().write(frames.toByteArray());
      if (random.nextBoolean()) {
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      }
    } catch (SocketException e) {
      // The server may close the connection on invalid input.
    } catch (IOException e) {
      throw new AssertionError("the socket stayed open after the client disconnected", e);
    }
  }
}
