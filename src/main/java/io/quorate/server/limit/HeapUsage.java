package io.quorate.server.limit;

import io.quorate.state.State;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.tree.RegionPadding;

/**
 * A high estimate of the heap that a state occupies on one member, by consumer. Computed in O(1).
 *
 * @param dataBytes znodes, keys, sessions, leases, rules, policies and cached results
 */
public record HeapUsage(
    HeapSize heap, long dataBytes, long znodeHistoryBytes, long keyHistoryBytes, long keptBytes) {
  /** Heap overhead per znode and per session, in addition to the tracked weights. */
  static final long ZNODE_BYTES = 250;

  static final long SESSION_BYTES = 500;

  /** Heap overhead of a rule with its scope, or with the alternatives of its pattern. */
  private static final long RULE_BYTES = 500;

  /**
   * Heap overhead per key, revision and lease, in addition to the sizes that the key space tracks.
   */
  static final long KEY_BYTES = 100;

  private static final long LEASED_KEY_EXTRA_BYTES = 100;
  private static final long REVISION_BYTES = 150;
  private static final long LEASE_BYTES = 200;

  /**
   * Heap overhead per event in the key history, excluding the key and the value that it replaced.
   */
  private static final long EVENT_BYTES = 128;

  private static final long INDEX_ENTRY_BYTES = 48;

  public static HeapUsage of(State state, HeapSize heap) {
    int region = heap.regionBytes();
    State copy = state.pendingSnapshot();
    KeptVersions kept = state.kept();
    return new HeapUsage(
        heap,
        (copy == null ? 0 : of(copy, heap).usedBytes())
            + state.tree().weightBytes()
            + state.tree().padding().bytes(region)
            + state.tree().size() * ZNODE_BYTES
            + state.idempotencyCache().heapBytes()
            + state.policies().heapBytes()
            + state.rules().count() * RULE_BYTES
            + state.rules().globStates() * Integer.BYTES
            + 3L * state.rules().sizeBytes()
            + state.sessions().size() * SESSION_BYTES
            + currentBytes(state.keys(), heap),
        state.history().heapBytes(region),
        historyBytes(state.keys(), heap),
        kept.weightBytes()
            + kept.znodes().padding().bytes(region)
            + kept.keys().padding().bytes(region));
  }

  static long currentBytes(KeySpace keys, HeapSize heap) {
    return keys.currentBytes()
        + keys.currentPadding().bytes(heap.regionBytes())
        + keys.keys().size() * KEY_BYTES
        + keys.keysByLease().size() * LEASED_KEY_EXTRA_BYTES
        + keys.accounts().sizeBytes() * 3 // the objects plus their encoded form
        + keys.leases().size() * LEASE_BYTES;
  }

  private static long historyBytes(KeySpace keys, HeapSize heap) {
    return keys.isUnused()
        ? 0
        : keys.historyBytes()
            + keys.historyPadding().bytes(heap.regionBytes())
            + keys.eventCount() * (EVENT_BYTES - KeySpace.EVENT_OVERHEAD_BYTES)
            + keys.indexSize() * INDEX_ENTRY_BYTES
            + keys.history().size() * REVISION_BYTES;
  }

  /** Returns the heap that dropping the cursor's revision frees, if all its events are indexed. */
  public static long revisionBytes(KeySpace.RevisionCursor revision, HeapSize heap) {
    return REVISION_BYTES
        + revision.replacedBytes()
        + revision.padding().bytes(heap.regionBytes())
        + revision.events().size() * (EVENT_BYTES + INDEX_ENTRY_BYTES);
  }

  /** Returns the heap that an array occupies. */
  public static long arrayBytes(long length, HeapSize heap) {
    return length + RegionPadding.of(length).bytes(heap.regionBytes());
  }

  public long historyBytes() {
    return znodeHistoryBytes + keyHistoryBytes;
  }

  public long usedBytes() {
    return dataBytes + historyBytes() + keptBytes;
  }

  /** Returns the unused part of the budget; negative if the budget is exceeded. */
  public long freeBytes() {
    return heap.budgetBytes() - usedBytes();
  }
}
