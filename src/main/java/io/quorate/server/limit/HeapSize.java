package io.quorate.server.limit;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/**
 * The heap of a member.
 *
 * @param regionBytes the size of a G1 region; 0 with another collector
 */
public record HeapSize(long maxBytes, int regionBytes) {
  /**
   * Working memory that requests need under attack. The state may use the rest of the heap, clamped
   * to between {@link #MIN_STATE_PERCENT} and {@link #MAX_STATE_PERCENT}.
   */
  private static final long WORKING_MEMORY_BYTES = 320L << 20;

  private static final int MIN_STATE_PERCENT = 50;
  private static final int MAX_STATE_PERCENT = 70;

  private static final long RECOMMENDATION_STEP_BYTES = 16L << 20;

  /** Returns the heap of this JVM, in whole megabytes. */
  public static HeapSize ofThisJvm() {
    return new HeapSize(Runtime.getRuntime().maxMemory() >> 20 << 20, g1RegionBytes());
  }

  private static int g1RegionBytes() {
    try {
      HotSpotDiagnosticMXBean vm =
          ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      return vm == null ? 0 : Integer.parseInt(vm.getVMOption("G1HeapRegionSize").getValue());
    } catch (IllegalArgumentException noSuchOption) {
      return 0;
    }
  }

  /** Returns the smallest round heap size whose budget holds {@code stateBytes}. */
  static long bytesToHold(long stateBytes) {
    long bytes = RECOMMENDATION_STEP_BYTES;
    while (new HeapSize(bytes, 0).budgetBytes() < stateBytes) {
      bytes += RECOMMENDATION_STEP_BYTES;
    }
    return bytes;
  }

  /** Returns the size of the state at which large writes are rejected. */
  public long budgetBytes() {
    return percent(
        Math.clamp(
            100 * (maxBytes - WORKING_MEMORY_BYTES) / maxBytes,
            MIN_STATE_PERCENT,
            MAX_STATE_PERCENT));
  }

  /** Returns a percentage of the heap, in bytes. */
  long percent(int percent) {
    return Math.ceilDiv(maxBytes * percent, 100);
  }
}
