package io.quorate.protocol.etcd.kv;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Delays new leases from the start of a reconnect storm until the member has caught up, so that
 * keep-alives and reconnecting clients go first. The newest request is admitted first, because its
 * client has the most time left to use the lease. A request whose client has gone is dropped.
 *
 * <p>Waiting calls are limited by the client memory budget. Thread-safe.
 */
public final class GrantThrottle {
  /** Interval between the calls of {@link #admitBatch}. */
  public static final long INTERVAL_MS = 250;

  static final int GRANTS_PER_INTERVAL = 8;

  private final BooleanSupplier isOverloaded;
  private final SequencedSet<Runnable> waiting = new LinkedHashSet<>();
  private boolean isActive;
  private int batchSize = GRANTS_PER_INTERVAL;

  public GrantThrottle(BooleanSupplier isOverloaded) {
    this.isOverloaded = isOverloaded;
  }

  /** Other overload, such as a GC pause, does not start the throttling. */
  public synchronized void onConnectionsDelayed() {
    isActive = true;
  }

  /** Cancelling the result withdraws a request that still waits. */
  <T> CompletableFuture<T> submit(Supplier<CompletableFuture<T>> grant) {
    var admitted = new CompletableFuture<Boolean>();
    Runnable admit = () -> admitted.complete(true);
    if (!enqueue(admit)) {
      return grant.get();
    }
    CompletableFuture<T> result = admitted.thenCompose(ignored -> grant.get());
    result.whenComplete((response, failure) -> withdraw(admit));
    return result;
  }

  private synchronized boolean enqueue(Runnable admit) {
    return isActive && waiting.add(admit);
  }

  private synchronized void withdraw(Runnable admit) {
    waiting.remove(admit);
  }

  /** After the overload, the batches grow gradually, so that they do not cause the next one. */
  public void admitBatch() {
    var batch = new ArrayList<Runnable>();
    synchronized (this) {
      boolean overloaded = isOverloaded.getAsBoolean();
      batchSize = waiting.isEmpty() || overloaded ? GRANTS_PER_INTERVAL : batchSize + batchSize / 8;
      while (batch.size() < batchSize && !waiting.isEmpty()) {
        batch.add(waiting.removeLast());
      }
      isActive &= overloaded || !waiting.isEmpty();
    }
    batch.forEach(Runnable::run);
  }
}
