package io.quorate.consensus.microraft;

import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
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
  private long durableIndex;
  private boolean checkpointRequested;
  private boolean snapshotRequested;
  private boolean snapshotInProgress;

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
    snapshotTerm = log.term();
    snapshotMeta = log.meta();
  }

  long appliedIndex() {
    return appliedIndex;
  }

  /** Counts an applied state machine entry towards the next checkpoint. */
  void addAppliedBytes(int entryBytes) {
    schedule.onApplied(entryBytes);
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
    wal.reserveForCheckpoint(schedule.maxCheckpointBytes());
    wal.setAppendsSuspended(
        isCheckpointBacklogFull()); // else proposals wait for a checkpoint that has no disk space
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
    // A newer snapshot would invalidate the one being sent to a peer, and compact the log that the
    // peer needs afterwards (workaround 22).
    boolean serving = snapshotFiles.outgoing().isServing() || peerCatchingUp.getAsBoolean();
    boolean due =
        (serving
                ? schedule.isOverdue()
                : schedule.isDue() || schedule.isIdleCheckpointDue(context.nanoTime()))
            && snapshotIndex <= durableIndex;
    if (snapshotRequested || checkpointRequested || due) {
      snapshotInProgress = true;
      raft.takeSnapshot()
          .whenComplete(
              (report, failure) -> {
                snapshotInProgress = false;
                // If an election started in the meantime, the next tick retries (workaround 26).
                if (raft.state().role() != RaftRole.CANDIDATE) {
                  assertions.check(failure);
                }
              });
    }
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
    WriteAheadLog wal = store().log();
    wal.checkDiskSpace();
    long requiredBytes = context.config().diskReserveBytes() + schedule.maxCheckpointBytes();
    boolean lowOnSpace = wal.freeBytes() < 2 * requiredBytes;
    if ((lowOnSpace || !wal.hasReserve())
        && schedule.uncheckpointedBytes() >= context.config().segmentBytes()
        && snapshotIndex <= durableIndex) {
      requestCheckpoint();
    }
  }

  void requestCheckpointIfBacklogFull() {
    if (isCheckpointBacklogFull() && snapshotIndex <= durableIndex) {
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
    RaftNodeImpl raft = context.node();
    store()
        .checkpointDurable(
            index, raft == null ? index + 1 : new LogRingBuffer(raft.state().log()).firstIndex());
    onCheckpointDurable.run();
    maybeTakeSnapshot();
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
    recordSnapshot(chunk.getIndex());
    context.logConsumer().checkpoint(chunk.getIndex(), meta.encode());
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
    schedule.onSnapshotTaken(index);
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
