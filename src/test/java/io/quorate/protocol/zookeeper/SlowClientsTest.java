package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.quorate.protocol.zookeeper.RawClient.Body;
import io.quorate.protocol.zookeeper.RawClient.Frame;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.server.watch.WatchTable;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests backpressure on clients that do not read their replies and events. */
class SlowClientsTest extends RawClientTestBase {
  @Test
  void stalledClientIsBackpressuredWithoutBlockingOthers() throws Exception {
    try (RawClient stalled = openSession();
        RawClient other = openWatcher()) {
      roundTrip(stalled, OpCode.CREATE, createRequest("/big", new byte[500_000]));
      byte[] read = new Body().string("/big").bool(false).bytes();
      int count = 60; // 30 MB: more than the socket buffers hold
      for (int i = 0; i < count; i++) {
        stalled.request(i, OpCode.GET_DATA, read);
      }

      assertGetsEvent(other);
      for (int i = 0; i < count; i++) {
        Frame frame = Objects.requireNonNull(stalled.readFrame());
        assertThat(frame.xid()).isEqualTo(i);
        assertThat(frame.body().remaining()).isGreaterThan(500_000);
      }
    }
  }

  @Test
  @Tag("campaign")
  void stalledClientUsesBoundedMemory() throws Exception {
    try (RawClient stalled = openSession();
        RawClient other = openWatcher()) {
      roundTrip(other, OpCode.CREATE, createRequest("/big", new byte[500_000]));
      roundTrip(stalled, OpCode.PING, new byte[0]);
      long heapBefore = usedHeapBytes();
      long buffersBefore = usedBufferBytes();
      byte[] read = new Body().string("/big").bool(false).bytes();
      for (int i = 0; i < 2_000; i++) { // 1 GB of replies
        stalled.request(i, OpCode.GET_DATA, read);
      }
      long sent = Waits.untilStable(rig.zooKeeperPort.traffic().sent::sum);

      assertThat(sent).as("replies sent to the stalled client").isLessThan(1_000);
      assertThat(usedBufferBytes() - buffersBefore).isLessThan(16 << 20);
      assertThat(usedHeapBytes() - heapBefore).isLessThan(16 << 20);
      assertGetsEvent(other);
    }
  }

  private static long usedHeapBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  private static long usedBufferBytes() {
    var metric = ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT).metric();
    return metric.usedDirectMemory() + metric.usedHeapMemory();
  }

  @Test
  void stalledClientIsDisconnectedAfterSessionExpiry() throws Exception {
    try (RawClient stalled = connect();
        RawClient other = openWatcher()) {
      roundTrip(other, OpCode.CREATE, createRequest("/big", new byte[500_000]));
      assertThat(stalled.handshake(0, 400, 0, NO_SECRET)).isNotNull();
      byte[] read = new Body().string("/big").bool(false).bytes();
      for (int i = 0; i < 100; i++) { // 50 MB: more than any socket's buffers hold
        stalled.request(i, OpCode.GET_DATA, read);
      }

      await()
          .until(
              () -> {
                rig.member.elapse(Duration.ofMillis(400));
                assertThat(roundTrip(other, OpCode.PING, new byte[0]).error()).isZero();
                return rig.zooKeeperPort.connectionCount() == 1;
              });
      assertGetsEvent(other);
    }
  }

  @Test
  void clientThatFallsBehindOnEventsIsDisconnected() throws Exception {
    try (RawClient stalled = openSession();
        RawClient other = openWatcher()) {
      roundTrip(stalled, OpCode.ADD_WATCH, new Body().string("/").int32(1).bytes());
      String name = "n".repeat(16_000); // an event carries the path

      await()
          .until(
              () -> {
                for (int i = 0; i < 120 && rig.zooKeeperPort.connectionCount() == 2; i++) {
                  roundTrip(other, OpCode.CREATE, createRequest("/" + name, new byte[0]));
                  roundTrip(other, OpCode.DELETE, new Body().string("/" + name).int32(-1).bytes());
                }
                return rig.zooKeeperPort.connectionCount() == 1;
              });
      assertGetsEvent(other);
    }
  }

  /**
   * After reconnecting, a client asks for the events since the highest zxid that it has seen. A
   * reply sent after the lost events would raise that zxid and hide them permanently.
   */
  @Test
  void clientThatLostEventsGetsNoFurtherReply() throws Exception {
    try (RawClient client = openSession()) {
      byte[] watched = new Body().string("/").bool(true).bytes();
      assertThat(roundTrip(client, OpCode.EXISTS, watched).error()).isZero();

      WatchTable watches = rig.member.watches();
      watches.atomically(
          state -> {
            try {
              client.request(2, OpCode.GET_CHILDREN, watched);
              long owner = Thread.currentThread().threadId();
              await().until(() -> isEventLoopBlockedBy(owner));
            } catch (IOException e) {
              throw new AssertionError(e);
            }
            watches.replaceState(state); // as installing a snapshot does
            return state;
          });

      assertThat(client.readFrame()).isNull();
    }
  }

  private static boolean isEventLoopBlockedBy(long threadId) {
    return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
        .anyMatch(
            thread ->
                thread.getThreadName().startsWith("quorate-zk")
                    && thread.getLockOwnerId() == threadId);
  }
}
