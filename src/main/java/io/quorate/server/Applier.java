package io.quorate.server;

import io.quorate.consensus.LogConsumer;
import io.quorate.server.env.Environment;
import io.quorate.server.env.Loop;
import io.quorate.server.limit.HeapBudget;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.state.ApplyResult;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.ErrorCode;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Migration;
import io.quorate.state.Outcome;
import io.quorate.state.Policies;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.apply.WorkBudget;
import io.quorate.state.codec.CorruptEntryException;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.history.History;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.mvcc.KeySpace;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed log entries to the state machine, in order, on a single thread. For each entry
 * it executes the commands, fires the watches, publishes the new state and then completes the
 * client writes.
 *
 * <p>{@link StateMachine} executes the commands. Their changes go to the {@link ChangeListener},
 * which {@link QuorateServer} connects to {@code WatchTable.dispatch}. The {@link Batcher}
 * completes the writes.
 *
 * <p>If a consistency check shows that this member's state has diverged from the leader's, the
 * applier stops publishing events, states and write results, but keeps applying the log.
 *
 * <p>The replicator thread adds entries to an {@link ApplyQueue} and blocks while it is full; the
 * applier thread never waits for the replicator. An exception during apply is fatal, because the
 * state can no longer be trusted.
 */
final class Applier implements LogConsumer, Loop {
  private static final Logger LOG = LoggerFactory.getLogger(Applier.class);
  private static final int MAX_RECENT_DIGESTS = 10_000;

  /**
   * Minimum interval between log messages about invalid commands, which clients can trigger at any
   * rate.
   */
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ApplyQueue<Task> queue = new ApplyQueue<>(Applier::sizeInBytes);
  private final PublishedState published;
  private final Batcher batcher;
  private final Checkpointer checkpointer;
  private final HeapBudget heapBudget;
  private final ClosedAccess closedAccess;
  private final ChangeListener listener;
  private final ServerMetrics metrics;
  private final Consumer<Throwable> fatalErrorHandler;
  private final Consumer<String> divergenceHandler;
  private final LeaderRpc.Handler leaderRpcHandler;
  private final Environment environment;
  private final Clock clock;

  /** The log time of {@link #state}, for the replicator thread. */
  private volatile long logTimeMs;

  /** Completes when the applier thread ends. */
  private final CompletableFuture<Boolean> terminated = new CompletableFuture<>();

  /** The pending request of {@link #trimHistory}; 0 if there is none. */
  private final AtomicLong trimThroughZxid = new AtomicLong();

  /** Set before {@link #start}. */
  private AppliedEntryListener entryListener = AppliedEntryListener.NONE;

  /** Set before {@link #start}. */
  private RestorePoint restorePoint;

  // Confined to the applier thread.
  private State state;
  private History publishedHistory;
  private long appliedIndex;
  private boolean diverged;
  private boolean checksConsistency = true;
  private final MissingWriteDetector missingWrites = new MissingWriteDetector();
  private Policies publishedPolicies;
  private @Nullable KeySpace publishedKeys;
  private int treeReplacements;
  private final List<AppliedStep> unpublishedSteps = new ArrayList<>();
  private final RecentDigests recentDigests = new RecentDigests(MAX_RECENT_DIGESTS);
  private @Nullable Runnable delayedTask;
  private long delayedTaskDueNanos;
  private long nextWarningNanos;

  /** Receives state changes on the applier thread. Implemented in {@link QuorateServer}. */
  interface ChangeListener {
    /**
     * Called for every entry that changed the zxid, the data or the policies, before its state is
     * published. {@code changes} is empty if no znode has changed.
     */
    void onChanges(State after, List<HistoryEntry> changes);

    /**
     * Called when the whole state is replaced, for example by a snapshot. The intermediate changes
     * are unknown.
     */
    void onStateReplaced(State after);

    /**
     * Drops all references to the state, and runs {@code load}. Then acts like {@link
     * #onStateReplaced}, and ends the release of the {@link PublishedState}.
     *
     * @param outcome fails if {@code load} does
     */
    void reloadState(Supplier<State> load, CompletionStage<?> outcome);

