package io.quorate.server.cluster;

import io.quorate.server.limit.HeapSize;
import java.util.Optional;

/**
 * Remembers the heap that each member last reported. A voter that is down must hold the data when
 * it returns, so it still limits the cluster.
 *
 * <p>A value is the heap in MB times 100, plus the G1 region size in MB.
 */
final class KnownHeaps extends LastReportedValues {
  private static final int FACTOR = 100;
  private static final int MAX_REGION_MEGABYTES = 64;

  Optional<HeapSize> heapOf(int id) {
    int value = get(id);
    return value < FACTOR
        ? Optional.empty()
        : Optional.of(new HeapSize((long) (value / FACTOR) << 20, (value % FACTOR) << 20));
  }

  void onReport(int id, HeapSize heap) {
    put(
        id,
        (int) (heap.maxBytes() >> 20) * FACTOR
            + Math.min(MAX_REGION_MEGABYTES, heap.regionBytes() >> 20));
  }
}
