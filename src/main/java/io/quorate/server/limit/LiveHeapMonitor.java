package io.quorate.server.limit;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the heap is almost full of live objects, in case the estimate of {@link HeapUsage}
 * is too low.
 *
 * <p>Only a full GC tells live objects from garbage, and it pauses the member. One is therefore
 * forced only after usage has stayed high through several collections. Confined to the tick thread.
 */
public final class LiveHeapMonitor {
  private static final int MAX_LIVE_PERCENT = 90;

  static final int COLLECTIONS_BEFORE_CHECK = 8;
  static final long MIN_CHECK_INTERVAL_MS = 5_000;

  /** Forced collections take at most 1/20 of the time. */
  private static final int PAUSE_FACTOR = 20;

  private static final long NOT_HIGH = -1;
  private static final Logger LOG = LoggerFactory.getLogger(LiveHeapMonitor.class);

  private final Jvm jvm;
  private final long maxLiveBytes;
  private final LongSupplier clockMs;
  private long collectionsWhenHigh = NOT_HIGH;
  private long nextCheckMs = Long.MIN_VALUE;
  private boolean exhausted;

  /** The heap of the running JVM. Tests override it. */
  public static class Jvm {
    protected long usedBytes() {
      return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    long collectionCount() {
      return ManagementFactory.getGarbageCollectorMXBeans().stream()
          .mapToLong(GarbageCollectorMXBean::getCollectionCount)
          .sum();
    }

    void collect() {
      System.gc();
    }
  }

  public LiveHeapMonitor(HeapSize heap, LongSupplier clockMs, Jvm jvm) {
    this.jvm = jvm;
    this.clockMs = clockMs;
    maxLiveBytes = heap.percent(MAX_LIVE_PERCENT);
  }

  /** Samples the heap, and returns whether it is exhausted. Called on every tick. */
  public boolean poll() {
    if (jvm.usedBytes() < maxLiveBytes) {
      collectionsWhenHigh = NOT_HIGH;
      exhausted = false;
    } else if (collectionsWhenHigh == NOT_HIGH) {
      collectionsWhenHigh = jvm.collectionCount();
    } else if (clockMs.getAsLong() >= nextCheckMs
        && (exhausted || jvm.collectionCount() - collectionsWhenHigh >= COLLECTIONS_BEFORE_CHECK)) {
      check();
    }
    return exhausted;
  }

  private void check() {
    long startMs = clockMs.getAsLong();
    jvm.collect();
    long liveBytes = jvm.usedBytes();
    nextCheckMs =
        startMs + Math.max(MIN_CHECK_INTERVAL_MS, PAUSE_FACTOR * (clockMs.getAsLong() - startMs));
    if (!exhausted && liveBytes >= maxLiveBytes) {
      LOG.warn(
          "The heap is almost full after a GC: liveBytes={}. Delete data or raise -Xmx", liveBytes);
    }
    exhausted = liveBytes >= maxLiveBytes;
  }
}
