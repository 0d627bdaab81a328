package io.quorate.protocol.http.connection;

import io.quorate.server.expiry.HeartbeatBacklog;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Starts requests by {@link RequestPriority} while the CPUs cannot keep up. Requests then queue
 * here, unparsed and without buffers, and not in the FIFO queue of the virtual threads.
 *
 * <p>One task starts a batch and then waits for a free carrier thread itself, so requests start as
 * fast as the CPUs finish earlier ones. Requests that block do not slow it down. Each connection
 * queues at most one request. Thread-safe.
 */
final class RequestScheduler {
  /** Requests are queued once they take this long to start. */
  private static final long CONGESTION_MS = 100;

  private static final long MAX_WAIT_MS = 5_000;

  /** With fewer waiting requests, a delay is due to a pause of the process and not to overload. */
  private static final int MIN_OVERLOAD_REQUESTS = 32;

  private final LongSupplier nanoTime;
  private final Executor executor;
  private final int batchSize;

  // Guarded by this.
  private final PriorityQueue<Waiter> queue =
      new PriorityQueue<>((first, second) -> Long.signum(first.dueNanos - second.dueNanos));
  private boolean draining;

  /** Whether the next request had waited for {@link #CONGESTION_MS} at the last batch. */
  private volatile boolean congested;

  enum Start {
    PROMPT,
    /** Delayed by overload. The client may have given up. */
    LATE,
    /** Delayed for so long that it must be rejected. */
    TIMED_OUT
  }

  private record Waiter(long arrivalNanos, long dueNanos, CompletableFuture<Start> start) {}

  /**
   * @param executor must run its tasks on the same carrier threads as the requests
   */
  RequestScheduler(LongSupplier nanoTime, Executor executor, int batchSize) {
    this.nanoTime = nanoTime;
    this.executor = executor;
    this.batchSize = batchSize;
  }

  /** Returns whether a request must be passed to {@link #enqueue}. */
  boolean isCongested(long arrivalNanos) {
    return congested || waitedMs(arrivalNanos) >= CONGESTION_MS;
  }

  CompletableFuture<Start> enqueue(long arrivalNanos, RequestPriority priority) {
    var waiter =
        new Waiter(arrivalNanos, arrivalNanos + priority.yieldNanos, new CompletableFuture<>());
    boolean wasDraining;
    synchronized (this) {
      queue.add(waiter);
      wasDraining = draining;
      draining = true;
    }
    if (!wasDraining) {
      executor.execute(this::drain);
    }
    return waiter.start;
  }

  private void drain() {
    do {
      LockSupport.parkNanos(1); // resumes when a carrier thread is free
    } while (startBatch());
  }

  /** Returns false if no request was waiting. */
  private boolean startBatch() {
    List<Waiter> batch = new ArrayList<>();
    boolean isLongQueue;
    synchronized (this) {
      isLongQueue = queue.size() >= MIN_OVERLOAD_REQUESTS;
      while (batch.size() < batchSize && !queue.isEmpty()) {
        batch.add(queue.remove());
      }
      draining = !batch.isEmpty();
      congested = !queue.isEmpty() && waitedMs(queue.element().arrivalNanos) >= CONGESTION_MS;
    }
    for (Waiter waiter : batch) {
      waiter.start.complete(isLongQueue ? startAfter(waitedMs(waiter.arrivalNanos)) : Start.PROMPT);
    }
    return !batch.isEmpty();
  }

  private static Start startAfter(long waitedMs) {
    if (waitedMs >= MAX_WAIT_MS) {
      return Start.TIMED_OUT;
    }
    return waitedMs >= HeartbeatBacklog.OVERLOAD_DELAY_MS ? Start.LATE : Start.PROMPT;
  }

  private long waitedMs(long arrivalNanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - arrivalNanos);
  }
}
