package io.quorate.protocol.http.connection;

import io.quorate.server.expiry.HeartbeatBacklog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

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
  private final Map<RequestPriority, Deque<Waiter>> queues = new EnumMap<>(RequestPriority.class);
  private int size;
  private boolean isTurnOfNewest;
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
      queues.computeIfAbsent(priority, key -> new ArrayDeque<>()).add(waiter);
      size++;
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
      isLongQueue = size >= MIN_OVERLOAD_REQUESTS;
      Deque<Waiter> next = nextQueue();
      for (; next != null && batch.size() < batchSize; next = nextQueue()) {
        batch.add(take(next));
      }
      draining = !batch.isEmpty();
      congested = next != null && waitedMs(next.element().arrivalNanos) >= CONGESTION_MS;
    }
    for (Waiter waiter : batch) {
      waiter.start.complete(isLongQueue ? startAfter(waitedMs(waiter.arrivalNanos)) : Start.PROMPT);
    }
    return !batch.isEmpty();
  }

  /** Returns the queue whose oldest request is due first; null if all are empty. */
  private @Nullable Deque<Waiter> nextQueue() {
    Deque<Waiter> next = null;
    for (Deque<Waiter> queue : queues.values()) {
      if (!queue.isEmpty()
          && (next == null || queue.element().dueNanos - next.element().dueNanos < 0)) {
        next = queue;
      }
    }
    return next;
  }

  /**
   * Takes the oldest request or, every second time in a late queue, the newest. In FIFO order
   * alone, every request would start just before its client gives up, and no response would be of
   * use.
   */
  private Waiter take(Deque<Waiter> queue) {
    size--;
    boolean takesNewest = isTurnOfNewest;
    isTurnOfNewest =
        !takesNewest
            && waitedMs(queue.element().arrivalNanos) >= HeartbeatBacklog.OVERLOAD_DELAY_MS;
    return takesNewest ? queue.removeLast() : queue.removeFirst();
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
