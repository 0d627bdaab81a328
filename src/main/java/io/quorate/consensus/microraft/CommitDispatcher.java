package io.quorate.consensus.microraft;

import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.statemachine.InternalCommitAware;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.statemachine.StateMachine;
import io.quorate.consensus.microraft.frame.LogOperation;
import io.quorate.consensus.microraft.frame.SnapshotFileOperation;
import io.quorate.consensus.microraft.frame.SnapshotMetadata;
import io.quorate.consensus.microraft.node.RaftContext;
import io.quorate.consensus.microraft.store.RecentEntryCache;
import io.quorate.consensus.microraft.store.RestoredLog;
import io.quorate.consensus.microraft.store.SnapshotFiles;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * MicroRaft's {@link StateMachine}. Delivers committed entries, membership changes, new terms and
 * snapshots received from the leader to the {@code LogConsumer}, which in a server is the {@code
 * Applier}.
 *
 * <p>Confined to the Raft thread, except for {@link #appliedIndex}.
 */
final class CommitDispatcher implements StateMachine, InternalCommitAware {
  private static final Logger LOG = LoggerFactory.getLogger(CommitDispatcher.class);

  /** Applied entries are cached in memory up to 1/64 of the snapshot trigger size. */
  private static final int RECENT_CACHE_DIVISOR = 64;

  private final RaftContext context;
  private final SnapshotFiles snapshotFiles;
  private final SnapshotScheduler snapshots;
  private final RecentEntryCache recentEntries;
  private final Listener listener;
  private volatile long appliedIndex;

  /** Listener for applied entries. */
  interface Listener {
    /**
     * A leader's first entry was applied, and with it every entry acknowledged in earlier terms.
     */
    void onTermStarted(int term);

    /** The committed entry at {@code index} is about to be delivered. */
    void onDelivering(long index);

    /** The applied index advanced to {@code index}. */
    void onApplied(long index);

    void onMembershipChange(UpdateRaftGroupMembersOp change);

    /** The membership may have changed. */
    void onMembershipMayHaveChanged();

    /** Applying failed; this member must stop. */
    void onFailure(Throwable cause);
  }

  CommitDispatcher(
      RaftContext context,
      SnapshotFiles snapshotFiles,
      SnapshotScheduler snapshots,
      Listener listener) {
    this.context = context;
    this.snapshotFiles = snapshotFiles;
    this.snapshots = snapshots;
    this.listener = listener;
    recentEntries =
        new RecentEntryCache(context.config().snapshotTriggerBytes() / RECENT_CACHE_DIVISOR);
  }

  /** Returns the index of the last applied entry. Thread-safe. */
  long appliedIndex() {
    return appliedIndex;
  }

  void restoreAppliedIndex(long index) {
    this.appliedIndex = index;
  }

  @Override
  public @Nullable Object runOperation(long index, Object operation) {
    if (operation instanceof LogOperation.ReadIndexQuery) {
      return null;
    }
    if (context.isTerminated()) {
      throw new IllegalStateException("this member has failed");
    }
    listener.onDelivering(index);
    try {
      apply(index, (LogOperation) operation);
    } catch (Throwable t) {
      // MicroRaft would log the exception and count the entry as applied (workaround 3).
      listener.onFailure(t);
      throw t;
    }
    advanceAppliedIndex(index);
    return null;
  }

  private void apply(long index, LogOperation operation) {
    switch (operation) {
      case LogOperation.Entry entry -> {
        snapshots.addAppliedBytes(entry.size());
        byte[] encoded = entry.encoded();
        context
            .logConsumer()
            .onCommitted(
                index,
                LogOperation.Entry.timestampMs(encoded),
                LogOperation.Entry.payload(encoded));
        recentEntries.add(entry);
      }
      case LogOperation.NewTerm newTerm -> {
        int term = entryAt(index).getTerm();
        context.logConsumer().onNewTerm(index, term, newTerm.leaderId(), newTerm.timestampMs());
        listener.onTermStarted(term);
      }
      case LogOperation.ReadIndexQuery query ->
          throw new IllegalStateException("a read index query was found in the log");
    }
  }

  /**
   * Receives membership entries, which MicroRaft does not pass to {@link #runOperation} (workaround
   * 4).
   */
  @Override
  public void onInternalCommit(long index) {
    try {
      context.logConsumer().onInternalEntry(index);
    } catch (Throwable t) {
      listener.onFailure(t);
      throw t;
    }
    if (entryAt(index).getOperation() instanceof UpdateRaftGroupMembersOp change) {
      listener.onMembershipChange(change);
    }
    advanceAppliedIndex(index);
    listener.onMembershipMayHaveChanged();
  }

  private LogEntry entryAt(long index) {
    RaftNodeImpl raft = context.node();
    LogEntry entry = raft == null ? null : raft.state().log().getLogEntry(index);
    if (entry == null) {
      throw new IllegalStateException("entry " + index + " is applied but not in the log");
    }
    return entry;
  }

  private void advanceAppliedIndex(long index) {
    this.appliedIndex = index;
    listener.onApplied(index);
    snapshots.onApplied(index);
  }

  @Override
  public void takeSnapshot(long index, Consumer<Object> chunks) {
    chunks.accept(new RestoredLog.StateReference(index));
  }

  @Override
  public void installSnapshot(long index, List<Object> chunks) {
    if (chunks.getFirst() instanceof SnapshotFileOperation) {
      installReceivedSnapshot(index);
    }
    // Otherwise this is the local snapshot at startup, which the LogConsumer has already loaded.
  }

  private void installReceivedSnapshot(long index) {
    RaftNodeImpl raft = context.node();
    if (raft == null) {
      throw new IllegalStateException("received a snapshot before the Raft node was started");
    }
    LOG.info("Installing snapshot from the leader: index={}", index);
    SnapshotEntry snapshot = raft.state().log().snapshotEntry();
    SnapshotMetadata meta =
        new SnapshotMetadata(snapshot.getTerm(), snapshot.getGroupMembersView());
    snapshots.recordSnapshot(index);
    try (InputStream in = snapshotFiles.incoming().open(index)) {
      context.logConsumer().installSnapshot(index, meta.encode(), in);
    } catch (Throwable t) {
      listener.onFailure(t);
      throw new IllegalStateException(t);
    }
    advanceAppliedIndex(index);
    context.thread().execute(listener::onMembershipMayHaveChanged);
  }

  @Override
  public Object getNewTermOperation() {
    context.logConsumer().onElected(lastTimestampMs());
    return new LogOperation.NewTerm(context.config().id(), context.config().clockMs().getAsLong());
  }

  private OptionalLong lastTimestampMs() {
    RaftLog log = Objects.requireNonNull(context.node()).state().log();
    for (long index = log.lastLogOrSnapshotIndex(); index > log.snapshotIndex(); index--) {
      Object operation = log.getLogEntry(index).getOperation();
      if (operation instanceof LogOperation.Entry entry) {
        return OptionalLong.of(LogOperation.Entry.timestampMs(entry.encoded()));
      }
      if (operation instanceof LogOperation.NewTerm term) {
        return OptionalLong.of(term.timestampMs());
      }
    }
    return OptionalLong.empty();
  }
}
