package io.quorate.app.jvm;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Makes HotSpot's garbage collector return free memory to the operating system. Sets manageable JVM
 * options at runtime and restores them afterwards. Not thread-safe.
 */
final class GcControl {
  private static final String MIN_FREE_OPTION = "MinHeapFreeRatio";
  private static final String MAX_FREE_OPTION = "MaxHeapFreeRatio";
  private static final String PERIODIC_GC_OPTION = "G1PeriodicGCInterval";

  /** Percentage of the heap that remains free after shrinking. */
  private static final String TARGET_FREE_PERCENT = "20";

  /** The G1 collector bean that counts the 2 short pauses of each concurrent cycle. */
  private static final String CONCURRENT_GC_BEAN = "G1 Concurrent GC";

  /**
   * Covers 2 cycles: one may be in progress, and treats objects that died since its start as live.
   */
  private static final int PAUSES_TO_AWAIT = 4;

  private static final long CYCLES_TIMEOUT_MS = 60_000;

  /** G1 uncommits regions incrementally after the collection. */
  private static final long UNCOMMIT_WAIT_MS = 1_000;

  private static final long POLL_INTERVAL_MS = 100;

  private final HotSpotDiagnosticMXBean vm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);

  /** Number of collections so far. */
  long collectionCount() {
    return count(any -> true);
  }

  private static long count(Predicate<String> nameFilter) {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> nameFilter.test(collector.getName()))
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  /** Shrinks the heap with a stop-the-world full GC. */
  void shrinkWithFullGc() throws JMException, InterruptedException {
    shrinkWith(System::gc);
  }

  /** Whether the collector is G1 and the operator has not configured periodic collections. */
  boolean canShrinkConcurrently() {
    return vmOption("UseG1GC").equals("true") && vmOption(PERIODIC_GC_OPTION).equals("0");
  }

  /** Shrinks the heap with concurrent G1 cycles, while application threads keep running. */
  void shrinkConcurrently() throws JMException, InterruptedException {
    shrinkWith(this::runConcurrentCycles);
  }

  private interface GcAction {
    void run() throws InterruptedException;
  }

  private void shrinkWith(GcAction gc) throws JMException, InterruptedException {
    String originalMin = vmOption(MIN_FREE_OPTION);
    String originalMax = vmOption(MAX_FREE_OPTION);
    vm.setVMOption(MIN_FREE_OPTION, "0"); // first, because min must never exceed max
    vm.setVMOption(MAX_FREE_OPTION, TARGET_FREE_PERCENT);
    try {
      gc.run();
    } finally {
      vm.setVMOption(MAX_FREE_OPTION, originalMax);
      vm.setVMOption(MIN_FREE_OPTION, originalMin);
    }
    trimNativeHeap();
  }

  /** Returns the memory that malloc retains, mostly after JIT compilations. */
  void trimNativeHeap() throws JMException {
    ManagementFactory.getPlatformMBeanServer()
        .invoke(
            new ObjectName("com.sun.management:type=DiagnosticCommand"),
            "systemTrimNativeHeap",
            new Object[0],
            new String[0]);
  }

  /**
   * A periodic GC starts a cycle only after the previous cycle's mixed collections have finished.
   */
  private void runConcurrentCycles() throws InterruptedException {
    long targetCount = count(CONCURRENT_GC_BEAN::equals) + PAUSES_TO_AWAIT;
    vm.setVMOption(PERIODIC_GC_OPTION, "500");
    try {
      for (long ms = 0;
          ms < CYCLES_TIMEOUT_MS && count(CONCURRENT_GC_BEAN::equals) < targetCount;
          ms += POLL_INTERVAL_MS) {
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      }
    } finally {
      vm.setVMOption(PERIODIC_GC_OPTION, "0");
    }
    TimeUnit.MILLISECONDS.sleep(UNCOMMIT_WAIT_MS);
  }

  private String vmOption(String option) {
    return vm.getVMOption(option).getValue();
  }
}
