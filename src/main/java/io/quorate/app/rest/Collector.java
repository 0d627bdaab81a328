package io.quorate.app.rest;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * HotSpot's garbage collector, made to give free memory back to the system. The options that this
 * sets may be changed while the JVM runs, and have their values again afterwards. For one thread.
 */
final class Collector {
  private static final String LEAST_FREE = "MinHeapFreeRatio";
  private static final String MOST_FREE = "MaxHeapFreeRatio";
  private static final String PERIOD = "G1PeriodicGCInterval";

  /** Percentage of the heap that stays free. */
  private static final String FREE = "20";

  /** Marking takes about a second for each gigabyte in use. */
  private static final long LONGEST_MARKING_MS = 20_000;

  /** G1 gives regions back in steps, behind the collection. */
  private static final long RELEASE_MS = 1_000;

  private static final long LOOK_MS = 100;

  private final HotSpotDiagnosticMXBean vm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);

  /** Number of collections so far. */
  long collections() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  /** Shrinks the heap by a full collection, for which all threads stop. */
  void shrinkAtOnce() throws JMException, InterruptedException {
    shrinkBy(System::gc);
  }

  /** Whether it is G1, and the operator has not set periodic collections of their own. */
  boolean canShrinkAside() {
    return get("UseG1GC").equals("true") && get(PERIOD).equals("0");
  }

  /** Shrinks the heap by one concurrent cycle of G1, while all threads go on. */
  void shrinkAside() throws JMException, InterruptedException {
    shrinkBy(this::concurrentCycle);
  }

  private interface Collecting {
    void run() throws InterruptedException;
  }

  private void shrinkBy(Collecting collecting) throws JMException, InterruptedException {
    String least = get(LEAST_FREE);
    String most = get(MOST_FREE);
    vm.setVMOption(LEAST_FREE, "0"); // first: it may never be the larger one
    vm.setVMOption(MOST_FREE, FREE);
    try {
      collecting.run();
    } finally {
      vm.setVMOption(MOST_FREE, most);
      vm.setVMOption(LEAST_FREE, least);
    }
    ManagementFactory.getPlatformMBeanServer()
        .invoke(
            new ObjectName("com.sun.management:type=DiagnosticCommand"),
            "systemTrimNativeHeap",
            new Object[0],
            new String[0]);
  }

  private void concurrentCycle() throws InterruptedException {
    long heapBytes = Runtime.getRuntime().totalMemory();
    long before = collections();
    try {
      vm.setVMOption(PERIOD, "1000");
      for (long ms = 0; ms < LONGEST_MARKING_MS; ms += LOOK_MS) {
        TimeUnit.MILLISECONDS.sleep(LOOK_MS);
        if (collections() != before) {
          vm.setVMOption(PERIOD, "0"); // the cycle has begun, and one is enough
        }
        if (Runtime.getRuntime().totalMemory() < heapBytes) {
          TimeUnit.MILLISECONDS.sleep(RELEASE_MS);
          return;
        }
      }
    } finally {
      vm.setVMOption(PERIOD, "0");
    }
  }

  private String get(String option) {
    return vm.getVMOption(option).getValue();
  }
}
