package io.quorate.server.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class HistoricalTreesTest {
  private static final int WRITES = 30_000;
  private static final List<ZnodeTree> TREES = new ArrayList<>();
  private static State newest = State.initial(ClusterSettings.DEFAULT);

  @BeforeAll
  static void write() {
    TREES.add(newest.tree());
    for (int i = 1; i <= WRITES; i++) {
      var set =
          new Command.SetData(
              ZPath.of("/zookeeper"), Bytes.utf8("value " + i), null, Precondition.NONE);
      newest =
          StateMachine.apply(newest, Submission.of(Author.CLUSTER, set), new LeaderStamp(i))
              .state();
      TREES.add(newest.tree());
    }
  }

  @Test
  void historicalTreeIsCorrectInAnyRequestOrder() {
    var trees = new HistoricalTrees();

    for (int zxid : new int[] {5, WRITES, 0, 29_999, 20_000, 4, 6, 13_616, 13_615, 13_617, 5}) {
      assertThat(trees.at(zxid, newest).orElseThrow().digest())
          .as("zxid " + zxid)
          .isEqualTo(TREES.get(zxid).digest());
    }
    assertThat(trees.at(WRITES + 1, newest)).isEmpty();
  }

  @Test
  void repeatedReadAtOneZxidDoesNotUndoTheHistoryAgain() {
    var trees = new HistoricalTrees();
    ZnodeTree polled = trees.at(100, newest).orElseThrow();
    ZnodeTree abandoned = trees.at(200, newest).orElseThrow();

    for (int i = 1; i <= HistoricalTrees.MAX_CACHED_RESULTS; i++) {
      assertThat(trees.at(WRITES - i, newest)).isPresent();
      assertThat(trees.at(100, newest)).containsSame(polled);
    }

    assertThat(trees.at(200, newest).orElseThrow()).isNotSameAs(abandoned);
  }

  @Test
  void excessConcurrentRequestsAreRejectedAsBusy() throws InterruptedException {
    var trees = new HistoricalTrees();
    var start = new CountDownLatch(1);
    var busy = new AtomicInteger();
    var served = new AtomicInteger();
    var threads = new ArrayList<Thread>();
    for (int zxid : Collections.nCopies(200, 1)) {
      threads.add(
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      start.await();
                      assertThat(trees.at(zxid, newest)).isPresent();
                      served.incrementAndGet();
                    } catch (HistoricalTrees.BusyException e) {
                      busy.incrementAndGet();
                    } catch (InterruptedException e) {
                      Thread.currentThread().interrupt();
                    }
                  }));
    }

    start.countDown();
    for (Thread thread : threads) {
      thread.join();
    }

    assertThat(served.get() + busy.get()).isEqualTo(200);
    assertThat(served.get()).isPositive();
    assertThat(busy.get()).isPositive();
    assertThat(trees.at(1, newest)).as("request after the overload").isPresent();
  }
}
