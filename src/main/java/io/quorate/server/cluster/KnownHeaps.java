package io.quorate.server.cluster;

import io.quorate.server.limit.HeapSize;
import java.util.Optional;

/**
 * Remembers the heap that each member last reported. A voter that is down must hold the data when
 * it returns, so it still limits the cluster.
 *
 * <p>A value is the heap in MB times 100, plus the region size in MB. Smaller regions have codes of
 * their own.
 */
final class KnownHeaps extends LastReportedValues {
  private static final int FACTOR = 100;
  private static final int MAX_REGION_MEGABYTES = 64;
  private static final int REGION_OF_256_KB = 99;
  private static final int REGION_OF_512_KB = 97;

  Optional<HeapSize> heapOf(int id) {
    int value = get(id);
    int regionBytes =
        switch (value % FACTOR) {
          case REGION_OF_256_KB -> 256 << 10;
          case REGION_OF_512_KB -> 512 << 10;
          default -> (value % FACTOR) << 20;
        };
    return value < FACTOR
        ? Optional.empty()
        : Optional.of(new HeapSize((long) (value / FACTOR) << 20, regionBytes));
  }

  void onReport(int id, HeapSize heap) {
    int region =
        switch (heap.regionBytes()) {
          case 256 << 10 -> REGION_OF_256_KB;
          case 512 << 10 -> REGION_OF_512_KB;
          default -> Math.min(MAX_REGION_MEGABYTES, heap.regionBytes() >> 20);
        };
    put(id, (int) (heap.maxBytes() >> 20) * FACTOR + region);
  }
}
