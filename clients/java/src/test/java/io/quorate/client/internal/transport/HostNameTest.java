package io.quorate.client.internal.transport;

import static io.quorate.client.ScriptedServer.RESPONSIVE;
import static io.quorate.client.internal.transport.TransportTest.NEVER_MS;
import static io.quorate.client.internal.transport.TransportTest.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ScriptedServer;
import io.quorate.client.TestCertificate;
import io.quorate.client.Waits;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests in which an IP address replaces the host name. */
@Timeout(Waits.LIMIT_SECONDS)
class HostNameTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final NameService TWO_ADDRESSES = host -> new InetAddress[] {LOOPBACK, LOOPBACK};

  private static TestTransport transport(
      Optional<Supplier<SSLContext>> tls, NameService nameService) {
    return new TestTransport(new ClusterTransport(false, Map.of(), tls, nameService));
  }

  private static WireResponse getFromSecondAddress(
      TestCertificate certificate, ScriptedServer server) throws Exception {
    var dialer =
        new Dialer(
            server.address("https://localhost"),
            () -> Optional.of(certificate.withKey()),
            TWO_ADDRESSES);
    dialer.skip(dialer.route());
    var endpoint = new Endpoint(dialer, false, Map.of());
    try {
      var exchange = new Exchange(get().toWire(), NEVER_MS);
      endpoint.send(exchange);
      return exchange.await();
    } finally {
      endpoint.release();
    }
  }

  @Test
  void certificateOfTheNameIsAcceptedAtTheSecondAddress(@TempDir Path directory) throws Exception {
    var certificate = TestCertificate.create(directory);
    try (var server = new ScriptedServer(certificate.listen(), RESPONSIVE)) {
      assertEquals(200, getFromSecondAddress(certificate, server).status());
      assertTrue(server.heads.getFirst().contains("Host: 127.0.0.1"));
    }
  }

  @Test
  void certificateOfOnlyTheIpAddressIsRejected(@TempDir Path directory) throws Exception {
    var certificate = TestCertificate.create(directory, "dns:other.example,ip:127.0.0.1");
    try (var server = new ScriptedServer(certificate.listen(), RESPONSIVE)) {
      var error =
          assertThrows(NotSentException.class, () -> getFromSecondAddress(certificate, server));

      assertTrue(error.isTlsRejection(), error::toString);
      assertEquals(List.of(), server.heads);
    }
  }
}
