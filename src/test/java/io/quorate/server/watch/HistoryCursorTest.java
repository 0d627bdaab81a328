package io.quorate.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.server.watch.WatchTable.Scope;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.apply.States;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HistoryCursorTest {
  /** Otherwise a stream would find new events in every time slice and never finish catching up. */
  @Test
  void cursorStopsAtTargetZxidDespiteNewerWrites() {
    Seeds.each(
        20,
        seed -> {
          var random = new Random(seed);
          State state = State.initial(ClusterSettings.DEFAULT);
          long first = state.zxid();
          var cursor =
              new HistoryCursor(ZPath.ROOT, Scope.NODE, EventPosition.after(first), Long.MAX_VALUE);
          List<Long> seen = new ArrayList<>();
          while (state.zxid() < first + 200) {
            for (int writes = random.nextInt(20); writes >= 0; writes--) {
              state = States.write(state).state();
            }
            long targetZxid = state.zxid() - random.nextInt(5);
            boolean caughtUp = false;
            while (!caughtUp) {
              HistoryCursor.Batch batch = cursor.next(state, targetZxid, 7, 1_000).orElseThrow();
              batch.events().stream()
                  .map(TreeEvent::position)
                  .map(EventPosition::zxid)
                  .forEach(seen::add);
              caughtUp = batch.caughtUp();
            }
            long lastDelivered = Math.max(targetZxid, seen.isEmpty() ? first : seen.getLast());
            assertThat(seen)
                .isEqualTo(LongStream.rangeClosed(first + 1, lastDelivered).boxed().toList());
          }
        });
  }
}
