package io.quorate.app.jvm;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Warns at startup about a garbage collector that does not suit a member. */
public final class CollectorCheck {
  /** With a larger heap, a full GC on one thread can outlast the election timeout. */
  private static final long MAX_SERIAL_HEAP_BYTES = 1L << 30;

  private CollectorCheck() {}

  public static void logWarning() {
    List<String> names =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .map(GarbageCollectorMXBean::getName)
            .toList();
    warningFor(names, Runtime.getRuntime().maxMemory())
        .ifPresent(LoggerFactory.getLogger(CollectorCheck.class)::warn);
  }

  static Optional<String> warningFor(List<String> collectorBeans, long heapBytes) {
    if (collectorBeans.contains("PS MarkSweep")) {
      return Optional.of(
          "Parallel GC is not supported: this member can run out of memory before it rejects"
              + " writes. Replace -XX:+UseParallelGC with -XX:+UseG1GC");
    }
    if (collectorBeans.contains("MarkSweepCompact") && heapBytes > MAX_SERIAL_HEAP_BYTES) {
      return Optional.of(
          "Serial GC can pause this member for longer than the election timeout: heapBytes="
              + heapBytes
              + ". Set -XX:+UseG1GC");
    }
    return Optional.empty();
  }
}
