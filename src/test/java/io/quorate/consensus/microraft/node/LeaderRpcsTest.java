package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class LeaderRpcsTest {
  private final TestContext context = new TestContext();
  private final LeaderRpcs rpcs = new LeaderRpcs(context, readIndex -> readIndex.complete(1L), 1);

  @Test
  void malformedRequestDoesNotStopLeader() {
    context.leadership = new Leadership(1, 1, true);
    context.logConsumer =
        new NoOpLogConsumer() {
          @Override
          public byte[] handleRpc(int fromMember, byte[] request) {
            return new byte[] {ByteBuffer.wrap(request).get()};
          }
        };
    var member = new PeerEndpoint(2, 22, "");

    rpcs.onRequest(member, new PeerFrame.RpcRequest(1, new byte[0]));
    rpcs.onRequest(member, new PeerFrame.RpcRequest(2, new byte[] {7}));

    assertThat(context.sent)
        .singleElement()
        .isInstanceOfSatisfying(
            PeerFrame.RpcResponse.class, response -> assertThat(response.requestId()).isEqualTo(2));
  }
}
