package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.calls.CallClient;
import io.quorate.server.overload.RateLimiter;
import io.quorate.testing.FleetCertificate;
import java.net.URI;
import java.net.http.HttpClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SecureCallsTest {
  @RegisterExtension static final FleetCertificate CERTIFICATE = new FleetCertificate();

  @Test
  void callHasTheCertificateAndContextPathOfItsUpgrade() {
    try (var server =
            WebServer.start(
                CERTIFICATE.credentials(), RateLimiter.NONE, "--server.servlet.context-path=/q");
        var client =
            new CallClient(
                HttpClient.newBuilder().sslContext(CERTIFICATE.credentials().newContext()).build(),
                URI.create("wss://localhost:" + server.port + "/q/calls"))) {
      assertThat(client.call("GET /identity").text()).contains("CN=fleet");
      assertThat(client.call("PUT /znodes/a", "x".repeat(60_000)).header("location"))
          .isEqualTo("/q/znodes/a");
      assertThat(client.call("GET /znodes/a").body()).hasSize(60_000);
    }
  }
}
