package io.quorate.server.limit;

import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.RevisionRetention;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops old key revisions through the log: when the heap is needed for data, and as {@link
 * RevisionRetention#BY_AGE} requires. Confined to the leader's tick thread.
 */
public final class KeyHistoryTrimmer {
  /** Twice the interval at which Kubernetes compacts. */
  static final long MIN_AGE_MS = 600_000;

  private static final long AGE_CHECK_PERIOD_MS = 1_000;
  private static final long WARNING_PERIOD_MS = 60_000;
  private static final Logger LOG = LoggerFactory.getLogger(KeyHistoryTrimmer.class);

  private final HeapBudget heapBudget;
  private final TrimPolicy policy = new TrimPolicy();
  private long nextAgeCheckMs = Long.MIN_VALUE;
  private long nextWarningMs = Long.MIN_VALUE;

  public KeyHistoryTrimmer(HeapBudget heapBudget) {
    this.heapBudget = heapBudget;
  }

  /** Returns the command that trims the history, if one should be proposed now. */
  public Optional<Command> maybeTrim(State state, long nowMs) {
    if (state.migration().locksOutEtcdClients()) {
      return Optional.empty();
    }
    long through =
        Math.max(lastRevisionOverBudget(state, nowMs), lastRevisionOverRetention(state, nowMs));
    return through <= 1
        ? Optional.empty()
        : Optional.of(new Command.KeySteps(List.of(), List.of(new KeyStep.DropHistory(through))));
  }

  private long lastRevisionOverBudget(State state, long nowMs) {
    HeapUsage usage = heapBudget.usage(state);
    KeySpace.RevisionCursor revisions = state.keys().eventsFrom(0);
    Supplier<TrimPolicy.@Nullable Part> parts =
        () ->
            revisions.next()
                ? new TrimPolicy.Part(
                    revisions.revision(), HeapUsage.revisionBytes(revisions, usage.heap()))
                : null;
    var history = new TrimPolicy.Candidate(state.keys().revision(), usage.keyHistoryBytes(), parts);
    long through = policy.poll(history, usage.heap(), heapBudget.freeBytes(state), nowMs);
    if (through > 1 && nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + WARNING_PERIOD_MS;
      LOG.warn(
          "The heap is full; dropping the history of keys: throughRevision={}, newestRevision={}."
              + " Raise -Xmx or lower quorate.etcd.retention",
          through,
          state.keys().revision());
    }
    return through;
  }

  private long lastRevisionOverRetention(State state, long nowMs) {
    KeySpace keys = state.keys();
    if (!keys.retention().equals(RevisionRetention.BY_AGE)) {
      return 0;
    }
    // A checkpoint in progress holds on to dropped revisions, so the history must fit twice.
    // Observers count too: they stop if the state outgrows them.
    HeapUsage usage =
        heapBudget.members().stream()
            .map(member -> HeapUsage.of(state, member.size()))
            .min(Comparator.comparingLong(HeapUsage::freeBytes))
            .orElseThrow();
    long excessBytes = (usage.keyHistoryBytes() - usage.freeBytes()) / 2;
    if (nowMs < nextAgeCheckMs && excessBytes < usage.heap().percent(1)) {
      return 0;
    }
    nextAgeCheckMs = nowMs + AGE_CHECK_PERIOD_MS;
    RevisionRetention minimum = RevisionRetention.DEFAULT;
    long laterBytes = keys.historyBytes();
    long through = 0;
    // A revision is current until the next one is made, so its age is that of the next one.
    for (KeySpace.RevisionCursor next = keys.eventsFrom(0); next.next(); ) {
      long ageMs = state.timeMs() - next.timeMs();
      boolean isOverMinimum =
          next.revision() <= keys.revision() - minimum.revisions()
              || laterBytes > minimum.bytes() && Math.abs(ageMs) >= AGE_CHECK_PERIOD_MS;
      if (!isOverMinimum || ageMs < MIN_AGE_MS && excessBytes <= 0) {
        break;
      }
      through = next.revision() - 1;
      laterBytes -= next.replacedBytes() + next.events().size() * KeySpace.EVENT_OVERHEAD_BYTES;
      excessBytes -= HeapUsage.revisionBytes(next, usage.heap());
    }
    return through < keys.compactRevision() ? 0 : through;
  }
}
