package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends concurrent requests immediately after startup, when they all trigger class loading. */
@Tag("campaign")
class FirstRequestsIT {
  private static final int RESPONSE_TIMEOUT_MS = 90_000;
  private static final List<String> TARGETS =
      List.of(
          "/actuator/prometheus",
          "/actuator/health",
          "/",
          "/znodes/?view=children",
          "/znodes/none",
          "/cluster",
          "/swagger-ui/index.html",
          "/v3/api-docs",
          "/sessions",
          "/policies",
          "/query",
          "/favicon.ico");

  @Test
  void concurrentFirstRequestsAllGetResponses(@TempDir Path dir) throws Exception {
    int port = MemberProcess.freePort();
    try (MemberProcess member = MemberProcess.start(dir.resolve("data"), port, List.of())) {
      awaitOpen(port, member);
      var responses = new AtomicInteger();
      var clients = new ArrayList<Thread>();
      for (int i = 0; i < 3 * TARGETS.size(); i++) {
        String target = TARGETS.get(i % TARGETS.size());
        boolean asWebSocket = i % 5 == 4;
        clients.add(
            Thread.ofPlatform()
                .start(
                    () -> {
                      if (getsResponse(port, target, asWebSocket)) {
                        responses.incrementAndGet();
                      }
                    }));
      }
      for (Thread client : clients) {
        client.join();
      }

      assertThat(responses).hasValue(clients.size());
    }
  }

  private static void awaitOpen(int port, MemberProcess member) {
    await()
        .atMost(Duration.ofMinutes(4))
        .failFast(() -> assertThat(member.isAlive()).as(member::output).isTrue())
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
  }

  private static boolean getsResponse(int port, String target, boolean asWebSocket) {
    String upgrade =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
    String request =
        "GET "
            + target
            + " HTTP/1.1\r\nHost: localhost\r\n"
            + (asWebSocket ? upgrade : "")
            + "\r\n";
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return socket.getInputStream().read() == 'H';
    } catch (IOException e) {
      return false;
    }
  }
}
