package io.quorate.client;

import java.util.concurrent.CompletableFuture;

/**
 * The non-blocking view of a {@link Holding}, whose writes carry its fencing token. See {@link
 * AsyncQuorate} for cancellation and threads. Thread-safe.
 */
public final class AsyncHolding extends AsyncZnodes {
  private final Holding holding;

  AsyncHolding(Holding holding) {
    super(holding);
    this.holding = holding;
  }

  /** See {@link Holding#queue}. */
  public ItemQueue.Async queue(String path) {
    return holding.queue(path).async();
  }

  /** See {@link Holding#counter}. */
  public Counter.Async counter(String path) {
    return holding.counter(path).async();
  }

  /** See {@link Holding#release}. Cannot be cancelled. */
  public CompletableFuture<Void> release() {
    return runner.runUninterruptibly(holding::release);
  }
}
