package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.testing.States;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** The clients of one run, with a random subset of the workloads. Feeds the log to their models. */
public final class Clients {
  /** The most by which a member's clock runs fast or slow. */
  public static final double MAX_DRIFT = 0.01;

  /** A minimum age of idempotency keys that none reaches in a run. */
  public static final long KEY_AGE_BEYOND_RUN_MS = 86_400_000;

  private final Requests requests;
  private final SessionWorkload sessions;
  private final ReadWorkload reads;
  private final KeyedLockWorkload keyedLock;
  private final ForeignLockWorkload foreignLock;
  private final SequencedKeyWorkload sequencedKeys;
  private final List<Workload> workloads;
  private final List<Workload> weighted = new ArrayList<>();
  private final Map<Submission.IdempotencyKey, Outcome> firstOutcomes = new HashMap<>();
  private final TreeMap<Long, List<Object>> digests = new TreeMap<>();
  private int level;

  public Clients(
      Random random,
      Trace trace,
      Executor clientThread,
      int maxValueBytes,
      ClusterSettings settings) {
    requests = new Requests(random, trace, clientThread, settings);
    var znodes = new Registers(requests, 0, maxValueBytes);
    var keys = new Registers(requests, 1, maxValueBytes);
    sessions = new SessionWorkload(requests);
    reads = new ReadWorkload(requests, znodes, keys);
    List<Workload> writers =
        List.of(new ZnodeWorkload(requests, znodes, sessions), new KvWorkload(requests, keys));
    var recipes = new RecipeTree(trace);
    var waits = new WaitWorkload(requests, sessions, recipes);
    keyedLock = new KeyedLockWorkload(requests, sessions);
    foreignLock = new ForeignLockWorkload(requests, sessions);
    sequencedKeys = new SequencedKeyWorkload(requests);
    // A model follows those that it reads: sessions, then waits, then the recipes.
    workloads =
        List.of(
            sessions,
            writers.getFirst(),
            writers.getLast(),
            reads,
            waits,
            new RecipePathWorkload(requests, recipes),
            new LockWorkload(requests, waits, recipes, LockNode.Mode.LOCK),
            keyedLock,
            foreignLock,
            sequencedKeys,
            new GroupWorkload(requests, waits, recipes),
            new BarrierWorkload(requests, waits, recipes),
            new ContainerClaimWorkload(requests),
            new InheritedAclWorkload(requests),
            new CounterWorkload(requests, recipes),
            new QueueWorkload(requests, recipes),
            new LifetimeWorkload(requests, sessions),
            new PathLengthWorkload(requests),
            new SetupWorkload(requests),
            new ZnodeWatchClient(requests, znodes),
            new KeyWatchClient(requests, keys));
    workloads.forEach(
        workload -> weighted.addAll(Collections.nCopies(random.nextInt(3), workload)));
    weighted.addAll(Collections.nCopies(4, writers.get(random.nextInt(2))));
  }

  /** Returns the error with which a member may measure a duration: drift and rounding. */
  static long maxClockErrorMs(long durationMs) {
    return (long) (durationMs * MAX_DRIFT / (1 - MAX_DRIFT)) + 3;
  }

  /** Sets the format level of the state before the first log entry. */
  public void startAt(int initialLevel) {
    var raise = Submission.of(Submission.Author.CLUSTER, new Command.RaiseLevel(initialLevel));
    Outcome outcome = StateMachine.predict(States.atLevel(0), raise);
    workloads.forEach(workload -> workload.onCommand(raise, outcome));
    level = initialLevel;
  }

  /** Sends a random request to a member. */
  public void act(Node node) {
    node.schedule(() -> requests.pickRecent(weighted, weighted.size()).act(node), 0);
  }

  public void readLinearizably(Node node) {
    node.schedule(() -> reads.readLinearizably(node), 0);
  }

