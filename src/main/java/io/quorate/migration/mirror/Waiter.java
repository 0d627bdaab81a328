package io.quorate.migration.mirror;

import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.server.IndeterminateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Blocks the mirror's threads. The simulation replaces it, to schedule them deterministically. */
interface Waiter {
  Waiter SYSTEM =
      (future, timeoutMs) -> {
        try {
          future.get(timeoutMs, TimeUnit.MILLISECONDS);
          return true;
        } catch (ExecutionException | TimeoutException e) {
          return future.isDone();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new IndeterminateException("the member is stopping");
        }
      };

  /**
   * Blocks until {@code future} is done or the timeout has passed, and returns whether it is done.
   *
   * @throws IndeterminateException if the thread is interrupted
   */
  boolean await(CompletableFuture<?> future, long timeoutMs);

  /** Returns the result of {@code future}, or rethrows its failure. */
  default <T> T join(CompletableFuture<T> future) {
    await(future, Long.MAX_VALUE);
    return RequestThread.await(future);
  }

  default void sleep(long ms) {
    await(new CompletableFuture<>(), ms);
  }
}
