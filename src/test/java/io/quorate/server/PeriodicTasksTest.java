package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeriodicTasksTest {
  private final List<String> events = new ArrayList<>();
  private final PeriodicTasks tasks =
      new PeriodicTasks((name, failure) -> events.add(name + " failed"));
  private long nowMs;

  @Test
  void failingTaskSkipsNoOtherAndKeepsItsPeriod() {
    tasks.add(
        "first",
        100,
        () -> {
          throw new IllegalStateException();
        });
    tasks.add("second", 0, () -> events.add("second"));

    runAt(0, 50, 100);

    assertThat(events)
        .containsExactly("first failed", "second", "second", "first failed", "second");
  }

  @Test
  void dueTaskRunsAsSoonAsItIsEnabled() {
    tasks.add("task", 100, () -> nowMs >= 30, () -> events.add("at " + nowMs));

    runAt(0, 30, 100, 130);

    assertThat(events).containsExactly("at 30", "at 130");
  }

  private void runAt(long... timesMs) {
    for (long timeMs : timesMs) {
      nowMs = timeMs;
      tasks.runDue(timeMs);
    }
  }
}