    /**
     * Called for every applied command.
     *
     * @param before the state before the group of commands that were applied together with this one
     */
    void onCommandApplied(
        Command command, State before, State after, StateMachine.CommandResult commandResult);

    /** Called before the commands that a member has proposed are applied. */
    void onBatch(int member, List<Submission> submissions);

    /** Called after a changed key space is published. */
    void onKeysChanged();

    /** Called after a migration step is applied and published. */
    void onMigrationStep(Migration.Step step, WriteResult result);
  }

  private record AppliedStep(Migration.Step step, ApplyResult result) {}

  private sealed interface Task {
    record Apply(CommittedEntry entry) implements Task {}

    record InternalEntry(long index) implements Task {}

    record Checkpoint(long index, byte[] logMeta) implements Task {}

    record SnapshotAt(long index, CompletableFuture<Snapshot> future) implements Task {}

    record Install(
        long index, byte[] logMeta, InputStream snapshot, CompletableFuture<Boolean> loaded)
        implements Task {}

    record WakeUp() implements Task {}

    record Stop() implements Task {}
  }

  Applier(
      Environment environment,
      Clock clock,
      PublishedState published,
      Batcher batcher,
      Checkpointer checkpointer,
      HeapBudget heapBudget,
      ClosedAccess closedAccess,
      RestorePoint restorePoint,
      ChangeListener listener,
      ServerMetrics metrics,
      Consumer<Throwable> fatalErrorHandler,
      Consumer<String> divergenceHandler,
      LeaderRpc.Handler leaderRpcHandler) {
    this.published = published;
    this.batcher = batcher;
    this.checkpointer = checkpointer;
    this.heapBudget = heapBudget;
    this.closedAccess = closedAccess;
    this.listener = listener;
    this.metrics = metrics;
    this.fatalErrorHandler = fatalErrorHandler;
    this.divergenceHandler = divergenceHandler;
    this.leaderRpcHandler = leaderRpcHandler;
    this.environment = environment;
    this.clock = clock;
    this.nextWarningNanos = environment.nanoTime();
    restore(published.state(), restorePoint);
  }

  /** Sets the state to which the log is applied. Call it before {@link #start}. */
  final void restore(State restored, RestorePoint point) {
    restorePoint = point;
    state = restored;
    publishedHistory = restored.history();
    publishedPolicies = restored.policies();
    publishedKeys = restored.keys();
    treeReplacements = restored.treeReplacements();
    logTimeMs = restored.timeMs();
  }

  void setEntryListener(AppliedEntryListener entryListener) {
    this.entryListener = entryListener;
  }

  /** Call it before {@link #start}. */
  void skipConsistencyChecks() {
    checksConsistency = false;
  }

  void start() {
    environment.start("quorate-applier", this);
  }

  /** Applies the queued entries and stops the thread, waiting up to 5 s. */
  void stop() throws InterruptedException {
    enqueue(new Task.Stop());
    environment.await(terminated, TimeUnit.SECONDS.toNanos(5));
  }

  /** Requests that the znode history is dropped through {@code zxid}. Does not block. */
  void trimHistory(long zxid) {
    trimThroughZxid.set(zxid);
    queue.offer(new Task.WakeUp());
  }

  // Called on the replicator thread

  @Override
  public RestorePoint restorePoint() {
    appliedIndex = restorePoint.index();
    published.publish(state, appliedIndex);
    listener.onStateReplaced(state);
    entryListener.onStateReplaced(state, appliedIndex);
    return restorePoint;
  }

  @Override
  public void onCommitted(long index, long stampMs, ByteBuffer entry) {
    enqueue(new Task.Apply(new CommittedEntry.Entry(index, stampMs, entry)));
  }

  @Override
  public void onInternalEntry(long index) {
    enqueue(new Task.InternalEntry(index));
  }

  @Override
  public void onElected(OptionalLong lastTimestampMs) {
    clock.onElected(lastTimestampMs.orElse(logTimeMs));
  }

