package io.quorate.server.limit;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.quorate.server.monitoring.CommandNames;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.LeaderStamp;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.history.History;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.testing.SealedTypes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.RecordComponent;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the estimates of admission with the real memory usage of {@link ExtremeWorkloads}.
 *
 * <p>The objects reachable from the state, after each step and after loading a snapshot, must not
 * exceed the estimate of {@code HeapUsage}. That estimate, without histories and cached results,
 * may grow by twice the charge of the write in flight; commands that are never charged, and rules,
 * may also add twice the existing data. Apply may allocate 4 MB plus 32 times the bytes that it
 * charges, adds, deletes or records in the history; for purges, rules and accounts, also those of
 * the state. Every kind of command and every component of the state needs a workload.
 */
@Tag("campaign")
class HeapEstimateTest {
  private static final HeapSize HEAP = new HeapSize(1 << 30, 0);
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** An empty state, the batch numbers of 255 members, and the headers of history blocks. */
  private static final long FIXED_BYTES = 32 << 10;

  /**
   * A write in flight is charged at least half of what it adds; the budget's margin covers the
   * rest.
   */
  private static final int MAX_GROWTH_PER_CHARGED_BYTE = 2;

  /** Includes garbage, such as the copied nodes of persistent trees. */
  private static final int MAX_ALLOCATION_PER_BYTE = 32;

  /** A new block of the history, and the loading of classes. */
  private static final long FIXED_ALLOCATION_BYTES = 4 << 20;

  private final SoftAssertions checks = new SoftAssertions();
  private final Set<Class<?>> appliedKinds = new HashSet<>();
  private final Set<String> changedComponents = new HashSet<>();

  @Test
  void estimatesCoverEveryCommandAndEveryPartOfTheState() throws Exception {
    for (ExtremeWorkloads.Workload workload : ExtremeWorkloads.all()) {
      State state = State.initial(ClusterSettings.DEFAULT);
      for (ExtremeWorkloads.Step step : workload.steps()) {
        List<Submission> submissions = step.submissions(state);
        String label =
            workload.name()
                + ", step "
                + workload.steps().indexOf(step)
                + " ("
                + CommandNames.of(submissions.getFirst().command())
                + ")";
        State after = applyAndCheck(label, state, submissions);
        checkRetainedHeap(label, after);
        recordChangedComponents(state, after);
        state = after;
      }
      checkRetainedHeap("a load of " + workload.name(), reload(state));
    }

    checks.assertAll();
    assertThat(appliedKinds).containsAll(SealedTypes.casesOf(Command.class));
    assertThat(Stream.of(State.class.getRecordComponents()).map(RecordComponent::getName))
        .isSubsetOf(changedComponents);
  }

  private State applyAndCheck(String label, State before, List<Submission> submissions)
      throws Exception {
    State state = before;
    var stamp = new LeaderStamp(before.timeMs() + 10);
    long chargedBytes = 0;
    long allocatedBytes = 0;
    for (Submission submission : submissions) {
      byte[] encoded = EntryCodec.encodeSubmission(submission);
      appliedKinds.add(submission.command().getClass());
      chargedBytes +=
          encoded.length
              + CommandGrowth.impliedBytes(submission.command(), state, HEAP)
              + CommandGrowth.UNCHARGED_OVERHEAD_BYTES;
      // As on a member, a decoded command shares no objects with other commands.
      Submission decoded =
          EntryCodec.decode(EntryCodec.encodeUnsequenced(List.of(encoded)))
              .readSubmissions()
              .getFirst();
      long startBytes = THREADS.getCurrentThreadAllocatedBytes();
      StateMachine.Applied applied = StateMachine.apply(state, decoded, stamp);
      allocatedBytes += THREADS.getCurrentThreadAllocatedBytes() - startBytes;
      assertThat(applied.result().outcome()).as(label).matches(outcome -> !outcome.isRejection());
      state = applied.state();
    }

    Command command = submissions.getFirst().command();
    long growthBytes = dataBytes(state) - dataBytes(before);
    // A delete is never charged, and a rule is not charged for the names that it copies.
    long exemptBytes =
        !command.mayGrow() || command instanceof Command.SetRules ? 2 * dataBytes(before) : 0;
    checks
        .assertThat(growthBytes)
        .as("growth by %s", label)
        .isLessThanOrEqualTo(MAX_GROWTH_PER_CHARGED_BYTE * chargedBytes + exemptBytes);
    long affectedBytes =
        chargedBytes
            + Math.abs(growthBytes)
            + Math.abs(state.history().weightBytes() - before.history().weightBytes())
            + (rebuildsItsPart(command) ? submissions.size() * Heaps.usedBytes(state) : 0);
    checks
        .assertThat(allocatedBytes)
        .as("allocation by %s", label)
        .isLessThan(FIXED_ALLOCATION_BYTES + MAX_ALLOCATION_PER_BYTE * affectedBytes);
    return state;
  }

  /** These administrative commands copy the history, the rules or the accounts. */
  private static boolean rebuildsItsPart(Command command) {
    return command instanceof Command.Purge
        || command instanceof Command.OfRules
        || command instanceof Command.OfKeys(KeyCommand.ChangeAccounts change);
  }

  /** Omits the idempotency cache, which has a limit of its own instead of a charge. */
  private static long dataBytes(State state) {
    HeapUsage usage = HeapUsage.of(state, HEAP);
    return usage.dataBytes() + usage.keptBytes() - state.idempotencyCache().heapBytes();
  }

  /**
   * The history is checked apart, because a full member drops it with its share of the estimate.
   */
  private void checkRetainedHeap(String label, State state) throws IllegalAccessException {
    State data = state.withHistory(History.startingAfter(state.zxid()));
    checks
        .assertThat(RetainedHeap.bytesOf(data))
        .as("data after %s", label)
        .isLessThan(FIXED_BYTES + Heaps.usedBytes(data));
    checks
        .assertThat(RetainedHeap.bytesOf(state.history()))
        .as("history after %s", label)
        .isLessThan(FIXED_BYTES + state.history().heapBytes(0));
  }

  private static State reload(State state) throws IOException {
    var snapshot = new ByteArrayOutputStream();
    SnapshotCodec.write(state, snapshot);
    return SnapshotCodec.read(new ByteArrayInputStream(snapshot.toByteArray()));
  }

  private void recordChangedComponents(State before, State after)
      throws ReflectiveOperationException {
    for (RecordComponent component : State.class.getRecordComponents()) {
      if (!component.getAccessor().invoke(before).equals(component.getAccessor().invoke(after))) {
        changedComponents.add(component.getName());
      }
    }
  }
}
