package io.quorate.consensus.microraft;

import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.log.SnapshotChunk;
import io.quorate.consensus.microraft.frame.SnapshotFileOperation;
import io.quorate.consensus.microraft.frame.SnapshotMetadata;
import io.quorate.consensus.microraft.node.ConsensusConfig;
import io.quorate.consensus.microraft.node.RaftAssertions;
import io.quorate.consensus.microraft.node.RaftContext;
import io.quorate.consensus.microraft.store.CheckpointSchedule;
import io.quorate.consensus.microraft.store.DiskRaftStore;
import io.quorate.consensus.microraft.store.RestoredLog;
import io.quorate.consensus.microraft.store.SnapshotFiles;
import io.quorate.consensus.wal.WriteAheadLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when MicroRaft takes a snapshot, and has the {@code LogConsumer} write a durable
 * checkpoint for each one.
 *
 * <p>A newer snapshot would invalidate the one being sent to a peer, and drop the log that the peer
 * needs afterwards. A peer that makes progress therefore pins both, as far as disk space allows,
 * and checkpoints are meanwhile taken without MicroRaft (workaround 22).
 *
 * <p>The log can be compacted only up to the latest durable checkpoint, so proposals are deferred
 * while too much of it is not covered by one. Confined to the Raft thread.
 */
final class SnapshotScheduler implements DiskRaftStore.SnapshotStore {
  /**
   * Limit on entries not covered by a durable checkpoint; MicroRaft's ring buffer holds no more.
   */
  static final int MAX_UNCOVERED_ENTRIES = 2 * CheckpointSchedule.ENTRIES_PER_CHECKPOINT;

  private final RaftContext context;
  private final SnapshotFiles snapshotFiles;
  private final RaftAssertions assertions;
  private final CheckpointSchedule schedule;
  private final BooleanSupplier peerCatchingUp;

  private final Runnable onCheckpointDurable;
  private final List<CheckpointWaiter> checkpointWaiters = new ArrayList<>();
  private @Nullable DiskRaftStore store;
  private long appliedIndex;
  private long snapshotIndex;
  private int snapshotTerm;
  private @Nullable SnapshotMetadata snapshotMeta;

  /**
   * The index of the latest checkpoint, durable or not. Above the snapshot's if the log was pinned.
   */
  private long checkpointIndex;

  private long bytesSinceSnapshot;
  private long durableIndex;
  private boolean checkpointRequested;
  private boolean snapshotRequested;
  private boolean snapshotInProgress;
  private volatile boolean backlogFullAtLastTick;

  /** A caller waiting for a durable checkpoint that covers {@code index}. */
  private record CheckpointWaiter(long index, CompletableFuture<Void> covered) {}

  /**
   * @param peerCatchingUp whether a lagging member is catching up from the log
   * @param onCheckpointDurable called when a checkpoint has become durable, so that deferred
   *     proposals can proceed
   */
  SnapshotScheduler(
      RaftContext context,
      SnapshotFiles snapshotFiles,
      RaftAssertions assertions,
      BooleanSupplier peerCatchingUp,
      Runnable onCheckpointDurable) {
    this.context = context;
    this.snapshotFiles = snapshotFiles;
    this.assertions = assertions;
    this.peerCatchingUp = peerCatchingUp;

    this.onCheckpointDurable = onCheckpointDurable;
    ConsensusConfig config = context.config();
    schedule =
        new CheckpointSchedule(config.snapshotTriggerBytes(), config.id(), context.nanoTime());
  }

  /** Sets the log store. Must be called before any other method. */
  void setStore(DiskRaftStore store) {
    this.store = store;
  }

  /** Sets the index of the latest durable checkpoint at startup. */
  void initDurableIndex(long index) {
    durableIndex = index;
  }

  /** Initializes the indexes and snapshot metadata from the log restored at startup. */
  void restoreFrom(RestoredLog log) {
    appliedIndex = log.index();
    snapshotIndex = log.index();
    checkpointIndex = log.index();
    snapshotTerm = log.term();
    snapshotMeta = log.meta();
  }

  long appliedIndex() {
    return appliedIndex;
  }

  /** Counts an applied state machine entry towards the next checkpoint. */
  void addAppliedBytes(int entryBytes) {
    schedule.onApplied(entryBytes);
    bytesSinceSnapshot += entryBytes;
  }

  void onApplied(long index) {
    appliedIndex = index;
    if (schedule.isDue()) {
      maybeTakeSnapshot();
    }
  }

