package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.zookeeper.jute.OpCode;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests pings that arrive near the end of the session timeout. */
class LatePingTest extends RawClientTestBase {
  @Test
  void pingJustBeforeTheTimeoutRenewsTheSession() throws IOException {
    try (RawClient client = openSession()) {
      rig.member.elapse(Duration.ofSeconds(19));

      assertThat(roundTrip(client, OpCode.PING, new byte[0]).error()).isZero();

      rig.member.elapse(Duration.ofSeconds(19));
      assertThat(roundTrip(client, OpCode.CREATE, createRequest("/a", new byte[0])).error())
          .isZero();
    }
  }

  @Test
  void pingGetsNoReplyOnceTheExpiryIsProposed() throws IOException {
    var quorum = new CompletableFuture<Void>();
    try (RawClient client = connect()) {
      assertThat(client.handshake(0, 1_500, 0, NO_SECRET)).isNotNull();
      rig.member.replicator.blockProposalThread(quorum::join);
      rig.member.elapse(Duration.ofMillis(1_600));

      client.request(-2, OpCode.PING, new byte[0]);

      assertThat(client.readFrame()).isNull();
    } finally {
      quorum.complete(null);
    }
  }
}
