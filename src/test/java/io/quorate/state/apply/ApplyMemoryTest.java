package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyOutcome;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.RangeQuery;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.TxnResult;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures the allocation of full log entries of small commands that refer to much data. */
class ApplyMemoryTest {
  private static final int ENTRY_COMMANDS = 256;
  private static final int MB = 1 << 20;
  private static final int RELEASED_LEVEL = FormatLevel.APPLY_MEMORY_LIMIT - 1;
  private static final Bytes KEY = Bytes.utf8("bundle");
  private static final Txn.Put KEEP_VALUE =
      new Txn.Put(KEY, Optional.empty(), OptionalLong.of(0), Txn.Previous.OMIT);
  private static final KeyRange JOBS = KeyRange.ofPrefix(Bytes.utf8("jobs/"));

  private State state = State.initial(ClusterSettings.DEFAULT);
  private long maxHistoryBytes = Long.MAX_VALUE;
  private long allocatedBytes;

  @Test
  void putsThatKeepALargeValueDoNotCopyIt() {
    apply(new Command.RaiseLevel(RELEASED_LEVEL), 1);
    apply(txn(Txn.Put.of(KEY, Bytes.wrap(new byte[MB]))), 1);

    List<Outcome> outcomes = apply(txn(KEEP_VALUE), ENTRY_COMMANDS);

    assertThat(outcomes).noneMatch(Outcome::isRejection);
    assertThat(allocatedBytes).isLessThan(8 * MB);
    assertThat(state.keys().keys().get(KEY))
        .isEqualTo(new KeyValue(KEY, Bytes.wrap(new byte[MB]), 2, 258, 257, 0));
  }

  @Test
  void loadedHistoryHoldsEachKeptValueOnce() throws IOException {
    apply(new Command.RaiseLevel(RELEASED_LEVEL), 1);
    for (String value : List.of("a", "b")) {
      apply(txn(Txn.Put.of(KEY, Bytes.utf8(value.repeat(2_000)))), 1);
      apply(txn(KEEP_VALUE), 20);
    }
    var saved = new ByteArrayOutputStream();
    SnapshotCodec.write(state, saved);

    State loaded = SnapshotCodec.read(new ByteArrayInputStream(saved.toByteArray()));

    Set<byte[]> arrays = Collections.newSetFromMap(new IdentityHashMap<>());
    for (KeySpace.RevisionCursor revisions = loaded.keys().eventsFrom(2); revisions.next(); ) {
      arrays.add(revisions.events().getFirst().keyValue().readValue((array, from, size) -> array));
    }
    assertThat(arrays).hasSize(2);
    assertThat(States.describe(loaded)).isEqualTo(States.describe(state));
  }

  @Test
  void entryAddsAbout16MegabytesOfKeptValuesToTheHistory() {
    apply(new Command.RaiseLevel(FormatLevel.APPLY_MEMORY_LIMIT), 1);
    apply(txn(Txn.Put.of(KEY, Bytes.wrap(new byte[MB]))), 1);

    List<Outcome> outcomes = apply(txn(KEEP_VALUE), ENTRY_COMMANDS);

    assertThat(outcomes.subList(0, 17)).noneMatch(Outcome::isRejection);
    assertThat(outcomes.subList(17, ENTRY_COMMANDS)).allMatch(ApplyMemoryTest::isThrottled);
    assertThat(state.keys().revision()).isEqualTo(2 + 17);
  }

  @ParameterizedTest
  @ValueSource(ints = {RELEASED_LEVEL, FormatLevel.APPLY_MEMORY_LIMIT})
  void listingIsBuiltOnlyWhenItIsReadAndShowsTheKeysOfItsOperation(int level) {
    createJobs(level, 20_000);
    Txn.Op nestedListing = new Txn.Nested(Txn.of(new Txn.Range(RangeQuery.of(JOBS))));

    List<Outcome> outcomes = apply(txn(Txn.Put.of(KEY, KEY), nestedListing), ENTRY_COMMANDS);

    assertThat(allocatedBytes).isLessThan(8 * MB);
    apply(txn(new Txn.DeleteRange(JOBS, Txn.Previous.OMIT)), 1);
    var last = (KeyOutcome.Transacted) ((Outcome.OfKeys) outcomes.getLast()).outcome();
    TxnResult nested = ((TxnResult.Nested) last.result().evaluated().results().getLast()).result();
    assertThat(nested.isDeferred()).isFalse();
    assertThat(((TxnResult.RangeResult) nested.results().getFirst()).keys()).hasSize(20_000);
  }

