package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandshakeQueueTest {
  private static final int STEPS_PER_HANDSHAKE = 4;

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

  @Test
  void underOverloadStartedHandshakesCompleteBeforeNewOnesStart() {
    Queue<Runnable> tasks = new ArrayDeque<>();
    var queue = new HandshakeQueue(tasks::add, () -> nowMs, () -> isOverloaded = true);
    var completed = new AtomicInteger();
    int executedSteps = 300;

    // For each step that the executor manages, 5 clients connect.
    for (int i = 0; i < executedSteps; i++) {
      for (int client = 0; client < 5; client++) {
        runSteps(queue.executorFor(new EmbeddedChannel()), STEPS_PER_HANDSHAKE, completed);
      }
      nowMs += 50;
      tasks.remove().run();
    }

    assertThat(completed).hasValue(executedSteps / STEPS_PER_HANDSHAKE);
    assertThat(isOverloaded).isTrue();
  }

  @Test
  void anEndlessHandshakeIsClosedAndDoesNotStarveNewOnes() {
    Queue<Runnable> tasks = new ArrayDeque<>();
    var queue = new HandshakeQueue(tasks::add, () -> nowMs, () -> isOverloaded = true);
    var completed = new AtomicInteger();
    List<Object> events = new ArrayList<>();
    var endless =
        new EmbeddedChannel(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void userEventTriggered(ChannelHandlerContext context, Object event) {
                events.add(event);
              }
            });
    runSteps(queue.executorFor(endless), Integer.MAX_VALUE, completed);
    runSteps(queue.executorFor(new EmbeddedChannel()), HandshakeQueue.MAX_STEPS, completed);

    for (int i = 0; i < 2 * HandshakeQueue.MAX_STEPS; i++) {
      tasks.remove().run();
    }

    assertThat(completed).hasValue(1);
    assertThat(endless.isOpen()).isFalse();
    assertThat(events).singleElement().asString().contains("more than 8 steps");
    assertThat(tasks).isEmpty();
  }

  /** Submits each step once the previous one has run, as the TLS engine does. */
  private static void runSteps(Executor connection, int steps, AtomicInteger completed) {
    if (steps == 0) {
      completed.incrementAndGet();
    } else {
      connection.execute(() -> runSteps(connection, steps - 1, completed));
    }
  }
}
