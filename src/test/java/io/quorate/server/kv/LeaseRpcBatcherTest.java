package io.quorate.server.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.server.LeaderRpc;
import io.quorate.server.kv.LeaseTracker.LeaseOp;
import io.quorate.server.kv.LeaseTracker.LeaseRequest;
import io.quorate.testing.TestServer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LeaseRpcBatcherTest {
  @Test
  void requestsShareTheRpcThatTheFirstHasDelayed() {
    try (var member = TestServer.start()) {
      var rpcs = new AtomicInteger();
      member.server.registerRpcHandler(
          LeaderRpc.LEASES,
          request -> {
            rpcs.incrementAndGet();
            return ByteBuffer.allocate(101 * Long.BYTES).array();
          });
      var batcher = new LeaseRpcBatcher(member.replicator, LeaderRpc.LEASES.id());
      var delayed = new ArrayList<Runnable>();
      var responses = new ArrayList<CompletableFuture<?>>();
      for (int id = 1; id <= 100; id++) {
        responses.add(batcher.submit(new LeaseRequest(LeaseOp.KEEP_ALIVE, id), delayed::add));
      }
      assertThat(delayed).hasSize(1);

      delayed.getFirst().run();

      await().untilAsserted(() -> assertThat(responses).allMatch(CompletableFuture::isDone));
      assertThat(responses).noneMatch(CompletableFuture::isCompletedExceptionally);
      assertThat(rpcs).hasValue(1);
    }
  }
}
