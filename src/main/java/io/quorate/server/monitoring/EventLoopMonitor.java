package io.quorate.server.monitoring;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects event loops that no longer run their tasks, for the liveness probes, and those that run
 * them late.
 *
 * <p>Each check gives every loop a heartbeat task, unless its last one is still pending. The
 * monitor counts checks, not time: a GC pause or a stopped process holds up the checking thread as
 * well, and counts as one check however long it lasts.
 *
 * <p>One thread calls {@link #check}; the other methods are thread-safe.
 */
public final class EventLoopMonitor {
  /** The process-wide monitor. Only the server checks it; an embedded member has no probes. */
  public static final EventLoopMonitor PROCESS = new EventLoopMonitor();

  /** Delay between the end of one check and the next. */
  public static final long PERIOD_MS = 1_000;

  /** A loop is stuck when its heartbeat is still pending after this many checks. */
  public static final int MAX_MISSED_CHECKS = 30;

  private static final Logger LOG = LoggerFactory.getLogger(EventLoopMonitor.class);

  private final List<Loop> loops = new CopyOnWriteArrayList<>();

  /** Closing it stops the monitoring of the registered loops. */
  public interface Registration extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Starts monitoring a group of single-threaded executors.
   *
   * @param protocol the protocol that the loops serve, as named in the log and the probes
   */
  public Registration register(String protocol, Iterable<? extends Executor> group) {
    var added = new ArrayList<Loop>();
    group.forEach(executor -> added.add(new Loop(protocol, executor)));
    loops.addAll(added);
    return () -> loops.removeAll(added);
  }

  public void check() {
    loops.forEach(Loop::check);
  }

  /** Returns the protocols that have a stuck loop; empty in a healthy process. */
  public List<String> stuckProtocols() {
    return loops.stream().filter(Loop::isStuck).map(loop -> loop.protocol).distinct().toList();
  }

  /** Returns whether a loop has missed a check, or ran its last heartbeat {@code delayMs} late. */
  public boolean hasLaggingLoop(long delayMs) {
    long nanos = TimeUnit.MILLISECONDS.toNanos(delayMs);
    return loops.stream().anyMatch(loop -> loop.missedChecks > 0 || loop.delayNanos >= nanos);
  }

  private static final class Loop {
    private final String protocol;
    private final Executor executor;
    private volatile @Nullable Thread thread;
    private volatile boolean pending;
    private volatile int missedChecks;
    private volatile long delayNanos;

    Loop(String protocol, Executor executor) {
      this.protocol = protocol;
      this.executor = executor;
    }

    boolean isStuck() {
      return missedChecks >= MAX_MISSED_CHECKS;
    }

    void check() {
      if (!pending) {
        if (isStuck()) {
          LOG.info("Event loop recovered: protocol={}", protocol);
        }
        missedChecks = 0;
        sendHeartbeat();
      } else if (!isStuck()) {
        int missed = missedChecks + 1;
        missedChecks = missed;
        if (isStuck()) {
          logStuck();
        }
      }
    }

    private void sendHeartbeat() {
      pending = true;
      long sentNanos = System.nanoTime();
      try {
        executor.execute(
            () -> {
              thread = Thread.currentThread();
              delayNanos = System.nanoTime() - sentNanos;
              pending = false;
            });
      } catch (RejectedExecutionException terminated) {
        // The heartbeat stays pending: a registered loop that has terminated serves no client.
      }
    }

    private void logStuck() {
      Thread stuck = thread;
      var stack = new IllegalStateException("stack of the event loop");
      stack.setStackTrace(stuck == null ? new StackTraceElement[0] : stuck.getStackTrace());
      LOG.error(
          "Event loop is stuck, liveness fails: protocol={}, thread={}, missedChecks={}. Restart"
              + " this member and report this stack",
          protocol,
          stuck == null ? "unknown" : stuck.getName(),
          MAX_MISSED_CHECKS,
          stack);
    }
  }
}
