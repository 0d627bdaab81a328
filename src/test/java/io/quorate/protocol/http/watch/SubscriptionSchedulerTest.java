package io.quorate.protocol.http.watch;

import static io.quorate.protocol.http.watch.SubscriptionScheduler.DONE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SubscriptionSchedulerTest {
  private static final long NEVER = TimeUnit.DAYS.toNanos(1);

  private final List<Runnable> threads = new ArrayList<>();
  private final SubscriptionScheduler scheduler = new SubscriptionScheduler(threads::add);
  private final List<SubscriptionScheduler.Task> tasks = new ArrayList<>();
  private final StringBuilder steps = new StringBuilder();

  @Test
  void readyTasksAlternateOnOneThread() {
    start('a', step -> step < 3 ? 0 : DONE);
    start('b', step -> step < 2 ? 0 : DONE);

    threads.removeFirst().run();

    assertThat(steps).hasToString("ababa");
    assertThat(threads).isEmpty();
  }

  @Test
  void wakeEndsDelay() {
    start('a', step -> step == 1 ? NEVER : DONE);
    start('b', step -> wakeFirstTask(DONE));

    threads.removeFirst().run();

    assertThat(steps).hasToString("aba");
  }

  @Test
  void wakeDuringStepIsKeptUnlessTaskIsDone() {
    start('a', step -> wakeFirstTask(step == 1 ? NEVER : DONE));

    threads.removeFirst().run();

    assertThat(steps).hasToString("aa");
  }

  @Test
  void taskAfterTheLastOneGetsNewThread() {
    start('a', step -> DONE);
    threads.removeFirst().run();

    start('b', step -> step == 1 ? 1_000_000 : DONE);
    threads.removeFirst().run();

    assertThat(steps).hasToString("abb");
  }

  private long wakeFirstTask(long result) {
    tasks.getFirst().wake();
    return result;
  }

  private void start(char name, IntToLongFunction delayAfterStep) {
    var count = new int[1];
    tasks.add(
        scheduler.newTask(
            () -> {
              steps.append(name);
              return delayAfterStep.applyAsLong(++count[0]);
            }));
    tasks.getLast().start();
  }
}
