package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the protection against DNS rebinding: a request with an unknown {@code Host} is rejected.
 */
class HostGuardTest {
  private static WebServer server;

  @BeforeAll
  static void start() {
    server =
        WebServer.start(
            WebServer.SETTINGS,
            "--quorate.allowed-hosts=quorate.example, shop_quorate, *.svc.cluster.local",
            "--quorate.members=1@member-1:9641,2@member-2.example:9642,3@[fd00::3]:9643",
            "--quorate.members-secret=a text that all three share");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "attacker.example",
        "attacker.example:8080",
        "127.0.0.1.attacker.example",
        "localhost.attacker.example",
        "svc.cluster.local",
        "quorate.example.attacker.example",
        "other_quorate:8080",
        "shopxquorate",
        "1.example"
      })
  void unknownHostIsRejectedOnEveryResource(String host) throws IOException {
    for (String target :
        new String[] {"/znodes", "/cluster", "/watch", "/actuator/health", "/", "/v3/api-docs"}) {
      RawResponse response = get(host, target);

      assertThat(response.status()).as("%s of %s: %s", target, host, response).isEqualTo(421);
      assertThat(response.code()).isEqualTo("WRONGHOST");
      assertThat(response.json().path("detail").asString()).contains("quorate.allowed-hosts");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "LocalHost:8080",
        "console.localhost",
        "127.0.0.1:1",
        "192.168.7.1",
        "[::1]:8080",
        "member-1",
        "member-2.example.",
        "quorate.example:443",
        "shop_quorate",
        "shop_quorate:8080",
        "_a_.svc.cluster.local",
        "a.b.svc.cluster.local"
      })
  void knownHostsAndIpAddressesAreAccepted(String host) throws IOException {
    assertThat(get(host, "/znodes").status()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/cluster", "/v3/api-docs", "/actuator/health/liveness"})
  void hostWithUnderscoreIsServedByEveryKindOfHandler(String target) throws IOException {
    assertThat(get("shop_quorate:8080", target).status())
        .isEqualTo(get("quorate.example:8080", target).status())
        .isLessThan(400);
  }

  @ParameterizedTest
  @ValueSource(strings = {"shop_quorate:80_80", "shop_quorate/a", "a@shop_quorate", "[::_]", "a!b"})
  void malformedHostIsNamedInTheError(String host) throws IOException {
    RawResponse response = get(host, "/znodes");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.json().path("detail").asString()).contains("Host must be");
  }

  @Test
  @Requires(Prerequisite.HOST_NAME)
  void localHostNameIsAccepted() throws IOException {
    assertThat(get(InetAddress.getLocalHost().getHostName(), "/znodes").status()).isEqualTo(200);
  }

  private static RawResponse get(String host, String target) throws IOException {
    try (var socket = new Socket("localhost", server.port)) {
      socket.setSoTimeout(20_000);
      String request =
          "GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return RawResponse.read(socket.getInputStream(), false);
    }
  }
}
