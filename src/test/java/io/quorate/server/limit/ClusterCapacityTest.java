package io.quorate.server.limit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Admission and trimming on member 1, which has a heap of 1 GB, beside smaller members. */
class ClusterCapacityTest {
  private static final int VALUE_BYTES = 100_000;
  private static final Command PUT = transact(List.of(put("new")));

  private final AtomicLong retainedBytes = new AtomicLong();
  private final HeapBudget budget = new HeapBudget(1, heap(1_024), retainedBytes::get);
  private final KeyHistoryTrimmer trimmer = new KeyHistoryTrimmer(budget);
  private State state = State.initial(ClusterSettings.DEFAULT);
  private long nowMs = 1;

  ClusterCapacityTest() {
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    apply(new Command.OfKeys(new KeyCommand.SetRetention(RevisionRetention.BY_AGE)));
    apply(transact(IntStream.range(0, 100).mapToObj(i -> put("k" + i)).toList()));
  }

  @Test
  void smallestVoterLimitsTheClusterUntilItIsRemoved() {
    join(new MemberHeap(2, heap(16), true, false));
    assertThat(budget.hasCapacityFor(PUT, VALUE_BYTES, state)).isFalse();
    assertThat(budget.rejectionDetail(state)).contains("member 2 (budget 8 MB: data 9 MB");

    budget.setMembers(List.of(voter()));
    assertThat(budget.hasCapacityFor(PUT, VALUE_BYTES, state)).isTrue();
  }

  @Test
  void smallObserverLimitsNoWritesAndStops() {
    var observer = new MemberHeap(2, heap(16), false, false);
    var onObserver = new HeapBudget(2, heap(16), () -> 0);
    join(observer);
    onObserver.setMembers(List.of(voter(), observer));

    assertThat(budget.hasCapacityFor(PUT, VALUE_BYTES, state)).isTrue();
    assertThatThrownBy(() -> onObserver.requireHeap(onObserver.requiredHeapBytes(state)))
        .hasMessageContaining("-Xmx32m");
    onObserver.setMembers(List.of(voter(), new MemberHeap(2, heap(16), true, false)));
    assertThat(onObserver.requiredHeapBytes(state)).as("as a voter").isEqualTo(16 << 20);
  }

  @Test
  void voterWithAFullLiveHeapStopsGrowth() {
    join(new MemberHeap(2, heap(1_024), true, true));

    assertThat(budget.hasCapacityFor(PUT, 100, state)).isFalse();
    assertThat(budget.hasCapacityFor(transact(List.of(put("k1"))), VALUE_BYTES, state)).isTrue();
    assertThat(budget.rejectionDetail(state)).contains("after a GC on member 2");
  }

  @Test
  void smallCommandsAreChargedForTheDataThatTheyCopyOrTrack() {
    apply(
        transact(
            IntStream.range(0, 10_000)
                .<Txn.Op>mapToObj(i -> Txn.Put.of(Bytes.utf8("tiny" + i), Bytes.EMPTY))
                .toList()));
    join(new MemberHeap(2, heap(32), true, false));
    Command touchAll =
        transact(
            IntStream.range(0, 100)
                .<Txn.Op>mapToObj(
                    i ->
                        new Txn.Put(
                            Bytes.utf8("k" + i),
                            Optional.empty(),
                            OptionalLong.of(0),
                            Txn.Previous.OMIT))
                .toList());

    assertThat(budget.hasCapacityFor(touchAll, 1_000, state)).isFalse();
    assertThat(budget.hasCapacityFor(keepVersions("tiny"), 100, state)).isFalse();
    assertThat(budget.hasCapacityFor(keepVersions("k"), 100, state)).isTrue();
  }

  @Test
  void fullHeapAdmitsUpdatesInPlaceInsideCompoundCommands() {
    join(new MemberHeap(2, heap(1_024), true, true));
    var update = new Command.SetData(ZPath.ROOT, Bytes.utf8("x"), null, Precondition.NONE);
    var growth = new Command.SetData(ZPath.ROOT, Bytes.wrap(new byte[99]), null, Precondition.NONE);
    var check = new Command.Check(ZPath.ROOT, -1);

    for (Command.Op op : List.of(update, growth)) {
      var transaction = new Command.Transaction(List.of(), List.of(check), List.of(op));
      for (Command command :
          List.of(
              new Command.Guarded(List.of(), op),
              new Command.Multi(List.of(check, op)),
              transaction,
              new Command.Joint(transaction, Txn.of(put("k1"), put("k2"))))) {
        assertThat(budget.hasCapacityFor(command, VALUE_BYTES, state))
            .as("%s of %s", command.getClass().getSimpleName(), op)
            .isEqualTo(op == update);
      }
    }
  }

