package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.Batcher.PendingWrite;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FairWriteQueueTest {
  private final FairWriteQueue queue = new FairWriteQueue();

  @Test
  void busyConnectionNeitherDelaysNorCrowdsOutAnother() {
    while (queue.add(write("busy", Long.MAX_VALUE))) {
      // Fill the connection's share of the capacity.
    }
    PendingWrite other = write("other", Long.MAX_VALUE);

    assertThat(queue.add(other)).isTrue();
    assertThat(queue.take(2, Integer.MAX_VALUE)).contains(other);
  }

  @Test
  void writesOfAConnectionFailIndependently() {
    PendingWrite late = write("one", 5);
    PendingWrite next = write("one", 50);
    queue.add(late);
    queue.add(next);

    assertThat(queue.takeExpired(10)).isEqualTo(List.of(late));
    assertThat(queue.takeAll()).isEqualTo(List.of(next));
  }

  @Test
  void smallWritesAlternateWithARoundOfLargeOnes() {
    for (int i = 0; i < 16; i++) {
      queue.add(write("large" + i, Long.MAX_VALUE, 900_000));
    }
    queue.add(write("small", Long.MAX_VALUE));
    assertThat(queue.take(10, Batcher.MAX_BYTES)).hasSize(1);

    for (int i = 1; i < 16; i++) {
      assertThat(queue.take(10, Batcher.MAX_BYTES).getFirst().bytes().length).isEqualTo(10);
      queue.add(write("small", Long.MAX_VALUE));
      assertThat(queue.take(10, Batcher.MAX_BYTES).getFirst().bytes().length).isEqualTo(900_000);
    }
  }

  private static PendingWrite write(String connection, long deadlineMs) {
    return write(connection, deadlineMs, 10);
  }

  private static PendingWrite write(String connection, long deadlineMs, int bytes) {
    return new PendingWrite(
        new byte[bytes],
        0,
        SubmitOptions.ETCD.withConnection(connection),
        deadlineMs,
        new CompletableFuture<>());
  }
}
