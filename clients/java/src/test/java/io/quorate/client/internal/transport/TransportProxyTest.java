package io.quorate.client.internal.transport;

import static io.quorate.client.ScriptedServer.RESPONSIVE;
import static io.quorate.client.ScriptedServer.respondingOnce;
import static io.quorate.client.internal.transport.TransportTest.NEVER_MS;
import static io.quorate.client.internal.transport.TransportTest.get;
import static io.quorate.client.internal.transport.TransportTest.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ScriptedServer;
import io.quorate.client.TestCertificate;
import io.quorate.client.Waits;
import io.quorate.client.internal.retry.Request;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The JVM's proxy settings. */
@Timeout(Waits.LIMIT_SECONDS)
class TransportProxyTest {
  private static final String PROXY_CHALLENGE =
      "HTTP/1.1 407 \r\nProxy-Authenticate: Basic realm=\"out\"\r\nContent-Length: 0\r\n\r\n";
  private static final String UNAVAILABLE =
      "HTTP/1.1 503 \r\nConnection: close\r\nContent-Length: 0\r\n\r\n";

  private final ProxySelector originalSelector = ProxySelector.getDefault();
  private final TestTransport transport = TestTransport.overHttp();

  @AfterEach
  void restoreSettings() {
    transport.close();
    ProxySelector.setDefault(originalSelector);
  }

  private static void select(Proxy.Type type, ScriptedServer proxy) {
    select(uri -> List.of(new Proxy(type, proxy.socketAddress()), Proxy.NO_PROXY));
  }

  private static void select(Function<URI, List<Proxy>> proxies) {
    ProxySelector.setDefault(
        new ProxySelector() {
          @Override
          public List<Proxy> select(URI uri) {
            return proxies.apply(uri);
          }

          @Override
          public void connectFailed(URI uri, SocketAddress address, IOException failure) {}
        });
  }

  @Test
  void laterDefaultSelectorAffectsNeitherCallsNorWatches() throws Exception {
    try (var member = new ScriptedServer(RESPONSIVE);
        var proxy = new ScriptedServer(RESPONSIVE)) {
      transport.exchange(member.address(), get(), NEVER_MS);

      select(Proxy.Type.HTTP, proxy);
      transport.exchange(member.address(), get(), NEVER_MS);
      Waits.result(
          transport
              .transport()
              .openStream(member.address(), get().toWire(), BodyHandlers.discarding()));

      assertEquals(List.of(), proxy.heads);
    }
  }

  @Test
  void failingSelectorIsNotSent() throws Exception {
    select(
        uri -> {
          throw new IllegalStateException("no proxy configuration");
        });

    try (var member = new ScriptedServer(RESPONSIVE)) {
      assertThrows(
          NotSentException.class, () -> transport.exchange(member.address(), put(1), NEVER_MS));
    }
  }

  @Test
  void systemPropertiesSelectAProxyForTheNextRequest() throws Exception {
    try (var member = new ScriptedServer(RESPONSIVE);
        var proxy = new ScriptedServer(RESPONSIVE)) {
      transport.exchange(member.address(), get(), NEVER_MS);
      var original = (Properties) System.getProperties().clone();
      System.setProperty("http.proxyHost", "127.0.0.1");
      System.setProperty("http.proxyPort", String.valueOf(proxy.port()));
      System.setProperty("http.nonProxyHosts", "");
      try {
        Request request = get().headers(Map.of("Proxy-Authorization", "Basic a"));
        transport.exchange(member.address(), request, NEVER_MS);
      } finally {
        System.setProperties(original);
      }

      assertEquals(1, member.heads.size());
      assertTrue(proxy.heads.getFirst().startsWith("GET " + member.address().base() + "/a HTTP"));
      assertTrue(proxy.heads.getFirst().contains("Proxy-Authorization: Basic a"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost", "a_member"})
  void exceptionForANameAppliesToItsIpAddresses(String name) throws Exception {
    try (var member = new ScriptedServer(respondingOnce(UNAVAILABLE));
        var proxy = new ScriptedServer(RESPONSIVE);
        var resolving = new TestTransport(TwoIpAddresses.transport())) {
      var viaProxy = new Proxy(Proxy.Type.HTTP, proxy.socketAddress());
      select(uri -> List.of(uri.getAuthority().startsWith(name) ? Proxy.NO_PROXY : viaProxy));

      resolving.exchange(member.address("http://" + name), get(), NEVER_MS);
      resolving.exchange(member.address("http://" + name), get(), NEVER_MS);

      assertEquals(List.of(), proxy.heads);
      assertTrue(member.heads.getLast().contains("Host: 127.0.0.1"));
    }
  }

  @Test
  void tunnelSeparatesTheCredentialsOfProxyAndMember(@TempDir Path directory) throws Exception {
    var certificate = TestCertificate.create(directory);
    try (var member = new ScriptedServer(certificate.listen(), RESPONSIVE);
        var proxy =
            new ScriptedServer(
                peer -> {
                  respondingOnce("HTTP/1.0 200 Connection established\r\n\r\n").run(peer);
                  peer.relayTo(member);
                });
        var secure = TransportTlsTest.transport(certificate.withoutKey())) {
      select(Proxy.Type.HTTP, proxy);
      Request request =
          get().headers(Map.of("Proxy-Authorization", "Bearer p", "Authorization", "Bearer m"));

      secure.exchange(member.address("https://localhost"), request, NEVER_MS);
      secure.exchange(member.address("https://localhost"), request, NEVER_MS);

      assertEquals(1, proxy.heads.size());
      assertTrue(proxy.heads.getFirst().startsWith("CONNECT localhost:" + member.port()));
      assertTrue(proxy.heads.getFirst().contains("Proxy-Authorization: Bearer p"));
      assertFalse(proxy.heads.getFirst().contains("Bearer m"));
      assertTrue(member.heads.getLast().startsWith("GET /a HTTP/1.1"));
      assertTrue(member.heads.getLast().contains("Bearer m"));
      assertFalse(member.heads.getLast().contains("Bearer p"));
    }
  }

  @Test
  void rejectedTunnelIsNotSentUnlessCredentialsAreMissing() throws Exception {
    try (var member = new ScriptedServer(RESPONSIVE);
        var denying = new ScriptedServer(respondingOnce("HTTP/1.1 403 \r\n\r\n"));
        var challenging = new ScriptedServer(respondingOnce(PROXY_CHALLENGE));
        var second = TestTransport.overHttp()) {
      Address address = member.address("https://127.0.0.1");
      Request request = put(1).headers(Map.of("Proxy-Authorization", "Basic a"));

      select(Proxy.Type.HTTP, denying);
      assertThrows(NotSentException.class, () -> transport.exchange(address, request, NEVER_MS));
      select(Proxy.Type.HTTP, challenging);
      assertEquals(407, second.exchange(address, request, NEVER_MS).status());

      assertFalse(challenging.heads.getFirst().contains("Basic"));
      assertEquals(List.of(), member.peers);
    }
  }
}