  @ParameterizedTest
  @ValueSource(ints = {RELEASED_LEVEL, FormatLevel.APPLY_MEMORY_LIMIT})
  void scansOfOneEntryShareTheWorkBudgetFromLevel7(int level) {
    createJobs(level, 20_000);
    Txn.Op[] listings =
        Collections.nCopies(90, new Txn.Range(RangeQuery.of(JOBS))).toArray(Txn.Op[]::new);
    Command heavy = txn(Txn.Put.of(KEY, KEY), new Txn.Nested(Txn.of(listings)));
    List<Command> commands =
        IntStream.range(0, 40).mapToObj(i -> i < 39 ? heavy : txn(KEEP_VALUE)).toList();

    List<Outcome> outcomes = apply(commands);

    assertThat(outcomes.stream().filter(ApplyMemoryTest::isThrottled).count())
        .isEqualTo(level == RELEASED_LEVEL ? 0 : 20);
    assertThat(outcomes.getLast().isRejection()).as("a cheap command is rejected").isFalse();
  }

  @Test
  void copiesOfAZnodesDataStayWithinTheMembersLimitOnTheHistory() {
    apply(
        new Command.SetData(ZPath.ROOT, Bytes.wrap(new byte[100_000]), null, Precondition.NONE), 1);
    var setAcl = new Command.SetAcl(ZPath.ROOT, Acl.OPEN, Precondition.NONE);
    maxHistoryBytes = 4 * MB;

    List<Outcome> outcomes = apply(setAcl, ENTRY_COMMANDS);

    assertThat(outcomes).noneMatch(Outcome::isRejection);
    assertThat(state.history().weightBytes()).isBetween(3L * MB, 4L * MB);
  }

  @Test
  void deletedDataStaysInTheHistoryBeyondTheMembersLimit() {
    ZPath path = ZPath.of("/large");
    Bytes data = Bytes.wrap(new byte[MB]);
    apply(
        new Command.Put(
            path,
            data,
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED),
        1);
    maxHistoryBytes = MB / 2;

    apply(new Command.Delete(path, Precondition.NONE), 1);

    assertThat(state.history().retainedAfter()).isEqualTo(state.zxid() - 1);
  }

  private void createJobs(int level, int count) {
    apply(new Command.RaiseLevel(level), 1);
    apply(
        txn(
            IntStream.range(0, count)
                .mapToObj(i -> Txn.Put.of(Bytes.utf8("jobs/" + i), Bytes.EMPTY))
                .toArray(Txn.Op[]::new)),
        1);
    assertThat(state.keys().keys().size()).isEqualTo(count);
  }

  private static boolean isThrottled(Outcome outcome) {
    return outcome instanceof Outcome.Rejected rejected && rejected.code() == ErrorCode.THROTTLEDOP;
  }

  private static Command txn(Txn.Op... ops) {
    return new Command.OfKeys(new KeyCommand.Transact(Txn.of(ops)));
  }

  private List<Outcome> apply(Command command, int copies) {
    return apply(Collections.nCopies(copies, command));
  }

  private List<Outcome> apply(List<Command> entry) {
    List<Submission> submissions =
        entry.stream().map(command -> Submission.of(Author.CLUSTER, command)).toList();
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    StateMachine.AppliedAll applied =
        StateMachine.applyAll(
            state, submissions, new LeaderStamp(1), new WorkBudget(), maxHistoryBytes);
    allocatedBytes = threads.getCurrentThreadAllocatedBytes() - before;
    state = applied.state();
    return applied.results().stream().map(result -> result.result().outcome()).toList();
  }
}
