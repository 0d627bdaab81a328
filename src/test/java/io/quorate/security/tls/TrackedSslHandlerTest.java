package io.quorate.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.quorate.config.ClientAuthMode;
import io.quorate.testing.FleetCertificate;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TrackedSslHandlerTest {
  @RegisterExtension static final FleetCertificate CERTIFICATE = new FleetCertificate();

  private final Queue<Runnable> serverSteps = new ArrayDeque<>();
  private final EmbeddedChannel server = new EmbeddedChannel();
  private final EmbeddedChannel client = new EmbeddedChannel();

  @BeforeEach
  void sendClientHello() {
    ReloadingCredentials credentials = CERTIFICATE.credentials();
    SslHandler serverTls =
        NettyContexts.server(credentials, ClientAuthMode.NEED, TlsConnections.Peer.CLIENT)
            .newHandler(ByteBufAllocator.DEFAULT, serverSteps::add);
    SslHandler clientTls =
        NettyContexts.client(credentials.newContext(), credentials.connections())
            .newHandler(ByteBufAllocator.DEFAULT, "localhost", 0);
    server.pipeline().addLast(serverTls);
    client.pipeline().addLast(clientTls);
    deliver(client, server);
  }

  @AfterEach
  void closeChannels() {
    server.finishAndReleaseAll();
    client.finishAndReleaseAll();
  }

  @Test
  void closeDoesNotWaitForAQueuedHandshakeStep() {
    assertThat(serverSteps).hasSize(1);

    server.close();

    assertThat(server.isOpen()).isFalse();
  }

  @Test
  void closeAfterTheHandshakeSendsCloseNotify() {
    while (!serverSteps.isEmpty()) {
      serverSteps.remove().run();
      server.runPendingTasks();
      deliver(server, client);
      deliver(client, server);
    }
    assertThat(server.pipeline().get(SslHandler.class).handshakeFuture().isSuccess()).isTrue();

    server.close();
    deliver(server, client);

    assertThat(client.pipeline().get(SslHandler.class).sslCloseFuture().isSuccess()).isTrue();
  }

  private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
    for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      to.writeInbound(bytes);
    }
  }
}