  @Test
  void putThatKeepsALargeValueIsNoUpdateInPlace() {
    apply(transact(List.of(Txn.Put.of(Bytes.utf8("small"), Bytes.wrap(new byte[16 << 10])))));
    join(new MemberHeap(2, heap(1_024), true, true));

    for (String key : List.of("small", "k1")) {
      var keep =
          new Txn.Put(Bytes.utf8(key), Optional.empty(), OptionalLong.of(0), Txn.Previous.OMIT);
      assertThat(budget.hasCapacityFor(transact(List.of(keep)), 100, state))
          .as(key)
          .isEqualTo(key.equals("small"));
    }
  }

  @Test
  void rejectionAdvisesOnKeptVersionsIfTheyFillTheHeap() {
    apply(keepVersions("new"));
    update(150);
    apply(new Command.OfKeys(new KeyCommand.Compact(state.keys().revision())));

    assertThat(budget.rejectionDetail(state))
        .contains("kept versions 14 MB", "quorate purge")
        .doesNotContain("Delete data");
  }

  @Test
  void applyWaitsOnlyWhileRetainedDataEndangersTheHeap() {
    retainedBytes.set(700L << 20);
    assertThat(budget.mustFreeRetainedData(state)).isFalse();

    retainedBytes.set(900L << 20);
    assertThat(budget.mustFreeRetainedData(state)).isTrue();
  }

  @Test
  void revisionStaysReadableFor10MinutesAfterItWasCurrent() {
    long listed = state.keys().revision();
    nowMs += 10 * KeyHistoryTrimmer.MIN_AGE_MS;
    update(800);
    assertThat(state.keys().digestAt(listed)).isPresent();

    nowMs += KeyHistoryTrimmer.MIN_AGE_MS;
    update(1);
    assertThat(state.keys().historyBytes()).isBetween(64L << 20, 65L << 20);
  }

  @Test
  void historyBeyondTheDefaultMakesWayOnASmallObserver() {
    join(new MemberHeap(2, heap(256), false, false));

    update(800);

    assertThat(state.keys().historyBytes()).isBetween(64L << 20, 66L << 20);
  }

  @Test
  void historyIsTrimmedBeforeWritesAreRejected() {
    join(new MemberHeap(2, heap(32), true, false));

    for (int i = 0; i < 200; i++) {
      update(1);
      assertThat(budget.hasCapacityFor(transact(List.of(put("other"))), VALUE_BYTES, state))
          .isTrue();
    }
    assertThat(state.keys().historyBytes()).isGreaterThan(4 << 20);
  }

  @Test
  void oldMassDeleteMakesWayBeforeWritesAreRejected() {
    apply(transact(List.of(new Txn.DeleteRange(KeyRange.ALL, Txn.Previous.OMIT))));
    assertThat(trimmer.maybeTrim(state, nowMs)).isEmpty();
    join(new MemberHeap(2, heap(20), true, false));
    assertThat(budget.hasCapacityFor(PUT, VALUE_BYTES, state)).isTrue();

    apply(trimmer.maybeTrim(state, nowMs + TrimPolicy.GRACE_MS).orElseThrow());

    assertThat(state.keys().historyBytes()).isZero();
  }

  private void update(int count) {
    for (int i = 0; i < count; i++) {
      nowMs += 20;
      apply(PUT);
      trimmer.maybeTrim(state, nowMs).ifPresent(this::apply);
    }
  }

  private void join(MemberHeap member) {
    budget.setMembers(List.of(voter(), member));
  }

  private static MemberHeap voter() {
    return new MemberHeap(1, heap(1_024), true, false);
  }

  private static HeapSize heap(long megabytes) {
    return new HeapSize(megabytes << 20, 1 << 20);
  }

  private static Command keepVersions(String prefix) {
    return new Command.SetRules(
        new RuleScope.KeyPrefix(Bytes.utf8(prefix)),
        List.of(new Rule(null, null, null, false, 1_000)));
  }

  private static Txn.Op put(String key) {
    return Txn.Put.of(Bytes.utf8(key), Bytes.wrap(new byte[VALUE_BYTES]));
  }

  private static Command transact(List<Txn.Op> ops) {
    return new Command.OfKeys(new KeyCommand.Transact(new Txn(List.of(), ops, List.of())));
  }

  private void apply(Command command) {
    state =
        StateMachine.apply(
                state, Submission.of(Submission.Author.CLUSTER, command), new LeaderStamp(nowMs))
            .state();
  }
}