  void tick(long nowNanos) {
    schedule.updateIdleTimer(nowNanos);
    WriteAheadLog wal = store().log();
    schedule.scaleLimit(context.logConsumer().dataBytes(), wal.freeBytes());
    wal.reserveForCheckpoint(schedule.maxCheckpointBytes());
    backlogFullAtLastTick = isCheckpointBacklogFull();
    wal.setAppendsSuspended(
        backlogFullAtLastTick); // else proposals wait for a checkpoint that has no disk space
    context.logConsumer().setCheckpointUrgency(schedule.urgency());
    maybeTakeSnapshot();
  }

  private void maybeTakeSnapshot() {
    RaftNodeImpl raft = context.node();
    if (raft == null || snapshotInProgress || raft.state().role() == RaftRole.CANDIDATE) {
      return;
    }
    if (appliedIndex <= snapshotIndex) {
      checkpointRequested = false;
      SnapshotMetadata meta = snapshotMeta;
      if (snapshotRequested && meta != null) {
        // Nothing has been applied since the last snapshot, so the state still matches it.
        snapshotRequested = false;
        snapshotFiles.outgoing().create(snapshotIndex, meta, context.logConsumer());
      }
      return;
    }
    boolean scheduled =
        (schedule.isDue() || schedule.isIdleCheckpointDue(context.nanoTime()))
            && checkpointIndex <= durableIndex;
    boolean due = scheduled || checkpointRequested;
    if (snapshotRequested || ((due || hasExcessLog()) && !isLogPinned())) {
      takeSnapshot(raft);
    } else if (due) {
      snapshotInProgress = true;
      context
          .thread()
          .execute(() -> takeCheckpointOnly(raft)); // the caller may be applying an entry
    }
  }

  /** The pinned log may use half of the disk space that would be free without it. */
  private boolean isLogPinned() {
    return (snapshotFiles.outgoing().isServing() || peerCatchingUp.getAsBoolean())
        && bytesSinceSnapshot < store().log().freeBytes()
        && !isLowOnSpace();
  }

  /**
   * Returns whether log that was pinned should be compacted before the next scheduled checkpoint.
   */
  private boolean hasExcessLog() {
    return checkpointIndex > snapshotIndex
        && checkpointIndex <= durableIndex
        && (bytesSinceSnapshot > schedule.maxUncheckpointedBytes() || isLowOnSpace());
  }

  private void takeSnapshot(RaftNodeImpl raft) {
    snapshotInProgress = true;
    raft.takeSnapshot()
        .whenComplete(
            (report, failure) -> {
              snapshotInProgress = false;
              // If an election started in the meantime, the next tick retries (workaround 26).
              if (raft.state().role() != RaftRole.CANDIDATE) {
                assertions.check(failure);
              }
              if (failure == null && snapshotIndex <= durableIndex) {
                compactLog();
              }
            });
  }

  private void takeCheckpointOnly(RaftNodeImpl raft) {
    snapshotInProgress = false;
    checkpointRequested = false;
    if (appliedIndex > checkpointIndex && !RaftNodeStatus.isTerminal(raft.getStatus())) {
      store().flush();
      checkpoint(
          appliedIndex,
          new SnapshotMetadata(
              raft.state().log().getLogEntry(appliedIndex).getTerm(),
              raft.getCommittedMembers().populate(new DefaultRaftGroupMembersViewOrBuilder())));
    }
  }

  private void checkpoint(long index, SnapshotMetadata meta) {
    recordCheckpoint(index);
    context.logConsumer().checkpoint(index, meta.encode());
  }

  private void recordCheckpoint(long index) {
    checkpointIndex = index;
    schedule.onSnapshotTaken(index);
  }

  /** Requests a checkpoint ahead of schedule. */
  void requestCheckpoint() {
    checkpointRequested = true;
    maybeTakeSnapshot();
  }

  /** Requests a snapshot for a peer that needs one. The caller retries once the snapshot exists. */
  void requestSnapshot() {
    snapshotRequested = true;
    maybeTakeSnapshot();
  }

  /** Drops outgoing snapshots; peers get their snapshot from the next leader. */
  void onLeadershipLost() {
    snapshotFiles.outgoing().discard();
    snapshotRequested = false;
  }

  /** Returns whether proposals must wait for a durable checkpoint. */
  boolean isCheckpointBacklogFull() {
    return store().lastIndex() - durableIndex >= MAX_UNCOVERED_ENTRIES || schedule.isAtLimit();
  }

