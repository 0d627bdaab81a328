package io.quorate.state.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.history.HistoricalTrees;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.apply.States;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HistoryTest {
  @Test
  void evictsOldestEntriesAndRetainsRestWithoutGaps() {
    State state = afterCreates(State.initial(limits(3, 1 << 20)), 5);

    assertThat(state.history().retainedAfter()).isEqualTo(2);
    assertThat(state.history().changeCount()).isEqualTo(3);
    assertThat(new HistoricalTrees().at(1, state)).isEmpty();
    assertThat(new HistoricalTrees().at(2, state).orElseThrow().contains(path(1))).isTrue();
    assertThat(new HistoricalTrees().at(2, state).orElseThrow().contains(path(2))).isFalse();
    assertThat(new HistoricalTrees().at(6, state)).as("future zxid").isEmpty();
  }

  @Test
  void byteLimitIsEnforced() {
    State state = afterCreates(State.initial(limits(1_000, 4_000)), 30);

    assertThat(state.history().weightBytes()).isBetween(2_500L, 4_000L);
    assertThat(state.history().size()).isLessThan(30);
  }

  @Test
  void loweringLimitsTrimsImmediately() {
    State state = afterCreates(State.initial(limits(100, 1 << 20)), 10);

    State trimmed = apply(state, new Command.Configure(limits(4, 1 << 20)));

    assertThat(trimmed.history().retainedAfter()).isEqualTo(6);
  }

  @Test
  void zeroEventLimitLeavesOnlyCurrentTreeReadable() {
    State state = afterCreates(State.initial(limits(0, 1 << 20)), 2);

    assertThat(state.history().size()).isZero();
    assertThat(state.history().retainedAfter()).isEqualTo(2);
    assertThat(new HistoricalTrees().at(2, state)).contains(state.tree());
    assertThat(new HistoricalTrees().at(1, state)).isEmpty();
  }

  @Test
  void searchOfASubtreeSkipsOtherBlocksAndMissesNoChange() {
    State state = State.initial(limits(9_500, 1 << 30));
    List<ZPath> rare = List.of(ZPath.of("/é"), ZPath.of("/é/b"), ZPath.of("/é/b/c"));
    for (int i = 0; i < 10_000; i++) {
      boolean isRare = i % 4_000 == 600;
      state = apply(state, put(isRare ? rare.get(i / 4_000) : path(i), new byte[1_000]));
    }
    History history = state.history();

    for (ZPath root : List.of(ZPath.ROOT, rare.get(0), rare.get(1), rare.get(2), path(9_999))) {
      assertThat(paths(history.from(0, root)).filter(path -> path.isWithin(root)))
          .isNotEmpty()
          .isEqualTo(paths(history.entries()).filter(path -> path.isWithin(root)).toList());
    }
    assertThat(paths(history.from(0, rare.get(2))).count()).isLessThan(history.size() / 10);
  }

  private static Stream<ZPath> paths(History.Entries entries) {
    Stream.Builder<ZPath> paths = Stream.builder();
    while (entries.nextOffset()) {
      entries.value().changes().forEach(change -> paths.add(change.path()));
    }
    return paths.build();
  }

  @Test
  void entriesAreFoundAcrossManyBlocks() {
    State state = afterCreates(State.initial(limits(9_500, 1 << 30)), 10_000);
    History history = state.history();
    assertThat(history.segments()).hasSizeGreaterThan(3);

    for (long from : new long[] {0, 500, 501, 502, 777, 9_999, 10_000, 10_001}) {
      var seen = new ArrayList<Long>();
      History.Entries entries = history.from(from);
      while (entries.nextOffset()) {
        assertThat(entries.value().zxid()).isEqualTo(entries.zxid());
        seen.add(entries.zxid());
      }
      assertThat(seen)
          .as("from %d", from)
          .isEqualTo(LongStream.rangeClosed(Math.max(501, from), 10_000).boxed().toList());
      assertThat(entries.nextOffset()).isFalse();
    }
    assertThat(new HistoricalTrees().at(500, state).orElseThrow().size()).isEqualTo(4 + 500);
    assertThat(new HistoricalTrees().at(499, state)).isEmpty();
  }

  @Test
  void forkedHistoriesAreIndependent() {
    State common = afterCreates(State.initial(limits(100, 1 << 20)), 3);
    List<String> before = States.describe(common);

    State first = apply(common, put(path(77), new byte[10]));
    State second = apply(common, put(path(88), new byte[200]));
    State firstExtended = apply(first, put(path(99), new byte[5]));

    assertThat(States.describe(common)).isEqualTo(before);
    assertThat(changedPaths(firstExtended)).endsWith("/n2", "/n77", "/n99");
    assertThat(changedPaths(second)).endsWith("/n2", "/n88");
  }

  @Test
  void blocksOfRetiredHistoryAreReusedUnlessPinned() {
    State state = afterCreates(State.initial(limits(200, 64 << 20)), 50, 10_000);
    History pinned = state.history();
    List<String> before = describeSegments(pinned);
    History.Pin pin = pinned.pin();

    state = publishWrites(state, 1_000);

    assertThat(describeSegments(pinned)).isEqualTo(before);
    assertThat(pinned.pin(0)).as("a retired history cannot be pinned again").isNull();
    int pooled = state.history().pooledBlocks();
    pin.close();
    assertThat(state.history().pooledBlocks()).isEqualTo(pooled + fullBlocks(pinned));

    state = publishWrites(state, 1_000);

    assertThat(state.history().pooledBlocks())
        .as("pooled blocks are reused, and dropped blocks are pooled")
        .isBetween(1, pooled + fullBlocks(pinned));
    assertThat(pinned.segments())
        .as("a long-lived state does not keep old blocks reachable")
        .allMatch(segment -> segment.block.bytes.length == 0);
    assertThat(changedPaths(state)).hasSize(200);
    assertThat(new HistoricalTrees().at(state.zxid() - 100, state).orElseThrow().size())
        .isEqualTo(state.tree().size() - 100);
  }

  @Test
  void retiredHistoryDoesNotServeEvictedZxids() {
    State old = afterCreates(State.initial(limits(200, 64 << 20)), 200, 10_000);
    long newest = old.zxid();

    State state = publishWrites(old, 150);

    assertThat(new HistoricalTrees().at(newest - 199, old)).isEmpty();
    assertThat(new HistoricalTrees().at(newest - 10, old).orElseThrow().size())
        .as("both histories retain this zxid")
        .isEqualTo(old.tree().size() - 10);
    assertThat(new HistoricalTrees().at(newest, state).orElseThrow().digest())
        .isEqualTo(old.tree().digest());
  }

  /**
   * Applies {@code changes} more writes and retires the previous history after each, as publishing
   * a state does.
   */
  private static State publishWrites(State from, int changes) {
    State state = from;
    for (int i = 0; i < changes; i++) {
      State next = apply(state, put(path((int) state.zxid()), new byte[10_000]));
      state.history().retire(next.history());
      state = next;
    }
    return state;
  }

  private static int fullBlocks(History history) {
    // The first two blocks are smaller: 64 KB and 128 KB.
    return history.segments().size() - 2;
  }

  /** Describes each segment by its first zxid and a hash of its bytes. */
  private static List<String> describeSegments(History history) {
    var segments = new ArrayList<String>();
    for (HistoryBlocks.Segment segment : history.segments()) {
      var bytes = new ByteWriter(segment.sizeBytes());
      segment.writeTo(bytes);
      segments.add(segment.firstZxid() + ":" + Arrays.hashCode(bytes.toArray()));
    }
    return segments;
  }

  @Test
  void changeLargerThanByteLimitEmptiesHistory() {
    State state = afterCreates(State.initial(limits(100, 4_000)), 3);

    State next = apply(state, put(path(50), new byte[5_000]));

    assertThat(next.history().size()).isZero();
    assertThat(next.history().retainedAfter()).isEqualTo(4);
    assertThat(afterCreates(next, 1).history().size())
        .as("later changes are recorded")
        .isEqualTo(1);
  }

  @Test
  void largeParentAclRepeatedPerChildDoesNotExhaustHeap() {
    var entries = new ArrayList<Acl.Entry>();
    entries.add(new Acl.Entry(Acl.ALL, "world", "anyone"));
    for (int i = 0; i < 500; i++) {
      entries.add(new Acl.Entry(Acl.READ, "digest", "u" + i + ":" + "x".repeat(1_900)));
    }
    State state = State.initial(limits(100_000, 64 << 20));
    state =
        apply(
            state,
            new Command.Put(
                path(0),
                Bytes.EMPTY,
                null,
                Precondition.NONE,
                new Acl(entries),
                Lifetime.PERSISTENT,
                Command.Parents.REQUIRED));
    assertThat(state.history().weightBytes()).isGreaterThan(900_000);
    var children = new ArrayList<Command.Op>();
    for (int i = 0; i < 5_000; i++) {
      children.add((Command.Op) put(path(0).child("c" + i), new byte[0]));
    }

    State next = apply(state, new Command.Multi(children));

    assertThat(next.tree().size()).isEqualTo(4 + 1 + 5_000);
    assertThat(next.history().size()).isZero();
    assertThat(next.history().retainedAfter()).isEqualTo(next.zxid());
  }

  private static List<String> changedPaths(State state) {
    var paths = new ArrayList<String>();
    History.Entries entries = state.history().entries();
    while (entries.nextOffset()) {
      entries.value().changes().forEach(change -> paths.add(change.path().toString()));
    }
    return paths;
  }

  private static State afterCreates(State from, int creations) {
    return afterCreates(from, creations, 100);
  }

  private static State afterCreates(State from, int creations, int bytes) {
    State state = from;
    for (int i = 0; i < creations; i++) {
      state = apply(state, put(path(i), new byte[bytes]));
    }
    return state;
  }

  private static Command put(ZPath path, byte[] data) {
    return new Command.Put(
        path,
        Bytes.wrap(data),
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.REQUIRED);
  }

  private static ZPath path(int number) {
    return ZPath.of("/n" + number);
  }

  private static State apply(State state, Command command) {
    return StateMachine.apply(
            state,
            new Submission(
                new Submission.Author(0, Submission.Author.ANY_GENERATION, List.of()),
                null,
                command),
            new LeaderStamp(1))
        .state();
  }

  private static ClusterSettings limits(int events, long bytes) {
    return new ClusterSettings(1 << 20, events, bytes, 1, 1, 1, 1, 1, 1, false);
  }
}
