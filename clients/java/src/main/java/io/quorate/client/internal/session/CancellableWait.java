package io.quorate.client.internal.session;

import io.quorate.client.ErrorCode;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.retry.Errors;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs blocking requests on a virtual thread, so that they can be aborted without interrupting the
 * application's thread. Single-use. {@link #cancel} is thread-safe.
 */
public final class CancellableWait {
  private final ClusterClient caller;
  private final CountDownLatch ended = new CountDownLatch(1);

  public CancellableWait(ClusterClient caller) {
    this.caller = caller;
  }

  public void cancel() {
    ended.countDown();
  }

  /**
   * Returns the result of {@code requests}, or empty if they were aborted by the deadline or by
   * {@link #cancel}. They have ended in either case.
   *
   * @param requests must use the client that it receives
   */
  public <T> Optional<T> run(WaitDeadline deadline, Function<ClusterClient, Optional<T>> requests) {
    if (caller.isInterruptible && Thread.currentThread().isInterrupted()) {
      throw Errors.interrupted();
    }
    var result = new CompletableFuture<Optional<T>>();
    Runnable task = caller.callListeners().inCallerContext(() -> complete(result, requests));
    Thread thread = Thread.ofVirtual().name("quorate-wait").start(task);
    awaitEnd(deadline);
    thread.interrupt();
    try {
      return result.join();
    } catch (CompletionException e) {
      boolean isCallerInterrupted =
          caller.isInterruptible && Thread.currentThread().isInterrupted();
      return switch (e.getCause()) {
        case QuorateException aborted
            when aborted.errorCode() == ErrorCode.INTERRUPTED && !isCallerInterrupted ->
            Optional.empty();
        case RuntimeException failure -> throw failure;
        case null, default -> throw e;
      };
    }
  }

  private <T> void complete(
      CompletableFuture<Optional<T>> result, Function<ClusterClient, Optional<T>> requests) {
    try {
      result.complete(requests.apply(caller.interruptible(true)));
    } catch (Throwable e) {
      result.completeExceptionally(e);
    } finally {
      ended.countDown();
    }
  }

  /** Preserves the interrupt status. */
  private void awaitEnd(WaitDeadline deadline) {
    boolean isInterrupted = false;
    while (ended.getCount() > 0 && !deadline.hasPassed()) {
      try {
        boolean unused = ended.await(deadline.remainingMs(), TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        isInterrupted = true;
        if (caller.isInterruptible) {
          cancel();
        }
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
