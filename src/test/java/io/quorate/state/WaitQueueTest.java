package io.quorate.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.state.LockNode.Kind;
import io.quorate.state.LockNode.Mode;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Compares the queries that count ranges of the index with a list of the lock nodes. */
class WaitQueueTest {
  private static final ZPath PATH = ZPath.of("/lock");

  private ZooVector<LockNode, ZPath> index = ZooVector.empty(Comparator.<LockNode>naturalOrder());

  @Test
  void semaphoreIsHeldByItsFirstLockNodes() {
    Seeds.each(
        20,
        seed -> {
          var random = new Random(seed);
          var mode = new Mode(Kind.PERMIT, 1 + random.nextInt(200));
          List<LockNode> nodes = fill(random, List.of(mode));

          WaitQueue queue = queue(null);

          assertThat(queue.holders()).isEqualTo(nodes.stream().limit(mode.limit()).toList());
          assertThat(queue.isAvailable(mode)).isEqualTo(nodes.size() < mode.limit());
          for (int i = 0; i < nodes.size(); i++) {
            assertThat(queue.isGranted(nodes.get(i))).isEqualTo(i < mode.limit());
            assertThat(queue.countAhead(nodes.get(i))).isEqualTo(i);
          }
        });
  }

  @Test
  void barrierTripsAtItsLastUnreleasedParty() {
    Seeds.each(
        20,
        seed -> {
          var random = new Random(seed);
          var mode = new Mode(Kind.PARTY, 1 + random.nextInt(100));
          long released = 1 + random.nextInt(100);
          List<LockNode> waiting =
              fill(random, List.of(mode)).stream()
                  .filter(node -> node.fencingToken() > released)
                  .toList();

          WaitQueue queue = queue(znode(BarrierState.data(released), 1));

          assertThat(queue.countWaitingParties(mode)).isEqualTo(waiting.size());
          assertThat(queue.trippingToken(mode))
              .isEqualTo(
                  waiting.size() < mode.limit()
                      ? -1
                      : waiting.get(mode.limit() - 1).fencingToken());
        });
  }

  @Test
  void readersAndWritersAreCountedAheadOfEachOther() {
    Seeds.each(
        5,
        seed -> {
          List<LockNode> nodes = fill(new Random(seed), List.of(Mode.READ, Mode.WRITE, Mode.LOCK));

          WaitQueue queue = queue(null);

          assertThat(nodes.stream().map(queue::countAhead))
              .isEqualTo(nodes.stream().map(nodes::indexOf).toList());
        });
  }

  /** Fills the queue and its neighbors in the index. Some lock nodes share a fencing token. */
  private List<LockNode> fill(Random random, List<Mode> modes) {
    index = ZooVector.empty(Comparator.<LockNode>naturalOrder());
    var nodes = new ArrayList<LockNode>();
    long fencingToken = 1;
    for (int sequence = 0, count = random.nextInt(300); sequence < count; sequence++) {
      fencingToken += random.nextInt(2);
      Mode mode = modes.get(random.nextInt(modes.size()));
      String name = mode.prefix(random.nextLong()) + "%010d".formatted(sequence);
      for (ZPath lock : List.of(ZPath.of("/a"), PATH, PATH.child("below"))) {
        index = WaitQueue.addToIndex(index, lock.child(name), znode(Bytes.EMPTY, fencingToken));
      }
      nodes.add(Objects.requireNonNull(LockNode.of(PATH.child(name), fencingToken)));
    }
    return nodes;
  }

  private WaitQueue queue(@Nullable Znode lockZnode) {
    return new WaitQueue(index, PATH, lockZnode, FormatLevel.NEWEST);
  }

  private static Znode znode(Bytes data, long zxid) {
    return Znode.create(data, null, Acl.OPEN, Lifetime.PERSISTENT, zxid, 0);
  }
}
