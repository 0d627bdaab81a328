package io.quorate.protocol.http.connection;

import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import org.jspecify.annotations.Nullable;

/**
 * The virtual threads that are ready to run and wait for a carrier thread. Java 21 has no API for
 * them, so the scheduler is found through a carrier. First used on a virtual thread. Thread-safe.
 */
final class CarrierQueue {
  private static final @Nullable ForkJoinPool SCHEDULER = findScheduler();

  private CarrierQueue() {}

  /** Returns an estimate; 0 if virtual threads are not in use. */
  static long size() {
    return SCHEDULER == null
        ? 0
        : SCHEDULER.getQueuedSubmissionCount() + SCHEDULER.getQueuedTaskCount();
  }

  private static @Nullable ForkJoinPool findScheduler() {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread instanceof ForkJoinWorkerThread worker
          && worker.getClass().getSimpleName().equals("CarrierThread")) {
        return worker.getPool();
      }
    }
    return null;
  }
}