  /**
   * Called when any member has applied an entry.
   *
   * @param applied its commands, unless the member skipped them
   */
  public void onApplied(long index, List<Submission> applied, List<Outcome> outcomes, State after) {
    if (index > appliedIndex()) {
      for (int i = 0; i < applied.size(); i++) {
        Outcome outcome = outcomes.get(i);
        requests.trace.add(
            "entry "
                + index
                + " (to zxid "
                + after.zxid()
                + "): "
                + Requests.describe(applied.get(i).command())
                + " -> "
                + Objects.requireNonNullElse(
                    Requests.errorOf(outcome), outcome.getClass().getSimpleName()));
        onCommand(applied.get(i), outcome, after.timeMs());
      }
      level = after.level();
      workloads.forEach(workload -> workload.onEntry(after));
    }
    checkState(index, after);
  }

  /** Checks that all members have the same state at an index, however they got it. */
  public void checkState(long index, State state) {
    IdempotencyCache cache = state.idempotencyCache();
    List<Object> digest =
        List.of(
            state.zxid(),
            state.timeMs(),
            state.term(),
            state.level(),
            state.settings(),
            state.digest(),
            state.metadataDigest(),
            state.keys().revision(),
            state.keys().compactRevision(),
            state.keys().historyBytes(),
            state.sessions().size(),
            state.rules().version(),
            state.kept().weightBytes(),
            List.of(cache.results().size(), cache.grants().size(), cache.clients().size()),
            List.of(cache.results().weightBytes(), cache.clients().weightBytes()));
    assertThat(digest)
        .as("state at index %d", index)
        .isEqualTo(digests.computeIfAbsent(index, first -> digest));
  }

  private void onCommand(Submission submission, Outcome outcome, long timeMs) {
    assertThat(submission.command().requiredLevel())
        .as("format level of a command")
        .isLessThanOrEqualTo(level);
    requests.onCommand(submission, outcome);
    ErrorCode error = Requests.errorOf(outcome);
    Submission.IdempotencyKey key = submission.idempotencyKey();
    long session = submission.author().sessionId();
    if (KeyedLockWorkload.owns(submission)) {
      keyedLock.onOwnCommand(submission, outcome);
    } else if (ForeignLockWorkload.owns(submission)) {
      foreignLock.onOwnCommand(submission, outcome);
    } else if (SequencedKeyWorkload.owns(submission)) {
      sequencedKeys.onOwnCommand(submission, outcome, timeMs);
    } else if (key != null && firstOutcomes.containsKey(key)) {
      requests.trace.count(RareBranch.RESULT_REPLAYED);
      assertThat(outcome).as("result of a retry").isEqualTo(firstOutcomes.get(key));
    } else if (session != 0 && !sessions.exists(session)) {
      assertThat(error).as("error of an expired session's write").isNotNull();
    } else if (error != ErrorCode.THROTTLEDOP && error != ErrorCode.KEYSFULL) {
      if (key != null
          && error != ErrorCode.NOAUTH
          && error != ErrorCode.RULESCHANGED
          && error != ErrorCode.INVALIDVALUE) {
        firstOutcomes.put(key, outcome);
      }
      workloads.forEach(workload -> workload.onCommand(submission, outcome));
    }
    if (submission.command() instanceof Command.RaiseLevel raise) {
      if (level == 0) {
        assertThat(raise.level()).as("first level of a new cluster").isEqualTo(FormatLevel.NEWEST);
      } else if (level < FormatLevel.MIN_SERVING && raise.level() == FormatLevel.MIN_SERVING) {
        requests.trace.count(RareBranch.RAISED_TO_MINIMUM_LEVEL);
      } else if (level == FormatLevel.MIN_SERVING && raise.level() > level) {
        requests.trace.count(RareBranch.FINALIZED);
      }
      level = Math.max(level, raise.level());
    }
    if (submission.command() instanceof Command.Fence) {
      requests.trace.count(RareBranch.BATCH_FENCED);
    }
  }

  /** Returns the highest index that any member has applied. */
  public long appliedIndex() {
    return digests.isEmpty() ? 0 : digests.lastKey();
  }

  public int acknowledgedWrites() {
    return requests.acknowledged;
  }

  /** Lists the requests, events and expiries that are outstanding. */
  public List<String> unfinished() {
    return Stream.concat(requests.unfinished(), workloads.stream().flatMap(Workload::unfinished))
        .toList();
  }
}