  @Override
  public void onNewTerm(long index, long term, int leaderId, long stampMs) {
    enqueue(new Task.Apply(new CommittedEntry.NewTerm(index, stampMs, term, leaderId)));
  }

  @Override
  public void checkpoint(long index, byte[] logMeta) {
    enqueue(new Task.Checkpoint(index, logMeta));
  }

  @Override
  public void setCheckpointUrgency(int percent) {
    checkpointer.setUrgency(percent);
  }

  @Override
  public long dataBytes() {
    return checkpointer.newestBytes();
  }

  @Override
  public CompletionStage<Snapshot> snapshotAt(long index) {
    var future = new CompletableFuture<Snapshot>();
    enqueue(new Task.SnapshotAt(index, future));
    return future;
  }

  @Override
  public void installSnapshot(long index, byte[] logMeta, InputStream snapshot) throws IOException {
    var loaded = new CompletableFuture<Boolean>();
    enqueue(new Task.Install(index, logMeta, snapshot, loaded));
    try {
      CompletableFuture<?> ended = CompletableFuture.anyOf(loaded, terminated);
      environment.await(ended, Long.MAX_VALUE);
      ended.getNow(null);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while loading the snapshot", e);
    } catch (CompletionException e) {
      Throwable cause = Failures.causeOf(e);
      throw new IOException(cause.getMessage(), cause);
    }
    if (!loaded.isDone()) {
      throw new IOException("the applier stopped before it loaded the snapshot");
    }
  }

  @Override
  public byte[] handleRpc(int fromMember, byte[] request) {
    return leaderRpcHandler.handle(fromMember, request);
  }

  private static int sizeInBytes(Task task) {
    return task instanceof Task.Apply(CommittedEntry.Entry entry) ? entry.bytes().remaining() : 0;
  }

  private void enqueue(Task task) {
    try {
      queue.put(task);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while queueing a committed entry", e);
    }
  }

  // Called on the applier thread

  /**
   * Schedules a task to run on the applier thread after a delay, between two entries. Must be
   * called on the applier thread, and only one task may be scheduled at a time.
   *
   * <p>The applier thread wakes for every entry anyway, whereas a timer thread would need an extra
   * wakeup for each task.
   */
  void schedule(long delayNanos, Runnable task) {
    if (delayedTask != null) {
      throw new IllegalStateException("a delayed task is already scheduled");
    }
    delayedTask = task;
    delayedTaskDueNanos = environment.nanoTime() + delayNanos;
  }

  @Override
  public long nanosUntilReady() {
    if (queue.size() > 0) {
      return 0;
    }
    return delayedTask == null
        ? Long.MAX_VALUE
        : Math.max(0, delayedTaskDueNanos - environment.nanoTime());
  }

