package io.quorate.server.limit;

import io.quorate.state.State;
import java.util.function.LongSupplier;

/** Heap budgets and estimates for a collector without regions. */
final class Heaps {
  private Heaps() {}

  static HeapBudget budget(long maxHeapBytes, LongSupplier retainedBytes) {
    return new HeapBudget(1, new HeapSize(maxHeapBytes, 0), retainedBytes);
  }

  static long usedBytes(State state) {
    return HeapUsage.of(state, new HeapSize(1 << 30, 0)).usedBytes();
  }
}