  /** Like {@link #isCheckpointBacklogFull}, for any thread. */
  boolean wasBacklogFullAtLastTick() {
    return backlogFullAtLastTick;
  }

  /**
   * Returns the throttle delay to apply after an entry of this size; see {@link
   * CheckpointSchedule}.
   */
  long throttleDelayNanos(long entryBytes) {
    return schedule.throttleDelayNanos(entryBytes);
  }

  /** Returns whether the disk has space for more log entries. */
  boolean hasLogSpace() {
    return store().log().canAppend();
  }

  /**
   * Requests an early checkpoint when disk space is low, because a checkpoint allows log
   * compaction.
   */
  void checkDiskSpace() {
    store().log().checkDiskSpace();
    if (isLowOnSpace()
        && schedule.uncheckpointedBytes() >= context.config().segmentBytes()
        && checkpointIndex <= durableIndex) {
      requestCheckpoint();
    }
  }

  private boolean isLowOnSpace() {
    WriteAheadLog wal = store().log();
    long requiredBytes = context.config().diskReserveBytes() + schedule.maxCheckpointBytes();
    return wal.freeBytes() < 2 * requiredBytes || !wal.hasReserve();
  }

  void requestCheckpointIfBacklogFull() {
    if (isCheckpointBacklogFull() && checkpointIndex <= durableIndex) {
      requestCheckpoint();
    }
  }

  /**
   * Completes {@code covered} once a durable checkpoint covers the current applied index, or
   * immediately if the uncovered log is too short to need one.
   */
  void awaitCheckpoint(CompletableFuture<Void> covered) {
    if (context.node() == null || !schedule.isShutdownCheckpointNeeded()) {
      covered.complete(null);
      return;
    }
    checkpointWaiters.add(new CheckpointWaiter(appliedIndex, covered));
    requestCheckpoint();
  }

  /**
   * Compacts the log after the {@code LogConsumer} has made a checkpoint at {@code index} durable.
   */
  void markCheckpointDurable(long index) {
    if (index <= durableIndex) {
      return;
    }
    durableIndex = index;
    schedule.onCheckpointDurable(index);
    checkpointWaiters.removeIf(waiter -> waiter.index <= index && waiter.covered.complete(null));
    compactLog();
    onCheckpointDurable.run();
    maybeTakeSnapshot();
  }

  private void compactLog() {
    RaftNodeImpl raft = context.node();
    store()
        .checkpointDurable(
            durableIndex,
            raft == null ? durableIndex + 1 : new LogRingBuffer(raft.state().log()).firstIndex());
  }

  /**
   * Returns the limit on bytes of applied entries that MicroRaft retains in memory while a peer
   * catches up.
   */
  long maxRetainedBytesForCatchUp() {
    return schedule.maxUncheckpointedBytes();
  }

  private DiskRaftStore store() {
    if (store == null) {
      throw new IllegalStateException("the log is not open");
    }
    return store;
  }

  // ---- DiskRaftStore.Snapshots

  @Override
  public void persist(SnapshotChunk chunk) throws IOException {
    SnapshotMetadata meta = new SnapshotMetadata(chunk.getTerm(), chunk.getGroupMembersView());
    snapshotTerm = chunk.getTerm();
    snapshotMeta = meta;
    if (chunk.getOperation() instanceof SnapshotFileOperation) {
      snapshotFiles.incoming().commit(chunk.getIndex(), meta);

      return;
    }
    checkpointRequested = false;
    if (chunk.getIndex() > checkpointIndex) {
      checkpoint(chunk.getIndex(), meta);
    }
    recordSnapshot(chunk.getIndex());
    if (snapshotRequested) {
      snapshotRequested = false;
      snapshotFiles.outgoing().create(chunk.getIndex(), meta, context.logConsumer());
    }
  }

  /**
   * Records a snapshot at {@code index} that was taken locally or is being installed from a peer.
   */
  void recordSnapshot(long index) {
    snapshotIndex = index;
    bytesSinceSnapshot = 0;
    if (index > checkpointIndex) {
      recordCheckpoint(index);
    }
  }

  @Override
  public void onCheckpointDurable(long index) throws IOException {
    snapshotFiles.incoming().deleteUpTo(index);
  }

  @Override
  public int termOf(long index) {
    return snapshotTerm;
  }
}
