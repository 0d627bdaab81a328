package io.quorate.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.config.TlsFiles;
import io.quorate.security.tls.ReloadingCredentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Makes TLS handshakes on the loopback interface, to test session resumption. */
public final class TlsSessions {
  private TlsSessions() {}

  /**
   * Connects under a constant address, so that the client offers its previous session. Returns the
   * server's session, which keeps its creation time if it is resumed.
   */
  public static SSLSession handshake(SSLSocketFactory clients, SSLContext servers, String protocol)
      throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (var listener = new ServerSocket(0, 1, loopback);
        var socket =
            new Socket(loopback, listener.getLocalPort()) {
              @Override
              public int getPort() {
                return 1; // part of the key in the client's session cache
              }
            };
        var client = (SSLSocket) clients.createSocket(socket, "localhost", 1, true);
        var server =
            (SSLSocket)
                servers.getSocketFactory().createSocket(listener.accept(), "localhost", 2, true)) {
      client.setEnabledProtocols(new String[] {protocol});
      server.setUseClientMode(false);
      server.setNeedClientAuth(true);
      var read = new FutureTask<>(() -> client.getInputStream().read()); // also reads the ticket
      Thread.ofVirtual().start(read);
      server.getOutputStream().write(7);
      assertThat(read.get()).isEqualTo(7);
      return server.getSession();
    }
  }

  /** Replaces the CA in {@code files}, which must be named "authority". */
  public static void assertResumedUntilCaIsRemoved(
      int port, TlsFiles files, ReloadingCredentials credentials) throws IOException {
    SSLContext client =
        InitDirectory.sslContext(files.trusted(), files.certificates(), files.key());
    long created = sessionCreationTime(client, port);
    assertThat(sessionCreationTime(client, port)).isEqualTo(created);

    // With the same name, the client still presents its certificate.
    var other = new TestCertificateAuthority("authority");
    Path directory = Files.createDirectory(files.trusted().resolveSibling("other"));
    TlsFiles otherFiles = other.files(directory, other.issue("CN=other", Duration.ofDays(1)));
    Files.write(files.trusted(), Files.readAllBytes(otherFiles.trusted()));
    credentials.refresh();

    assertThatThrownBy(() -> sessionCreationTime(client, port)).isInstanceOf(IOException.class);
  }

  private static long sessionCreationTime(SSLContext client, int port) throws IOException {
    try (var socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", port)) {
      // With TLS 1.3, the ticket or the rejection would arrive after the handshake.
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.startHandshake();
      return socket.getSession().getCreationTime();
    }
  }
}
