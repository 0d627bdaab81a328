package io.quorate.protocol.etcd;

import static io.quorate.protocol.etcd.AcceptQueue.MAX_SETUPS;
import static io.quorate.protocol.etcd.AcceptQueue.MAX_WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AcceptQueueTest {
  private final List<Integer> started = new ArrayList<>();
  private long nowMs;
  private int overloads;
  private final AcceptQueue<Integer> queue =
      new AcceptQueue<>(started::add, () -> nowMs, () -> overloads++);

  @Test
  void finishedSetupsStartTheOldestAndTheNewestInTurn() {
    IntStream.rangeClosed(1, 100).forEach(queue::add);
    assertThat(started).hasSize(MAX_SETUPS);
    started.clear();

    IntStream.range(0, 4).forEach(i -> queue.onSetUp());

    assertThat(started).containsExactly(MAX_SETUPS + 1, 100, MAX_SETUPS + 2, 99);
    assertThat(overloads).isZero();
  }

  @Test
  void longWaitIsOverload() {
    IntStream.range(0, 100).forEach(queue::add);
    nowMs += 500;

    queue.onSetUp();

    assertThat(overloads).isOne();
  }

  @Test
  void fullQueueStartsItsOldestConnection() {
    IntStream.rangeClosed(0, MAX_SETUPS + MAX_WAITING).forEach(queue::add);

    assertThat(started).hasSize(MAX_SETUPS + 1).endsWith(MAX_SETUPS);
  }
}
