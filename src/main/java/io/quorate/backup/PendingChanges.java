package io.quorate.backup;

import io.quorate.server.AppliedEntryListener;
import io.quorate.server.CommittedEntry;
import io.quorate.state.State;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the entries that this member has applied but not yet archived. The buffer has a size
 * limit and drops its oldest entries when full, so that writes never wait for the archive.
 *
 * <p>Thread-safe: all fields are guarded by {@code this}.
 */
final class PendingChanges implements AppliedEntryListener {
  private static final int ENTRY_OVERHEAD_BYTES = 64;

  private final long maxBytes;
  private final ArrayDeque<CommittedEntry> entries = new ArrayDeque<>();
  private long bytes;

  /** The log index that precedes the oldest buffered entry. */
  private long previousIndex;

  private long index;
  private @Nullable RecoveryPoint initialPoint;
  private @Nullable State state;

  PendingChanges(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * A snapshot of the buffer.
   *
   * @param initialPoint the member's state before the first entry that the listener received
   * @param previousIndex the log index that precedes the oldest of {@code entries}; greater than
   *     the index of {@code initialPoint} once entries have been archived or dropped
   * @param state the state after the newest entry
   * @param index the index of the newest entry, or of an internal Raft entry that follows it
   */
  record Batch(
      RecoveryPoint initialPoint,
      long previousIndex,
      List<CommittedEntry> entries,
      State state,
      long index) {}

  @Override
  public synchronized void onStateReplaced(State newState, long newIndex) {
    entries.clear();
    bytes = 0;
    previousIndex = newIndex;
    initialPoint = RecoveryPoint.of(newState, newIndex);
    state = newState;
    index = newIndex;
  }

  @Override
  public synchronized void onStateReleased() {
    state = null;
  }

  @Override
  public synchronized void onApplied(CommittedEntry entry, State newState) {
    entries.add(entry);
    bytes += sizeOf(entry);
    state = newState;
    index = entry.index();
    while (bytes > maxBytes && entries.size() > 1) {
      dropOldest();
    }
    if (bytes > maxBytes / 4) {
      notifyAll();
    }
  }

  @Override
  public synchronized void onInternalEntry(long newIndex) {
    index = newIndex;
  }

  private void dropOldest() {
    CommittedEntry oldest = entries.remove();
    bytes -= sizeOf(oldest);
    previousIndex = oldest.index();
  }

  private static long sizeOf(CommittedEntry entry) {
    return entry instanceof CommittedEntry.Entry commands
        ? ENTRY_OVERHEAD_BYTES + commands.bytes().remaining()
        : ENTRY_OVERHEAD_BYTES;
  }

  /** Returns all pending changes, or null if the member has no state yet. */
  synchronized @Nullable Batch batch() {
    return state == null || initialPoint == null
        ? null
        : new Batch(initialPoint, previousIndex, List.copyOf(entries), state, index);
  }

  /** Drops the entries up to {@code upToIndex}, which have been archived. */
  synchronized void discardUpTo(long upToIndex) {
    while (!entries.isEmpty() && entries.element().index() <= upToIndex) {
      dropOldest();
    }
    previousIndex = Math.max(previousIndex, Math.min(upToIndex, index));
  }

  /** Waits up to {@code timeoutMs}, or until the buffer is more than 25 % full. */
  synchronized void await(long timeoutMs) throws InterruptedException {
    if (bytes <= maxBytes / 4) {
      wait(timeoutMs);
    }
  }

  /** Wakes a thread that is blocked in {@link #await}. */
  synchronized void wake() {
    notifyAll();
  }
}
