package io.quorate.server.limit;

import io.quorate.state.State;
import io.quorate.state.history.HistoryBlocks;
import java.util.ArrayDeque;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Drops old znode changes when the heap is needed for data. Apply does not depend on the history,
 * so each member trims its own, without a log entry. Confined to the tick thread.
 */
public final class ZnodeHistoryTrimmer {
  private final HeapBudget heapBudget;
  private final TrimPolicy policy = new TrimPolicy();

  public ZnodeHistoryTrimmer(HeapBudget heapBudget) {
    this.heapBudget = heapBudget;
  }

  /** Returns the zxid through which the history should be dropped now. */
  public OptionalLong maybeTrim(State state, long nowMs) {
    HeapUsage local = heapBudget.localUsage(state);
    HeapUsage voter = heapBudget.usage(state);
    HeapUsage usage = local.freeBytes() < voter.freeBytes() ? local : voter;
    HeapSize heap = usage.heap();
    // A purge copies the history, so it must fit twice. Each dropped byte frees 2 of those.
    long freeBesideCopy =
        (usage.freeBytes()
                + heap.percent(HeapBudget.RETAINED_EXTRA_PERCENT)
                - usage.znodeHistoryBytes())
            / 2;
    long freeBytes =
        Math.min(Math.min(usage.freeBytes(), heapBudget.freeBytes(state)), freeBesideCopy);
    var segments = new ArrayDeque<>(state.history().segments());
    Supplier<TrimPolicy.@Nullable Part> parts =
        () -> {
          HistoryBlocks.Segment oldest = segments.poll();
          long lastZxid = segments.isEmpty() ? state.zxid() : segments.element().firstZxid() - 1;
          return oldest == null
              ? null
              : new TrimPolicy.Part(lastZxid, oldest.heapBytes(heap.regionBytes()));
        };
    long through =
        policy.poll(
            new TrimPolicy.Candidate(state.zxid(), usage.znodeHistoryBytes(), parts),
            heap,
            freeBytes,
            nowMs);
    return through == 0 ? OptionalLong.empty() : OptionalLong.of(through);
  }
}
