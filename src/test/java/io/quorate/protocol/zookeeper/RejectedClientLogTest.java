package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.quorate.config.ClientAuthMode;
import io.quorate.security.logging.RejectionLog;
import io.quorate.security.tls.NettyContexts;
import io.quorate.security.tls.TlsConnections;
import io.quorate.testing.FleetCertificate;
import io.quorate.testing.Waits;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** Tests that the log explains each rejection, since the client sees only a closed connection. */
class RejectedClientLogTest {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger(RejectionLog.class);

  private static final int TLS_HANDSHAKE = 22;

  /** A TLS 1.3 ClientHello without a key share, to which a server sends a HelloRetryRequest. */
  private static final byte[] INCOMPLETE_CLIENT_HELLO =
      HexFormat.of()
          .parseHex(
              "160303004e0100004a0303" // record and message headers
                  + "00".repeat(32) // random
                  + "00000213010100001f" // no session, 1 cipher suite, no compression
                  + "002b0003020304" // supported_versions
                  + "000a00040002001d" // supported_groups
                  + "000d0006000404030804" // signature_algorithms
                  + "003300020000"); // key_share

  @RegisterExtension static final FleetCertificate CERTIFICATE = new FleetCertificate();

  private final Thread testThread = Thread.currentThread();

  /** Ignores the summaries that the logs of earlier tests write from a timer 1 minute later. */
  private final ListAppender<ILoggingEvent> appender =
      new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (Thread.currentThread().equals(testThread)
              || !event.getMessage().contains("more times")) {
            super.append(event);
          }
        }
      };

  @BeforeEach
  void attachAppender() {
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    LOG.addAppender(appender);
    LOG.setAdditive(false);
  }

  @AfterEach
  void detachAppender() {
    LOG.detachAppender(appender);
    LOG.setAdditive(true);
  }

  private List<String> logged() {
    return appender.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  private static RawClient.@Nullable ConnectResponse handshake(RawClient client, long seenZxid)
      throws IOException {
    return client.handshake(seenZxid, 10_000, 0, new byte[16]);
  }

  @Test
  void logsReasonAndClientAddress() throws Exception {
    try (ZooKeeperPortRig rig = ZooKeeperPortRig.start(ZooKeeperPortRig.SETTINGS, 1)) {
      try (var first = new RawClient(rig.zooKeeperPort.port());
          var second = new RawClient(rig.zooKeeperPort.port())) {
        assertThat(handshake(first, 0)).isNotNull();
        assertThat(handshake(second, 0)).isNull();
        first.sendBytes(ByteBuffer.allocate(4).putInt(100 << 20).array());
        assertThat(first.read()).isNull();
      }
      awaitNoConnections(rig);
      try (var ahead = new RawClient(rig.zooKeeperPort.port())) {
        assertThat(handshake(ahead, 1L << 40)).isNull();
      }
      awaitNoConnections(rig);
      try (var browser = new RawClient(rig.zooKeeperPort.port())) {
        browser.sendBytes("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        assertThat(browser.read()).isNull();
      }
      awaitNoConnections(rig);
      try (var secure = new RawClient(rig.zooKeeperPort.port())) {
        secure.sendBytes(new byte[] {TLS_HANDSHAKE, 3, 1, 2, 0, 1});
        assertThat(secure.read()).isNull();
      }
    }

    assertThat(logged()).allMatch(line -> line.contains("client 127.0.0.1")).hasSize(5);
    assertThat(logged().get(0)).contains("too many connections");
    assertThat(logged().get(1)).contains("104857600 bytes");
    assertThat(logged().get(2)).contains("has seen zxid 0x10000000000");
    assertThat(logged().get(3)).contains("another protocol");
    assertThat(logged().get(4)).contains("speaks TLS");
  }

  @Test
  void endlessTlsHandshakeIsClosed() throws Exception {
    var secure = new ZooKeeperPort.Secure(0, CERTIFICATE.credentials(), ClientAuthMode.NEED);
    int retryRequests = 0;
    try (ZooKeeperPortRig rig = ZooKeeperPortRig.start(Optional.of(secure), Optional.empty());
        var client = connect(rig.zooKeeperPort.securePort())) {
      while (retryRequests <= HandshakeQueue.MAX_STEPS && getsRetryRequest(client)) {
        retryRequests++;
      }
      // A JDK that follows RFC 8446 rejects the second ClientHello before the limit applies.
      assertThat(retryRequests).isIn(1, HandshakeQueue.MAX_STEPS);
      awaitNoConnections(rig);
    }

    assertThat(logged()).singleElement().asString().contains("127.0.0.1: TLS handshake failed");
    assertThat(logged().getFirst().contains("more than 8 steps"))
        .isEqualTo(retryRequests == HandshakeQueue.MAX_STEPS);
  }

  @Test
  void closeDuringATlsHandshakeIsNotLoggedAsTheClientsFailure() throws Exception {
    var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try (ZooKeeperPortRig rig = ZooKeeperPortRig.start()) {
      Channel listener =
          new ServerBootstrap()
              .group(loop)
              .channel(NioServerSocketChannel.class)
              .childHandler(closingAfterTheFirstStep(rig.zooKeeperPort))
              .bind("127.0.0.1", 0)
              .sync()
              .channel();
      try (var client = connect(((InetSocketAddress) listener.localAddress()).getPort())) {
        client.getOutputStream().write(INCOMPLETE_CLIENT_HELLO);
        assertThat(client.getInputStream().readAllBytes()).isEmpty();
      }
      awaitNoConnections(rig);
    } finally {
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
    }

    assertThat(logged()).isEmpty();
  }

  /** Closes a connection after a handshake step has run, and before its response is written. */
  private static ChannelInitializer<Channel> closingAfterTheFirstStep(ZooKeeperPort port) {
    SslContext context =
        NettyContexts.server(
            CERTIFICATE.credentials(), ClientAuthMode.NEED, TlsConnections.Peer.CLIENT);
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        Executor steps =
            step -> channel.eventLoop().submit(step).addListener(done -> channel.close());
        channel.pipeline().addLast(context.newHandler(channel.alloc(), steps));
        channel.pipeline().addLast(new ZooKeeperConnection(port));
      }
    };
  }

  private static Socket connect(int port) throws IOException {
    var socket = new Socket("127.0.0.1", port);
    socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(Waits.TIMEOUT_SECONDS));
    return socket;
  }

  private static boolean getsRetryRequest(Socket client) throws IOException {
    client.getOutputStream().write(INCOMPLETE_CLIENT_HELLO);
    var records = new DataInputStream(client.getInputStream());
    if (records.read() != TLS_HANDSHAKE) {
      return false;
    }
    records.skipNBytes(Short.BYTES); // protocol version
    records.skipNBytes(records.readUnsignedShort());
    return true;
  }

  private static void awaitNoConnections(ZooKeeperPortRig rig) {
    await().until(() -> rig.zooKeeperPort.connectionCount() == 0);
  }

  @Test
  void clientInputIsSanitizedAndTruncated() {
    new RejectionLog().log("Dropped client {}: {}", "10.0.0.7", "a\n\u0085b" + "x".repeat(10_000));

    assertThat(logged()).singleElement().asString().contains("10.0.0.7: a  bxxx").hasSize(326);
  }

  @Test
  void repeatedRejectionsAreRateLimited() {
    var rejectionLog = new RejectionLog();

    for (int i = 0; i < 1_000; i++) {
      rejectionLog.log("Dropped client {}", "10.0.0.7");
    }
    rejectionLog.log("Disconnected client {}", "10.0.0.8");
    rejectionLog.endPeriod();
    rejectionLog.endPeriod();

    assertThat(logged())
        .hasSize(RejectionLog.MAX_LINES_PER_REASON + 2)
        .contains("Disconnected client 10.0.0.8")
        .endsWith("990 more times in the last minute: Dropped client …");
    assertThat(rejectionLog.count()).isEqualTo(1_001);
  }
}
