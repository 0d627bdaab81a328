package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ApplyQueueTest {
  private static final int LARGE = 1 << 20;

  private final ApplyQueue<byte[]> queue = new ApplyQueue<>(bytes -> bytes.length);

  @Test
  void putBlocksAtByteLimit() throws Exception {
    int capacity = ApplyQueue.MAX_BYTES / LARGE;
    Thread producer = startProducer(capacity + 2, new byte[LARGE]);
    awaitWaiting(producer);
    assertThat(queue.size()).isEqualTo(capacity);

    assertThat(queue.take()).hasSize(LARGE);
    assertThat(queue.poll(0)).hasSize(LARGE);
    producer.join();
    assertThat(queue.size()).isEqualTo(capacity);
  }

  @Test
  void oversizedTaskIsAdmittedAlone() throws Exception {
    byte[] huge = new byte[ApplyQueue.MAX_BYTES + 1];
    Thread producer = startProducer(2, huge);
    awaitWaiting(producer);
    assertThat(queue.size()).isEqualTo(1);

    assertThat(queue.poll(TimeUnit.SECONDS.toNanos(1))).isSameAs(huge);
    producer.join();
    assertThat(queue.take()).isSameAs(huge);
    assertThat(queue.poll(0)).isNull();
  }

  @Test
  void putBlocksAtTaskCountLimit() throws Exception {
    Thread producer = startProducer(2_000, new byte[100]);
    awaitWaiting(producer);
    assertThat(queue.size()).isEqualTo(1_024);
    for (int i = 0; i < 2_000; i++) {
      queue.take();
    }
    producer.join();
  }

  private Thread startProducer(int count, byte[] task) {
    return Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              try {
                for (int i = 0; i < count; i++) {
                  queue.put(task);
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
  }

  private static void awaitWaiting(Thread thread) {
    await().until(() -> thread.getState() == Thread.State.WAITING);
  }
}
