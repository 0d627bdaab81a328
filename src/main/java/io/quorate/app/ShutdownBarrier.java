package io.quorate.app;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Keeps a shutdown from overlapping with the startup. Spring's shutdown hook waits only for the
 * context's refresh, and would destroy the beans that the remaining steps use.
 *
 * <p>Must be created on the thread that runs the application. Thread-safe.
 */
final class ShutdownBarrier implements ApplicationListener<ApplicationEvent>, Ordered {
  /** A step may be blocked for long, for example while a snapshot loads. */
  private static final long MAX_WAIT_SECONDS = 5;

  private final Thread startupThread = Thread.currentThread();
  private final CountDownLatch startupEnded = new CountDownLatch(1);
  private final Runnable cancelStartup;

  ShutdownBarrier(Runnable cancelStartup) {
    this.cancelStartup = cancelStartup;
  }

  /** Never returns if the JVM is shutting down. The shutdown keeps its exit status. */
  static void blockIfShuttingDown() {
    var probe = new Thread(() -> {});
    try {
      Runtime.getRuntime().addShutdownHook(probe);
      Runtime.getRuntime().removeShutdownHook(probe);
    } catch (IllegalStateException shuttingDown) {
      System.exit(0); // blocks, like every call but the first
    }
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    boolean isStartupThread = Thread.currentThread() == startupThread;
    if (event instanceof ContextClosedEvent && !isStartupThread) {
      cancelStartup.run();
      awaitStartup();
    } else if (event instanceof ApplicationFailedEvent) {
      onStartupEnded();
      // Spring fails if it is too late to register its hook, or if the hook interrupts it.
      blockIfShuttingDown();
    }
  }

  void onStartupEnded() {
    startupEnded.countDown();
  }

  private void awaitStartup() {
    try {
      startupEnded.await(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
