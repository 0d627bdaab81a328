package io.quorate.app;

import io.quorate.protocol.http.connection.CarrierQueue;
import java.lang.management.ManagementFactory;
import javax.management.Attribute;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Breaks the deadlock that occurs when all carrier threads are pinned. A virtual thread that loads
 * a class pins its carrier while it waits for the lock of a JAR file. If all carriers are pinned
 * this way, the lock's holder cannot be scheduled and the HTTP server stops responding. Temporarily
 * raising the scheduler's parallelism lets the holder run, which unblocks the others.
 *
 * <p>HTTP stalls for about 0.5 s instead of deadlocking.
 *
 * <p>Confined to a single platform thread.
 */
final class CarrierThreadMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(CarrierThreadMonitor.class);
  private static final long STALL_TIMEOUT_NANOS = 400_000_000L;
  private static final int CARRIER_INCREMENT = 8;
  private static final int MIN_OVERLOAD_THREADS = 32;

  /** Each carrier is an operating system thread. */
  private static final int MAX_CARRIERS = 256;

  private volatile boolean probeRan = true;
  private volatile long probeStartedNanos;

  /** The scheduler's original parallelism; 0 while it is unchanged. */
  private int originalParallelism;

  private long cpuNanos;

  /**
   * Starts a new probe (a virtual thread) once the previous one has run, and adds carriers if it is
   * stalled. Must be called several times per second.
   */
  void check(long nowNanos) {
    if (probeRan) {
      if (originalParallelism > 0) {
        setParallelism(originalParallelism);
        originalParallelism = 0;
      }
      probeRan = false;
      startProbe(nowNanos);
    } else if (nowNanos - probeStartedNanos > STALL_TIMEOUT_NANOS && !isOverloaded()) {
      int previous = setParallelism(0);
      if (previous > 0 && previous < MAX_CARRIERS) {
        originalParallelism = originalParallelism == 0 ? previous : originalParallelism;
        setParallelism(Math.min(previous + CARRIER_INCREMENT, MAX_CARRIERS));
        // A thread added to a non-empty run queue wakes no carrier. Submitting the probe from
        // another thread puts it on another queue.
        Thread.ofPlatform().name("quorate-carriers").start(() -> startProbe(nowNanos));
        LOG.debug(
            "Virtual threads stalled for 400 ms; adding carrier threads temporarily: added={}",
            CARRIER_INCREMENT);
      }
    }
  }

  /**
   * Whether the carriers are working through a long queue. More of them would only take the CPUs
   * from Raft and the JIT compiler.
   */
  private boolean isOverloaded() {
    long previousNanos = cpuNanos;
    cpuNanos = CarrierQueue.cpuNanos();
    return cpuNanos != previousNanos && CarrierQueue.size() >= MIN_OVERLOAD_THREADS;
  }

  private void startProbe(long nowNanos) {
    probeStartedNanos = nowNanos;
    Thread.ofVirtual().name("quorate-carriers").start(() -> probeRan = true);
  }

  /**
   * Sets the number of carrier threads; 0 only reads it.
   *
   * @return the previous number; 0 before Java 24, where it cannot be changed and does not need to
   *     be
   */
  private static int setParallelism(int carriers) {
    try {
      MBeanServer server = ManagementFactory.getPlatformMBeanServer();
      var scheduler = new ObjectName("jdk.management:type=VirtualThreadScheduler");
      int previous = (int) server.getAttribute(scheduler, "Parallelism");
      if (carriers > 0) {
        server.setAttribute(scheduler, new Attribute("Parallelism", carriers));
      }
      return previous;
    } catch (InstanceNotFoundException e) {
      return 0;
    } catch (JMException | RuntimeException e) {
      LOG.warn("Failed to change the number of carrier threads", e);
      return 0;
    }
  }
}