  @Override
  public boolean step() {
    try {
      Task task = nextTask();
      if (task == null) {
        return true;
      }
      if (process(task)) {
        trimHistoryIfRequested();
        metrics.onEntryApplied(state);
        if (heapBudget.mustFreeRetainedData(state)) {
          checkpointer.freeRetainedData();
        }
        return true;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Throwable e) {
      terminated.completeExceptionally(e);
      fatalErrorHandler.accept(e);
    }
    terminated.complete(true);
    return false;
  }

  /** Waits for a task. If the delayed task is due first, runs it and returns null. */
  private @Nullable Task nextTask() throws InterruptedException {
    Runnable delayed = delayedTask;
    if (delayed == null) {
      return queue.take();
    }
    long remainingNanos = delayedTaskDueNanos - environment.nanoTime();
    Task task = remainingNanos > 0 ? queue.poll(remainingNanos) : null;
    if (task == null) {
      delayedTask = null;
      delayed.run();
    }
    return task;
  }

  private void trimHistoryIfRequested() {
    if (trimThroughZxid.get() != 0) {
      state = state.withHistory(state.history().trimmedThrough(trimThroughZxid.getAndSet(0)));
      publish(appliedIndex, List.of());
    }
  }

  private boolean process(Task task) throws CorruptEntryException, InterruptedException {
    switch (task) {
      case Task.Apply apply -> {
        assert apply.entry.index() > appliedIndex : "applied twice: " + apply.entry.index();
        switch (apply.entry) {
          case CommittedEntry.Entry entry -> apply(entry);
          case CommittedEntry.NewTerm term -> apply(term);
        }
        if (!diverged) {
          entryListener.onApplied(apply.entry, state);
        }
      }
      case Task.InternalEntry internal -> {
        assert internal.index > appliedIndex : "applied twice: " + internal.index;
        publish(internal.index, List.of());
        if (!diverged) {
          entryListener.onInternalEntry(internal.index);
        }
      }
      case Task.Checkpoint checkpoint -> {
        requireAppliedIndex(checkpoint.index);
        checkpointer.requestCheckpoint(state, checkpoint.index, checkpoint.logMeta);
      }
      case Task.SnapshotAt snapshot -> {
        requireAppliedIndex(snapshot.index);
        snapshot.future.complete(
            new PinnedSnapshot(state, state.history().pin(), heapBudget.requiredHeapBytes(state)));
      }
      case Task.Install install -> install(install);
      case Task.WakeUp wakeUp -> {}
      case Task.Stop stop -> {
        return false;
      }
    }
    return true;
  }

  private void install(Task.Install install) throws InterruptedException {
    assert install.index >= appliedIndex : "a snapshot precedes the state: " + install.index;
    if (diverged) {
      load(install);
      return;
    }
    if (heapBudget.fitsBesideSnapshot(state)) {
      listener.onStateReplaced(load(install));
    } else {
      LOG.info(
          "Releasing the state to load a snapshot; requests wait or fail: index={}", install.index);
      checkpointer.releaseStates();
      entryListener.onStateReleased();
      listener.reloadState(
          () -> {
            releaseState();
            return load(install);
          },
          terminated);
    }
    entryListener.onStateReplaced(state, appliedIndex);
    publishState();
    batcher.reconcile(state.nextBatches().get(batcher.member()));
  }

  private void releaseState() {
    published.release(terminated);
    state = State.initial(state.settings());
    publishedHistory = state.history();
    publishedKeys = null;
    metrics.onEntryApplied(state);
  }

  private State load(Task.Install install) {
    try {
      state = closedAccess.enforceOn(SnapshotCodec.read(install.snapshot, heapBudget::requireHeap));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
    logTimeMs = state.timeMs();
    install.loaded.complete(true);
    treeReplacements = state.treeReplacements();
    appliedIndex = install.index;
    // Save even if diverged: the log cannot be compacted until this checkpoint is durable.
    checkpointer.requestCheckpoint(state, install.index, install.logMeta);
    return state;
  }

  private void apply(CommittedEntry.NewTerm term) {
    StateMachine.Applied applied = LogReplay.applyNewTerm(state, term);
    state = closedAccess.enforceOn(applied.state());
    onCommandResult(new Command.NewTerm(term.term(), term.leaderId()), applied.result(), null);
    publish(term.index(), List.of());
  }

  private void apply(CommittedEntry.Entry task) throws CorruptEntryException {
    var stamp = new LeaderStamp(task.timestampMs());
    var budget = new WorkBudget();
    var changes = new ArrayList<HistoryEntry>();
    switch (EntryCodec.decode(task.bytes())) {
      case EntryCodec.Entry.Unsequenced solo -> {
        applyAll(solo.readSubmissions(), stamp, budget, changes);
        publish(task.index(), changes);
        for (Submission submission : solo.readSubmissions()) {
          notifyIfFence(submission.command());
        }
      }
      case EntryCodec.Entry.Batch batch -> {
        boolean isLocalBatch = batch.member() == batcher.member() && batch.boot() == batcher.boot();
        switch (StateMachine.checkBatch(state, batch.member(), batch.boot(), batch.sequence())) {
          case ADMITTED -> {
            listener.onBatch(batch.member(), batch.readSubmissions());
            List<WriteResult> results = List.of();
            if (isLocalBatch) {
              results = applyLocalBatch(batch, stamp, budget, changes);
            } else {
              applyAll(batch.readSubmissions(), stamp, budget, changes);
            }
            state =
                StateMachine.advanceBatch(state, batch.member(), batch.boot(), batch.sequence());
            publish(task.index(), changes);
            if (isLocalBatch && diverged) {
              batcher.onBatchSkipped(batch.sequence(), state.nextBatches().get(batcher.member()));
            } else if (isLocalBatch) {
              batcher.onBatchApplied(batch.sequence(), results);
            }
          }
          case DUPLICATE, REJECTED -> {
            // A diverged member may skip every batch of the leader.
            batch.readSubmissions().forEach(s -> checkConsistency(s.command(), task.timestampMs()));
            publish(task.index(), changes);
            if (isLocalBatch) {
              batcher.onBatchSkipped(batch.sequence(), state.nextBatches().get(batch.member()));
            }
          }
        }
      }
    }
  }

  /**
   * Applies a batch that this member proposed, in groups of writes. A new group starts at each
   * {@linkplain SubmitOptions#isolated isolated} write, because the results of earlier writes must
   * not reflect it. A change of a policy or of rules is a group of its own, for the audit log.
   */
  private List<WriteResult> applyLocalBatch(
      EntryCodec.Entry.Batch batch,
      LeaderStamp stamp,
      WorkBudget budget,
      List<HistoryEntry> changes) {
    List<Submission> submissions = batch.readSubmissions();
    BitSet isolated = batcher.beginApply(batch.sequence());
    var results = new ArrayList<WriteResult>(submissions.size());
    for (int from = 0, to; from < submissions.size(); from = to) {
      int next = isolated.nextSetBit(from + 1);
      int limit = next < 0 ? submissions.size() : next;
      State before = isAuditedInFull(submissions.get(from)) ? state : null;
      to = from + 1;
      while (before == null && to < limit && !isAuditedInFull(submissions.get(to))) {
        to++;
      }
      for (StateMachine.CommandResult commandResult :
          applyAll(submissions.subList(from, to), stamp, budget, changes)) {
        results.add(
            new WriteResult(commandResult.result(), state, commandResult.repeated(), null, before));
      }
    }
    return results;
  }

  private static boolean isAuditedInFull(Submission submission) {
    Command command = CommandTraversal.unguarded(submission.command());
    return command instanceof Command.OfPolicy
        || command instanceof Command.OfRules
        || command instanceof Command.ApplySetup;
  }

  private List<StateMachine.CommandResult> applyAll(
      List<Submission> submissions,
      LeaderStamp stamp,
      WorkBudget budget,
      List<HistoryEntry> changes) {
    State before = state;
    StateMachine.AppliedAll applied =
        StateMachine.applyAll(state, submissions, stamp, budget, heapBudget.maxHistoryBytes(state));
    state = closedAccess.enforceOn(applied.state());
    for (int i = 0; i < submissions.size(); i++) {
      StateMachine.CommandResult commandResult = applied.results().get(i);
      if (commandResult.change() != null) {
        changes.add(commandResult.change());
      }
      Command command = submissions.get(i).command();
      onCommandResult(command, commandResult.result(), commandResult.failure());
      if (command instanceof Command.Migrate migrate) {
        unpublishedSteps.add(new AppliedStep(migrate.step(), commandResult.result()));
      }
      listener.onCommandApplied(command, before, state, commandResult);
    }
    return applied.results();
  }

  private void onCommandResult(
      Command command, ApplyResult result, @Nullable RuntimeException failure) {
    checkConsistency(command, state.timeMs());
    metrics.onCommand(command, result.outcome());
    if (result.outcome() instanceof Outcome.Rejected rejection
        && rejection.code() == ErrorCode.RUNTIMEINCONSISTENCY
        && environment.nanoTime() - nextWarningNanos >= 0) {
      nextWarningNanos = environment.nanoTime() + WARNING_INTERVAL_NANOS;
      LOG.error(
          "Rejected an invalid command that should not have reached the Raft log: command={},"
              + " detail={}. Please report this as a bug.",
          command.getClass().getSimpleName(),
          rejection.detail(),
          failure);
    }
  }

  private void notifyIfFence(Command command) {
    if (command instanceof Command.Fence fence
        && fence.member() == batcher.member()
        && fence.boot() == batcher.boot()) {
      batcher.onFenceApplied(fence.next());
    }
  }

  /** Compares the leader's digest with this member's digest at the same zxid. */
  private void checkConsistency(Command command, long timeMs) {
    if (command instanceof Command.Audit check
        && checksConsistency
        && (recentDigests.conflictsWith(check)
            || missingWrites.onCheck(check.zxid(), state.zxid(), timeMs))) {
      diverged = true;
      divergenceHandler.accept(
          "consistency check failed: this member's tree differs from the leader's at zxid 0x"
              + Long.toHexString(check.zxid())
              + "; the member rejects reads and writes");
    }
  }

  /** Records the digest at the end of an entry, for a consistency check that may follow shortly. */
  private void recordDigest() {
    recentDigests.add(state);
  }

  /**
   * Fires the watches, then publishes the state. The caller completes the writes afterwards, so
   * that neither a read nor a write result overtakes a watch event.
   */
  private void publish(long index, List<HistoryEntry> changes) {
    appliedIndex = index;
    logTimeMs = state.timeMs();
    if (diverged) {
      unpublishedSteps.clear();
      return;
    }
    if (state.treeReplacements() != treeReplacements) {
      // A migration replaced the tree, so the intermediate changes are unknown.
      treeReplacements = state.treeReplacements();
      recentDigests.clear();
      publishedPolicies = state.policies();
      listener.onStateReplaced(state);
      publishState();
      return;
    }

    assert checkContinues(published.state(), changes);
    if (!changes.isEmpty() || state.keys() != publishedKeys) {
      recordDigest();
    }
    checkpointer.recordChanges(published.state(), changes, state);
    // A purge replaces the history without a change, and watches must not read the retired one.
    // Nor may the state that watches hold retain old keys or kept versions.
    boolean replacesRetainedValues =
        state.history() != publishedHistory
            || state.keys() != publishedKeys
            || state.kept() != published.state().kept();
    boolean mayChangeAccess =
        state.policies() != publishedPolicies
            || state.rules().version() != published.state().rules().version();
    // Bookmarks must reach every zxid that a read can report, such as that of a session's close.
    boolean advancesZxid = state.zxid() != published.state().zxid();
    if (advancesZxid || replacesRetainedValues || mayChangeAccess) {
      publishedPolicies = state.policies();
      listener.onChanges(state, changes);
    }
    publishState();
  }

  /**
   * Asserts that the state and its changes follow {@code before}, as watches and clients assume.
   * Returns true, for use in an assertion.
   */
  private boolean checkContinues(State before, List<HistoryEntry> changes) {
    long zxid = before.zxid();
    for (HistoryEntry change : changes) {
      assert change.zxid() > zxid : "change " + change.zxid() + " follows zxid " + zxid;
      zxid = change.zxid();
    }
    assert state.zxid() >= zxid : "state " + state.zxid() + " follows zxid " + zxid;
    assert state.level() >= before.level() : "the format level has decreased";
    return true;
  }

  private void publishState() {
    published.publish(state, appliedIndex);
    if (state.keys() != publishedKeys) {
      publishedKeys = state.keys();
      listener.onKeysChanged();
    }
    publishedHistory.retire(state.history());
    publishedHistory = state.history();
    if (!unpublishedSteps.isEmpty()) {
      unpublishedSteps.forEach(
          appliedStep ->
              listener.onMigrationStep(
                  appliedStep.step, new WriteResult(appliedStep.result, state, false)));
      unpublishedSteps.clear();
    }
  }

  private void requireAppliedIndex(long index) {
    if (appliedIndex != index) {
      throw new IllegalStateException(
          "state requested at index " + index + ", but the applied index is " + appliedIndex);
    }
  }

  private record PinnedSnapshot(State state, History.Pin hold, long requiredHeapBytes)
      implements Snapshot {
    @Override
    public void writeTo(OutputStream out) throws IOException {
      SnapshotCodec.write(state, requiredHeapBytes, out);
    }

    @Override
    public void close() {
      hold.close();
    }
  }
}
