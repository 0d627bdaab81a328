package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandshakeQueueTest {
  private long nowMs;
  private boolean isOverloaded;

  @ParameterizedTest
  @CsvSource({"40, 499, 1, false", "40, 500, 39, true", "31, 60000, 1, false"})
  void lateHandshakesRunNewestFirstAndClosedOnesNever(
      int count, long waitMs, int first, boolean overload) {
    List<Runnable> tasks = new ArrayList<>();
    List<Integer> started = new ArrayList<>();
    var queue = new HandshakeQueue(tasks::add, () -> nowMs, () -> isOverloaded = true);
    var closed = new EmbeddedChannel();
    for (int i = 0; i < count; i++) {
      int step = i;
      queue.executorFor(i == 0 ? closed : new EmbeddedChannel()).execute(() -> started.add(step));
    }
    closed.close();
    nowMs += waitMs;

    tasks.forEach(Runnable::run);

    assertThat(started).startsWith(first).hasSize(count - 1).doesNotContain(0);
    assertThat(isOverloaded).isEqualTo(overload);
  }
}
