package io.quorate.testing;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** A stopwatch for CPU time, which unlike elapsed time does not grow with the machine's load. */
public final class CpuTime {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private final Map<Long, Long> startNanos = new HashMap<>();

  private CpuTime() {
    for (long id : THREADS.getAllThreadIds()) {
      startNanos.put(id, THREADS.getThreadCpuTime(id));
    }
  }

  public static CpuTime start() {
    return new CpuTime();
  }

  /** Returns the most CPU time that one live platform thread has used since the start. */
  public Duration ofBusiestThread() {
    long maxNanos = 0;
    for (long id : THREADS.getAllThreadIds()) {
      maxNanos = Math.max(maxNanos, THREADS.getThreadCpuTime(id) - startNanos.getOrDefault(id, 0L));
    }
    return Duration.ofNanos(maxNanos);
  }
}
