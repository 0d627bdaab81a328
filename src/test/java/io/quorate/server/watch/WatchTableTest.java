package io.quorate.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.server.watch.WatchTable.Scope;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.apply.States;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;

class WatchTableTest {
  private static final ZPath PATH = ZPath.ROOT;

  /** Counts the events that it receives. */
  private static final class Counter implements WatchTable.Subscriber {
    int received;

    @Override
    public void onEvent(TreeEvent event, State after) {
      received++;
    }

    @Override
    public void onStateReplaced(State after) {}
  }

  @Test
  void activeSubscribersGetEachEventOnceUnderChurn() {
    Seeds.each(
        20,
        seed -> {
          var random = new Random(seed);
          State state = State.initial(ClusterSettings.DEFAULT);
          var table = new WatchTable(state, new ReentrantLock());
          Map<Counter, WatchTable.Subscription> live = new HashMap<>();
          Map<Counter, Integer> expected = new HashMap<>();
          for (int step = 0; step < 400; step++) {
            int action = random.nextInt(5);
            if (action < 2) {
              var counter = new Counter();
              Scope scope = Scope.values()[random.nextInt(3)];
              live.put(counter, table.subscribe(PATH, scope, counter));
              expected.put(counter, 0);
            } else if (action < 4 && !live.isEmpty()) {
              Counter subscriber = List.copyOf(live.keySet()).get(random.nextInt(live.size()));
              WatchTable.Subscription cancelled = Objects.requireNonNull(live.remove(subscriber));
              cancelled.cancel();
              cancelled.cancel();
            } else {
              state = write(table, state);
              live.keySet().forEach(subscriber -> expected.merge(subscriber, 1, Integer::sum));
            }
          }

          expected.forEach((subscriber, count) -> assertThat(subscriber.received).isEqualTo(count));
          assertThat(table.count()).isEqualTo(live.size());
          List.copyOf(live.values()).forEach(WatchTable.Subscription::cancel);
          assertThat(table.countsByPath()).isEmpty();
        });
  }

  private static State write(WatchTable table, State state) {
    StateMachine.Applied applied = States.write(state);
    var changes = new ArrayList<HistoryEntry>();
    changes.add(Objects.requireNonNull(applied.change()));
    table.dispatch(applied.state(), changes);
    return applied.state();
  }
}
