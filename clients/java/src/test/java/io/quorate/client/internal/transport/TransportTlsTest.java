package io.quorate.client.internal.transport;

import static io.quorate.client.ScriptedServer.FROZEN;
import static io.quorate.client.ScriptedServer.RESPONSIVE;
import static io.quorate.client.ScriptedServer.respondingOnce;
import static io.quorate.client.internal.transport.TransportTest.BLOCKING_BODY_BYTES;
import static io.quorate.client.internal.transport.TransportTest.NEVER_MS;
import static io.quorate.client.internal.transport.TransportTest.failure;
import static io.quorate.client.internal.transport.TransportTest.get;
import static io.quorate.client.internal.transport.TransportTest.put;
import static io.quorate.client.internal.transport.TransportTest.text;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientTlsFiles;
import io.quorate.client.ScriptedServer;
import io.quorate.client.TestCertificate;
import io.quorate.client.Waits;
import io.quorate.client.internal.retry.Request;
import java.io.IOException;
import java.io.OutputStream;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Handshakes, certificates and records of TLS connections. */
@Timeout(Waits.LIMIT_SECONDS)
class TransportTlsTest {
  private static TestCertificate certificate;

  @BeforeAll
  static void createCertificate(@TempDir Path directory) throws Exception {
    certificate = TestCertificate.create(directory);
  }

  static TestTransport transport(SSLContext context) {
    return TestTransport.overTls(() -> context);
  }

  private static WireResponse send(TestTransport transport, ScriptedServer server, Request request)
      throws IOException, InterruptedException {
    return transport.exchange(server.address("https://localhost"), request, NEVER_MS);
  }

  private static SSLServerSocket requiringCertificate(String protocol) throws IOException {
    SSLServerSocket listener = certificate.listen();
    listener.setEnabledProtocols(new String[] {protocol});
    listener.setNeedClientAuth(true);
    return listener;
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void mutualTlsCarriesLargeBodiesOnOneConnectionWithSni(String protocol) throws Exception {
    var body = new byte[300_000];
    IntStream.range(0, body.length).forEach(i -> body[i] = (byte) (i % 251));

    try (var server = new ScriptedServer(requiringCertificate(protocol), TransportTest::echo);
        var transport = transport(certificate.withKey())) {
      assertArrayEquals(body, send(transport, server, put(0).body(body)).body());
      assertEquals(1, send(transport, server, put(1)).body().length);

      assertEquals(1, server.peers.size());
      var session = (ExtendedSSLSession) ((SSLSocket) server.peers.getFirst().socket).getSession();
      assertEquals(List.of(new SNIHostName("localhost")), session.getRequestedServerNames());
    }
  }

  @ParameterizedTest
  @CsvSource({"TLSv1.2, 1", "TLSv1.3, 1", "TLSv1.3, " + BLOCKING_BODY_BYTES})
  void rejectedClientCertificateIsNotSent(String protocol, int bodySize) throws Exception {
    ScriptedServer.Script rejecting =
        peer -> {
          var tls =
              (SSLSocket)
                  certificate.withKey().getSocketFactory().createSocket(peer.socket, null, false);
          tls.setEnabledProtocols(new String[] {protocol});
          tls.setNeedClientAuth(true);
          assertThrows(SSLException.class, tls::startHandshake);
          // Closing with unread bytes would reset the connection, which can overtake the alert.
          peer.socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        };

    try (var server = new ScriptedServer(rejecting);
        var transport = transport(certificate.withoutKey())) {
      var error =
          assertThrows(NotSentException.class, () -> send(transport, server, put(bodySize)));

      assertTrue(error.isTlsRejection(), error::toString);
    }
  }

  @Test
  void certificateOfAnotherHostIsRejected() throws Exception {
    try (var server = new ScriptedServer(certificate.listen(), RESPONSIVE);
        var transport = transport(certificate.withKey())) {
      Address member = server.address("https://127.0.0.1");

      var error =
          assertThrows(NotSentException.class, () -> transport.exchange(member, get(), NEVER_MS));

      assertTrue(error.isTlsRejection(), error::toString);
      assertEquals(List.of(), server.heads);
    }
  }

  @Test
  void callsAndWatchesKeepTheDefaultContextOfTheFirstRequest() throws Exception {
    SSLContext original = SSLContext.getDefault();
    try (var server = new ScriptedServer(certificate.listen(), RESPONSIVE);
        var transport = TestTransport.overHttp()) {
      SSLContext.setDefault(certificate.withoutKey());
      send(transport, server, get());

      SSLContext.setDefault(original);

      assertEquals("ok", text(send(transport, server, get())));
      Address member = server.address("https://localhost");
      assertEquals(
          "ok",
          Waits.result(
                  transport.transport().openStream(member, get().toWire(), BodyHandlers.ofString()))
              .body());
    } finally {
      SSLContext.setDefault(original);
    }
  }

  @Test
  void renewalReplacesABusyConnection(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("store"), "old");
    var files = ClientTlsFiles.of(List.of(file), certificate::withKey);
    try (var server = new ScriptedServer(certificate.listen(), RESPONSIVE);
        var transport = TestTransport.overTls(() -> files.reload(warning -> {}))) {
      send(transport, server, get());

      Files.writeString(file, "new");
      while (server.peers.size() == 1) {
        send(transport, server, get());
        Thread.sleep(10);
      }

      Waits.until(() -> server.peers.getFirst().isClosed);
    }
  }

  @Test
  void stalledHandshakeIsNotSentAtTheDeadlineOrConnectTimeout() throws Exception {
    try (var server = new ScriptedServer(FROZEN);
        var transport = transport(certificate.withKey())) {
      Address member = server.address("https://localhost");

      var error =
          assertThrows(NotSentException.class, () -> transport.exchange(member, put(1), 200));
      assertFalse(error.isTlsRejection());
      assertThrows(NotSentException.class, () -> send(transport, server, put(1)));
    }
  }

  @Test
  void interruptEndsAHandshake() throws Exception {
    try (var server = new ScriptedServer(FROZEN);
        var transport = transport(certificate.withKey())) {
      var call = new FutureTask<>(() -> send(transport, server, get()));
      Thread caller = Thread.ofPlatform().start(call);
      Waits.until(() -> !server.peers.isEmpty());

      caller.interrupt();

      assertInstanceOf(InterruptedException.class, failure(call));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "HTTP/1.1 400 Bad Request\r\n\r\n"})
  void callToAServerWithoutTlsIsNotSent(String response) throws Exception {
    ScriptedServer.Script script =
        peer -> {
          peer.read(1);
          peer.write(response);
          peer.socket.shutdownOutput();
          peer.socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        };
    SSLContext context = certificate.withKey();
    var calls = new ClusterTransport(true, Map.of(), Optional.of(() -> context));

    try (var server = new ScriptedServer(script);
        var transport = new TestTransport(calls)) {
      var error = assertThrows(NotSentException.class, () -> send(transport, server, put(1)));

      assertFalse(error.isTlsRejection());
    }
  }

  @Test
  void connectionClosedAfterTheRequestMayHaveBeenSent() throws Exception {
    try (var server = new ScriptedServer(certificate.listen(), respondingOnce(""));
        var transport = transport(certificate.withKey())) {
      var error = assertThrows(IOException.class, () -> send(transport, server, put(1)));

      assertFalse(error instanceof NotSentException);
    }
  }
}
