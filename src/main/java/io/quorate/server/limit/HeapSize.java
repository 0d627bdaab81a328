package io.quorate.server.limit;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.function.Function;

/**
 * The heap of a member.
 *
 * @param regionBytes the size of a region of G1 or Shenandoah; 0 with another collector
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

  private static final int SHENANDOAH_REGION_COUNT = 2_048;
  private static final int MIN_SHENANDOAH_REGION_BYTES = 256 << 10;
  private static final int MAX_SHENANDOAH_REGION_BYTES = 32 << 20;

  /** Returns the heap of this JVM, in whole megabytes. */
  public static HeapSize ofThisJvm() {
    long maxBytes = Runtime.getRuntime().maxMemory();
    return new HeapSize(maxBytes >> 20 << 20, regionBytes(maxBytes, HeapSize::vmOption));
  }

  /** Shenandoah does not report the region size that it has chosen, so this repeats its choice. */
  static int regionBytes(long maxBytes, Function<String, Optional<String>> vmOptions) {
    if (!vmOptions.apply("UseShenandoahGC").map(Boolean::parseBoolean).orElse(false)) {
      return vmOptions.apply("G1HeapRegionSize").map(Integer::parseInt).orElse(0);
    }
    long bytes =
        vmOptions
            .apply("ShenandoahRegionSize")
            .map(Long::parseLong)
            .filter(size -> size > 0)
            .orElse(maxBytes / SHENANDOAH_REGION_COUNT);
    return Integer.highestOneBit(
        Math.clamp(bytes, MIN_SHENANDOAH_REGION_BYTES, MAX_SHENANDOAH_REGION_BYTES));
  }

  private static Optional<String> vmOption(String name) {
    try {
      return Optional.ofNullable(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class))
          .map(vm -> vm.getVMOption(name).getValue());
    } catch (IllegalArgumentException noSuchOption) {
      return Optional.empty();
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
