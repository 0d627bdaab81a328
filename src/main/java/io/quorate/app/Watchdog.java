package io.quorate.app;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.quorate.consensus.CriticalThreads;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.lang.ref.SoftReference;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Halts the process if it runs out of memory or a critical thread dies.
 *
 * <p>After an {@link OutOfMemoryError}, any thread may have died and any lock or queue may be
 * inconsistent, leaving the process alive but unresponsive. The error is detected by the uncaught
 * exception handler, or by a log appender if a library caught it. As a fallback, a cleared soft
 * reference reveals it, because the JVM clears all soft references before it throws the error. The
 * halt path allocates nothing.
 */
@Component
final class Watchdog {
  private static final int EXIT_FATAL = 70;
  private static final int PERIOD_MS = 200;
  private static final int FULL_PERCENT = 97;
  private static final FileOutputStream ERR = new FileOutputStream(FileDescriptor.err);
  private static final byte[] OUT_OF_MEMORY =
      line(
          "Halting this member because it has run out of memory. All acknowledged writes are"
              + " on disk. Increase the heap size (-Xmx) before restarting it.");
  private static final byte[] THREAD_DIED =
      line("Halting this member because a critical thread has died.");

  /** Name suffixes of Tomcat's critical threads, for which Tomcat accepts no thread factory. */
  private static final List<String> TOMCAT_THREAD_SUFFIXES = List.of("-Acceptor", "-Poller");

  private static @Nullable SoftReference<Object> sentinel;
  private static volatile boolean watching;

  /** Lazy holder, initialized by the watchdog thread in parallel with member startup. */
  private static final class Heap {
    static final List<MemoryPoolMXBean> POOLS =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();
  }

  /** Called by Spring after logging is configured. */
  private Watchdog() {
    watchLog();
  }

  private static byte[] line(String text) {
    return (text + System.lineSeparator()).getBytes(StandardCharsets.UTF_8);
  }

  /** Must be called once, while the heap is still mostly empty. */
  static void start() {
    CriticalThreads.startTracking();
    preloadShutdownClass();
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          haltIfOutOfMemory(failure);
          System.err.println("Thread " + thread.getName() + " died from an uncaught exception:");
          failure.printStackTrace();
        });
    Thread.ofPlatform().name("quorate-watchdog").daemon().start(Watchdog::run);
  }

  /**
   * Preloads the JDK class that {@link Runtime#halt} needs. If loading it failed for lack of
   * memory, halting would never work: the process would stay alive or exit with a different status.
   */
  private static void preloadShutdownClass() {
    ShutdownBarrier.blockIfShuttingDown();
  }

  /**
   * ZGC and Shenandoah clear soft references before memory is exhausted, and so does any collector
   * with {@code SoftRefLRUPolicyMSPerMB=0}.
   */
  private static boolean softReferencesIndicateOom() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
            .noneMatch(
                gc -> gc.getName().startsWith("ZGC") || gc.getName().startsWith("Shenandoah"))
        && ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .noneMatch(option -> option.contains("SoftRefLRUPolicyMSPerMB"));
  }

  private static void run() {
    try {
      if (softReferencesIndicateOom() && !Heap.POOLS.isEmpty()) {
        sentinel = new SoftReference<>(new Object());
      }
    } catch (Throwable failure) {
      haltIfOutOfMemory(failure);
      throw failure;
    }
    var carriers = new CarrierThreadMonitor();
    while (true) {
      try {
        Thread.sleep(PERIOD_MS);
        carriers.check(System.nanoTime());
        SoftReference<Object> reference = sentinel;
        if (reference != null && reference.get() == null) {
          if (isFullAfterCollection()) {
            halt(OUT_OF_MEMORY);
          }
          sentinel = new SoftReference<>(new Object());
        }
        if (hasCriticalThreadDied()) {
          halt(THREAD_DIED);
        }
      } catch (InterruptedException ignored) {
        // No other code interrupts this thread.
      } catch (Throwable failure) {
        halt(OUT_OF_MEMORY);
      }
    }
  }

  /** Rules out a false alarm: the GC also clears soft references when it only compacts the heap. */
  private static boolean isFullAfterCollection() {
    long used = 0;
    for (MemoryPoolMXBean pool : Heap.POOLS) {
      MemoryUsage usage = pool.getCollectionUsage();
      used += usage == null ? 0 : usage.getUsed();
    }
    return used >= Runtime.getRuntime().maxMemory() / 100 * FULL_PERCENT;
  }

  /** Detects errors that a library caught and logged. Call after logging is configured. */
  static void watchLog() {
    if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
      var appender =
          new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
              if (event.getThrowableProxy() instanceof ThrowableProxy proxy) {
                haltIfOutOfMemory(proxy.getThrowable());
              }
            }
          };
      appender.setContext(root.getLoggerContext());
      appender.start();
      root.addAppender(appender);
    }
  }

  /** Halts the process if the cause chain contains an {@link OutOfMemoryError}. */
  static void haltIfOutOfMemory(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof OutOfMemoryError) {
        halt(OUT_OF_MEMORY);
      }
    }
  }

  private static void halt(byte[] message) {
    try {
      ERR.write(message);
    } catch (Throwable ignored) {
      // Halting matters more than reporting the reason.
    } finally {
      Runtime.getRuntime().halt(EXIT_FATAL);
    }
  }

  /** Starts monitoring the critical threads once the member is ready. */
  @EventListener(ApplicationReadyEvent.class)
  static void watchThreads() {
    var running = new Thread[2 * Thread.activeCount() + 64];
    int count = Thread.enumerate(running);
    Arrays.stream(running, 0, count)
        .filter(thread -> TOMCAT_THREAD_SUFFIXES.stream().anyMatch(thread.getName()::endsWith))
        .forEach(CriticalThreads::register);
    watching = true;
  }

  static boolean hasCriticalThreadDied() {
    return watching && CriticalThreads.anyTerminated();
  }

  @EventListener(ContextClosedEvent.class)
  static void stopWatchingThreads() {
    watching = false;
    CriticalThreads.stopTracking();
  }
}
