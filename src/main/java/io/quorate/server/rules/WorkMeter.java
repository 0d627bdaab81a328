package io.quorate.server.rules;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Limits the work of the current thread inside libraries that have no timeout of their own. The
 * inputs and callbacks that they are given call {@link #tick}.
 *
 * <p>It measures CPU time, so that a busy host or a GC pause does not make a valid value invalid.
 */
final class WorkMeter {
  private static final int TICKS_PER_CHECK = 64;
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final ThreadLocal<WorkMeter> CURRENT = new ThreadLocal<>();

  private final long maxCpuNanos;
  private final long maxTicks;
  private final long startNanos = System.nanoTime();
  private final long startCpuNanos = cpuNanos();
  private long ticks;

  WorkMeter(long maxCpuNanos, long maxTicks) {
    this.maxCpuNanos = maxCpuNanos;
    this.maxTicks = maxTicks;
  }

  /** Returns a meter that allows {@link ValidationLimits#MAX_CPU_SECONDS}. */
  static WorkMeter withMaxTicks(long maxTicks) {
    return new WorkMeter(TimeUnit.SECONDS.toNanos(ValidationLimits.MAX_CPU_SECONDS), maxTicks);
  }

  /** Returns the meter for validating a value of {@code sizeBytes}. */
  static WorkMeter forValue(int sizeBytes) {
    long nanos = TimeUnit.SECONDS.toNanos(ValidationLimits.MAX_CPU_SECONDS);
    return new WorkMeter(nanos + (nanos >> 20) * sizeBytes, Long.MAX_VALUE);
  }

  /** Returns the CPU time of the current thread, or the elapsed time if the JVM cannot tell. */
  static long cpuNanos() {
    long nanos = THREADS.isCurrentThreadCpuTimeSupported() ? THREADS.getCurrentThreadCpuTime() : -1;
    return nanos < 0 ? System.nanoTime() : nanos;
  }

  /**
   * Runs {@code work} under this meter, on the thread that created it.
   *
   * @throws ViolationException if it exceeds a limit
   */
  <T> T run(Supplier<T> work) {
    CURRENT.set(this);
    try {
      return work.get();
    } catch (StackOverflowError e) {
      throw new ViolationException(0, "is nested too deeply to validate");
    } finally {
      CURRENT.remove();
    }
  }

  long ticks() {
    return ticks;
  }

  /** Counts one small unit of work, and throws if the current meter's limits are exceeded. */
  static void tick() {
    WorkMeter meter = CURRENT.get();
    if (meter != null && ++meter.ticks % TICKS_PER_CHECK == 0) {
      meter.check();
    }
  }

  private void check() {
    if (ticks > maxTicks) {
      throw new ViolationException(0, "is too complex: simplify it");
    }
    // The elapsed time is an upper bound of the CPU time, and needs no system call.
    if (System.nanoTime() - startNanos > maxCpuNanos && cpuNanos() - startCpuNanos > maxCpuNanos) {
      throw new ViolationException(
          0,
          "needs more than "
              + TimeUnit.NANOSECONDS.toSeconds(maxCpuNanos)
              + " s of CPU time to validate: shorten the value or simplify the schema");
    }
  }
}
