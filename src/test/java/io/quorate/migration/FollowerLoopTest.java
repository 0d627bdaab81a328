package io.quorate.migration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class FollowerLoopTest {
  private final LinkedBlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
  private final LinkedBlockingQueue<Thread> threads = new LinkedBlockingQueue<>();

  @Test
  void reportsFailuresAndContinues() throws InterruptedException {
    var calls = new AtomicInteger();
    FollowerLoop.Step step =
        () ->
            switch (calls.incrementAndGet()) {
              case 1 -> throw new IllegalStateException("first");
              case 2 -> throw new StackOverflowError("second");
              default -> blockAndSwallowInterrupt();
            };
    try (var loop = new FollowerLoop(Thread.ofVirtual(), step, 0, failures::add)) {
      loop.start();
      threads.take();

      assertThat(failures).extracting(Throwable::getMessage).containsExactly("first", "second");
    }
  }

  @Test
  void closesAndRestartsAlthoughTheStepSwallowsTheInterrupt() throws InterruptedException {
    var loop =
        new FollowerLoop(Thread.ofVirtual(), this::blockAndSwallowInterrupt, 0, failures::add);
    for (int round = 0; round < 2; round++) {
      loop.start();
      Thread thread = threads.take();
      assertThat(loop.isRunning()).isTrue();

      loop.close();
      thread.join();

      assertThat(loop.isRunning()).isFalse();
      assertThat(threads).isEmpty();
    }
  }

  private long blockAndSwallowInterrupt() {
    threads.add(Thread.currentThread());
    try {
      Thread.sleep(Long.MAX_VALUE);
    } catch (InterruptedException expected) {
      // Some libraries clear the interrupt flag.
    }
    return 0;
  }
}
