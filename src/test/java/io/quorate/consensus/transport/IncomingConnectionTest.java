package io.quorate.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.quorate.security.logging.RejectionLog;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class IncomingConnectionTest {
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new IncomingConnection(
              1,
              PeerAuthentication.NONE,
              List::of,
              new RejectionLog(),
              frame -> {},
              accepted -> {}));

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  @Test
  void handshakeSurvivesABlockedEventLoop() {
    advance(60_000);
    assertThat(channel.isActive()).isTrue();

    channel.writeInbound(ConnectionPreface.plain());

    assertThat(channel.pipeline().get(FrameReader.class)).isNotNull();
  }

  @Test
  void silentPeerIsRejectedAfter5Seconds() {
    for (int i = 0; i < 10; i++) {
      assertThat(channel.isActive()).isTrue();
      advance(500);
    }

    assertThat(channel.isActive()).isFalse();
  }

  private void advance(long millis) {
    channel.freezeTime();
    channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    channel.runScheduledPendingTasks();
  }
}
