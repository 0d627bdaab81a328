package io.quorate.migration.mirror;

import java.util.concurrent.CompletableFuture;

/** Wakes the one thread that polls the source's streams. Any thread may call {@link #signal}. */
final class ArrivalSignal {
  private final Waiter waiter;
  private volatile CompletableFuture<Boolean> next = new CompletableFuture<>();

  ArrivalSignal(Waiter waiter) {
    this.waiter = waiter;
  }

  void signal() {
    next.complete(true);
  }

  /**
   * Waits for a signal since the previous call, and returns false on a timeout. The caller must
   * poll afterwards.
   */
  boolean await(long timeoutMs) {
    boolean isSignalled = waiter.await(next, timeoutMs);
    if (isSignalled) {
      next = new CompletableFuture<>();
    }
    return isSignalled;
  }
}
