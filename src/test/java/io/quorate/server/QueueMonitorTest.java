package io.quorate.server;

import static io.quorate.server.QueueMonitor.Condition.DEAD_LETTERS;
import static io.quorate.server.QueueMonitor.Condition.NORMAL;
import static io.quorate.server.QueueMonitor.Condition.STALLED;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.QueueMonitor.Condition;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class QueueMonitorTest {
  private static final long TEN_MINUTES_MS = 600_000;
  private static final ZPath JOBS = ZPath.of("/jobs");

  private final QueueFixture queues = new QueueFixture();

  @Test
  void queueStallsWhenItsOldestItemIsTenMinutesOld() {
    queues.elapse(TEN_MINUTES_MS);
    queues.add("/jobs");

    assertStallsAfterTenMinutes();
  }

  @Test
  void takePostponesTheStallAndAnAddDoesNot() {
    queues.add("/jobs");
    queues.add("/jobs");
    queues.elapse(TEN_MINUTES_MS);

    queues.apply(queues.take("/jobs"));

    assertStallsAfterTenMinutes();
  }

  @Test
  void restartedMemberFindsTheQueueAndObservesItForTenMinutes() {
    queues.add("/jobs");
    queues.elapse(TEN_MINUTES_MS);

    queues.restart();

    assertStallsAfterTenMinutes();
  }

  @Test
  void snapshotMayHideATake() {
    queues.add("/jobs");
    queues.elapse(TEN_MINUTES_MS);

    queues.monitor().onStateReplaced(queues.state());

    assertStallsAfterTenMinutes();
  }

  @Test
  void queueWithALeasedItemIsNotStalled() {
    queues.add("/jobs");
    queues.add("/jobs");
    queues.take("/jobs");

    queues.elapse(2 * TEN_MINUTES_MS);

    assertThat(conditions()).isEqualTo(Map.of("/jobs", NORMAL));
  }

  @Test
  void delayedItemDoesNotStallItsQueue() {
    queues.apply(new Command.AddItem(JOBS, Bytes.EMPTY, null, 5, 3 * TEN_MINUTES_MS));

    queues.elapse(2 * TEN_MINUTES_MS);

    assertThat(conditions()).isEqualTo(Map.of("/jobs", NORMAL));
  }

  @Test
  void deadLetterQueueCanStallOnlyOnceItIsUnlinked() {
    queues.linkDeadLetterQueue("/jobs", "/failed");
    queues.add("/jobs");
    Command.Done item = queues.take("/jobs");
    queues.apply(new Command.Lend(JOBS, item.item(), item.fencingToken(), 0));
    queues.elapse(TEN_MINUTES_MS);
    assertThat(conditions()).isEqualTo(Map.of("/failed", DEAD_LETTERS));

    queues.apply(new Command.SetQueue(JOBS, 0, null, 100));

    assertThat(conditions()).isEqualTo(Map.of("/failed", STALLED));
  }

  @Test
  void formerDeadLetterQueueStallsOnceItsSourceHasAnother() {
    queues.linkDeadLetterQueue("/jobs", "/failed");
    queues.add("/failed");

    queues.linkDeadLetterQueue("/jobs", "/rejected");
    queues.add("/rejected");
    queues.elapse(TEN_MINUTES_MS);

    assertThat(conditions()).isEqualTo(Map.of("/failed", STALLED, "/rejected", DEAD_LETTERS));
  }

  @Test
  void itemThatIsWrittenAsAZnodeIsTracked() {
    queues.apply(
        new Command.Put(
            ZPath.of("/jobs/ready/5-0000000000000007"),
            Bytes.EMPTY,
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.CREATED));

    assertStallsAfterTenMinutes();
  }

  @Test
  void deletedQueueIsForgotten() {
    queues.add("/app/jobs");
    State withQueue = queues.state();

    queues.apply(new Command.DeleteTree(ZPath.of("/app"), Precondition.NONE));

    assertThat(conditions(withQueue)).isEmpty();
  }

  private void assertStallsAfterTenMinutes() {
    queues.elapse(TEN_MINUTES_MS - 1);
    queues.add("/jobs");
    assertThat(conditions()).isEqualTo(Map.of("/jobs", NORMAL));
    queues.elapse(1);
    assertThat(conditions()).isEqualTo(Map.of("/jobs", STALLED));
  }

  private Map<String, Condition> conditions() {
    return conditions(queues.state());
  }

  private Map<String, Condition> conditions(State state) {
    var conditions = new HashMap<String, Condition>();
    queues
        .monitor()
        .forEachBacklog(
            state, backlog -> conditions.put(backlog.queue().toString(), backlog.condition()));
    return conditions;
  }
}
