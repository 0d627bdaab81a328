package io.quorate.testing;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Compares the memory of one operation on a small state and on {@link #FACTOR} times that state, on
 * a member in this JVM. If the operation allocates more on the large state, it must also be charged
 * more to the client memory.
 *
 * <p>Allocation includes garbage, so it cannot show that a charge is high enough; {@code
 * ConcurrentLargeRequestsIT} does that. The calling thread is the client, and is not counted.
 */
public record MemoryGrowth(Usage small, Usage large) {
  public static final int FACTOR = 10;

  /** Exceeds a member's background allocation during a request, and a refill of buffer pools. */
  private static final long NOISE_BYTES = 128 << 10;

  /** Class loading and background tasks only add to a run, so the lowest of these counts. */
  private static final int RUNS = 3;

  private static final long IDLE_POLL_MS = 5;
  private static final int MAX_IDLE_POLLS = 1_000;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /**
   * @param chargedBytes the peak of the client memory, above that at the start
   */
  public record Usage(long allocatedBytes, long chargedBytes) {}

  /** Sends a request and reads its whole response. Must be repeatable. */
  @FunctionalInterface
  public interface Operation {
    void run() throws Exception;
  }

  /**
   * @param takePeakBytes returns the peak of the client memory, and resets it to the current usage
   * @param preparation an uncounted step before each run
   */
  public static Usage measure(
      LongSupplier takePeakBytes, Operation preparation, Operation operation) throws Exception {
    return measureUntil(usage -> false, takePeakBytes, preparation, operation);
  }

  /**
   * Like {@link #measure}, for the large state. It stops once the usage {@code passes}, because a
   * further run could only lower the allocation and raise the charge.
   */
  public static Usage measureUntil(
      Predicate<Usage> passes,
      LongSupplier takePeakBytes,
      Operation preparation,
      Operation operation)
      throws Exception {
    long allocatedBytes = Long.MAX_VALUE;
    long chargedBytes = 0;
    for (int run = 0; run < RUNS; run++) {
      preparation.run();
      awaitBackgroundTasks();
      long unusedEarlierPeak = takePeakBytes.getAsLong();
      long idleBytes = takePeakBytes.getAsLong();
      long before = allocatedByOtherThreads();
      operation.run();
      allocatedBytes = Math.min(allocatedBytes, allocatedByOtherThreads() - before);
      chargedBytes = Math.max(chargedBytes, takePeakBytes.getAsLong() - idleBytes);
      if (passes.test(new Usage(allocatedBytes, chargedBytes))) {
        break;
      }
    }
    return new Usage(allocatedBytes, chargedBytes);
  }

  /** A checkpoint after a large write would otherwise last through all runs. */
  private static void awaitBackgroundTasks() throws InterruptedException {
    for (int poll = 0; poll < MAX_IDLE_POLLS; poll++) {
      long before = allocatedByOtherThreads();
      Thread.sleep(IDLE_POLL_MS);
      if (allocatedByOtherThreads() - before < NOISE_BYTES / 8) {
        return;
      }
    }
  }

  private static long allocatedByOtherThreads() {
    return THREADS.getTotalThreadAllocatedBytes() - THREADS.getCurrentThreadAllocatedBytes();
  }

  /** Whether the operation allocates more on the large state. */
  public boolean grows() {
    return large.allocatedBytes - small.allocatedBytes > NOISE_BYTES;
  }

  /** Describes the fault if the operation does not behave as {@code expected}. */
  public Optional<String> deviationFrom(Growth expected) {
    return switch (expected) {
      case NONE -> Optional.of("allocation grows with the data: " + this).filter(fault -> grows());
      case CHARGED ->
          large.chargedBytes > small.chargedBytes
              ? Optional.empty()
              : Optional.of("the charge does not grow with the data: " + this);
      case SCAN, APPLY -> Optional.empty();
    };
  }

  /**
   * Describes the fault if the allocation grows and the charge does not. A test may exempt an
   * operation that only makes short-lived garbage, and states the reason.
   */
  public Optional<String> unchargedGrowth() {
    boolean isCharged = large.chargedBytes > small.chargedBytes;
    return grows() && !isCharged
        ? Optional.of("allocation grows with the data, but the charge does not: " + this)
        : Optional.empty();
  }
}
