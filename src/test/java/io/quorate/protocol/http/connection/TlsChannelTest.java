package io.quorate.protocol.http.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.Seeds;
import io.quorate.config.ClientAuthMode;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.OverloadState;
import io.quorate.testing.TestCertificateAuthority;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServer;

/** An HTTPS port that echoes request bodies, and has small kernel buffers. */
class TlsChannelTest {
  private static final int HEAP_BYTES = 8 << 20;
  private static final int CONNECTION_BYTES = 28 << 10;

  private final TestCertificateAuthority ca = new TestCertificateAuthority("ca");
  private final ClientMemory memory = new ClientMemory(HEAP_BYTES);
  private final List<Socket> sockets = new ArrayList<>();
  private ReloadingCredentials credentials;
  private WebServer server;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    credentials =
        ReloadingCredentials.open(ca.files(directory, ca.issue("CN=member", Duration.ofDays(30))));
    var factory = new TomcatServletWebServerFactory(0);
    factory.setAddress(InetAddress.getByName("127.0.0.1"));
    factory.setProtocol(LimitedHttpProtocol.class.getName());
    factory.addConnectorCustomizers(
        connector -> {
          var http = (LimitedHttpProtocol) connector.getProtocolHandler();
          http.setOverloadPolicy(memory, new OverloadState(() -> 0));
          assertThat(connector.setProperty("socket.txBufSize", "4096")).isTrue();
        });
    new Https(Optional.of(credentials), ClientAuthMode.NONE, -1).customize(factory);
    server =
        factory.getWebServer(context -> context.addServlet("echo", new Echo()).addMapping("/"));
    server.start();
  }

  @AfterEach
  void stop() throws IOException {
    try {
      for (Socket socket : sockets) {
        socket.close();
      }
      awaitCharge(0);
    } finally {
      server.stop();
      server.destroy();
      credentials.close();
    }
  }

  @Test
  void pipelinedBodiesSurviveAnySplitOfTheirRecords() {
    Seeds.each(
        4,
        seed -> {
          var random = new Random(seed);
          var bodies = new ArrayList<byte[]>();
          for (int bits = 1; bits <= 17; bits++) {
            bodies.add(random.nextInt(bits), new byte[random.nextInt(1 << bits)]);
          }
          bodies.forEach(random::nextBytes);
          try (SSLSocket socket = secure(new SplittingSocket(server.getPort(), random))) {
            socket.setEnabledProtocols(new String[] {random.nextBoolean() ? "TLSv1.2" : "TLSv1.3"});
            assertEchoes(socket, bodies);
            awaitCharge(CONNECTION_BYTES);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  @Test
  void connectionSurvivesKeyUpdates() throws IOException {
    SSLSocket socket = secure(connect());
    for (int i = 0; i < 3; i++) {
      socket.startHandshake();
      assertEchoes(socket, List.of(new byte[2_000]));
    }
  }

  @Test
  void incompleteRecordsAreLimitedAndOtherClientsAreStillServed() throws IOException {
    byte[] incomplete = ByteBuffer.allocate(16_000).put(new byte[] {22, 3, 3, 0x40, 0}).array();
    int fitting = HEAP_BYTES / 16 / incomplete.length;
    for (int i = 0; i < fitting; i++) {
      connect().getOutputStream().write(incomplete);
    }
    long fullBytes = (long) fitting * (CONNECTION_BYTES + incomplete.length);
    awaitCharge(fullBytes);

    for (int i = 0; i < 3; i++) {
      Socket excess = connect();
      excess.getOutputStream().write(incomplete);
      assertThat(excess.getInputStream().read()).isEqualTo(-1);
      awaitCharge(fullBytes);
    }
    assertEchoes(secure(connect()), List.of(new byte[100_000]));
    try (SSLSocket socket = secure(new CoalescingSocket(server.getPort()))) {
      socket.startHandshake();
      assertEchoes(socket, List.of(new byte[CoalescingSocket.BYTES]));
    }
  }

  @ParameterizedTest
  @ValueSource(shorts = {10, 845}) // the length of the first record
  void clientHelloWithHundredsOfCipherSuitesIsRejected(short recordBytes) throws IOException {
    int suiteBytes = 2 * 401;
    var hello = ByteBuffer.allocate(48 + suiteBytes).put(new byte[] {22, 3, 3});
    hello.putShort(recordBytes).putInt((1 << 24) + 39 + suiteBytes);
    hello.putShort((short) 0x303).position(44).putShort((short) suiteBytes);
    hello.putShort((short) 0xc02b).putShort((short) 0xc02f).put(46 + suiteBytes, (byte) 1);
    Socket socket = connect();

    socket.getOutputStream().write(hello.array());

    assertThat(socket.getInputStream().read()).as("the end of input, or an alert").isIn(-1, 21);
  }

  private void awaitCharge(long bytes) {
    await()
        .untilAsserted(
            () -> assertThat(memory.usedBytes(ClientMemory.Kind.CONNECTIONS)).isEqualTo(bytes));
  }

  private Socket connect() throws IOException {
    sockets.add(new Socket("127.0.0.1", server.getPort()));
    sockets.getLast().setSoTimeout(30_000);
    return sockets.getLast();
  }

  private SSLSocket secure(Socket tcp) throws IOException {
    tcp.setSoTimeout(30_000);
    tcp.setTcpNoDelay(true);
    return (SSLSocket)
        ca.clientContext().getSocketFactory().createSocket(tcp, "localhost", tcp.getPort(), true);
  }

  private static void assertEchoes(Socket socket, List<byte[]> bodies) throws IOException {
    var requests = new ByteArrayOutputStream();
    for (byte[] body : bodies) {
      String head = "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n";
      requests.writeBytes(head.getBytes(US_ASCII));
      requests.writeBytes(body);
    }
    var sent =
        CompletableFuture.runAsync(
            () -> {
              try {
                requests.writeTo(socket.getOutputStream());
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    for (byte[] body : bodies) {
      var head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        int next = socket.getInputStream().read();
        assertThat(next).isNotNegative();
        head.append((char) next);
      }
      assertThat(head).startsWith("HTTP/1.1 200");
      assertThat(socket.getInputStream().readNBytes(body.length)).isEqualTo(body);
    }
    sent.join();
  }

  private static final class SplittingSocket extends Socket {
    private final Random random;

    SplittingSocket(int port, Random random) throws IOException {
      super("127.0.0.1", port);
      this.random = random;
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          int first = random.nextInt(length + 1);
          out.write(bytes, offset, first);
          RequestThread.sleep(1);
          out.write(bytes, offset + first, length - first);
        }
      };
    }
  }

  /**
   * Sends the end of a TLS 1.3 handshake together with the request, as a busy member reads them.
   */
  private static final class CoalescingSocket extends Socket {
    static final int BYTES = 15_000;

    CoalescingSocket(int port) throws IOException {
      super("127.0.0.1", port);
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      OutputStream network = super.getOutputStream();
      return new ByteArrayOutputStream() {
        @Override
        public void flush() throws IOException {
          boolean isClientHello = buf[0] == 22;
          if (isClientHello || size() > BYTES) {
            writeTo(network);
            reset();
          }
        }
      };
    }
  }

  private static final class Echo extends HttpServlet {
    private static final long serialVersionUID = 1L;

    @Override
    protected void doPut(HttpServletRequest request, HttpServletResponse response)
        throws IOException {
      byte[] body = request.getInputStream().readAllBytes();
      response.setContentLength(body.length);
      response.getOutputStream().write(body);
    }
  }
}
