package io.quorate.server.limit;

import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyStep;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops old key revisions when they fill the heap. Deleted keys stay in the history until later
 * writes push them out, but a full heap rejects those writes. Confined to the leader's tick thread.
 */
public final class KeyHistoryTrimmer {
  /** Minimum age of a dropped revision: watches that are caught up have read it by then. */
  static final long GRACE_MS = 3_000;

  private static final Logger LOG = LoggerFactory.getLogger(KeyHistoryTrimmer.class);

  private final HeapBudget heapBudget;

  /** The newest revision at {@link #sampledAtMs}; 0 while the heap is not full. */
  private long sampledRevision;

  private long sampledAtMs;

  public KeyHistoryTrimmer(HeapBudget heapBudget) {
    this.heapBudget = heapBudget;
  }

  /** Returns the command that trims the history, if one should be proposed now. */
  public Optional<Command> maybeTrim(State state, long nowMs) {
    if (state.level() < FormatLevel.KEY_STEPS
        || state.migration().locksOutEtcdClients()
        || !heapBudget.isFull(state)) {
      sampledRevision = 0;
      return Optional.empty();
    }
    if (sampledRevision != 0 && nowMs - sampledAtMs < GRACE_MS) {
      return Optional.empty();
    }
    OptionalLong through = heapBudget.revisionToTrimThrough(state, sampledRevision);
    sampledRevision = state.keys().revision();
    sampledAtMs = nowMs;
    if (through.isEmpty()) {
      return Optional.empty();
    }
    LOG.warn(
        "The heap is full; dropping the history of keys: throughRevision={}, newestRevision={}."
            + " Raise -Xmx or lower quorate.etcd.retention",
        through.getAsLong(),
        sampledRevision);
    return Optional.of(
        new Command.KeySteps(List.of(), List.of(new KeyStep.DropHistory(through.getAsLong()))));
  }
}
