package io.quorate.protocol.http.connection;

import io.quorate.server.overload.OverloadState;
import io.quorate.server.overload.RequestClass;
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
import java.util.function.Supplier;

/**
 * Starts requests by {@link RequestClass} while the CPUs cannot keep up. Requests then queue here,
 * unparsed and without buffers, and not in the FIFO queue of the virtual threads.
 *
 * <p>One task starts a batch and then waits until the carrier threads have caught up, so responses
 * and events go ahead of new requests. Requests that block do not slow it down. Each connection
 * queues at most one request, or a few calls. Thread-safe.
 */
final class RequestScheduler {
  /** Requests are queued once they take this long to start. */
  private static final long CONGESTION_MS = 100;

  /** Requests are also queued while this many batches of threads wait for a carrier. */
  private static final long CONGESTION_BATCHES = 16;

  /** A request that has waited this long goes last, because its client will soon give up. */
  private static final long STALE_MS = 1_500;

  static final long MAX_WAIT_MS = 5_000;

  /** Limit on the wait between two batches, so that busy streams cannot starve requests. */
  private static final long MAX_BATCH_DELAY_MS = 200;

  private static final long POLL_INTERVAL_NANOS = 1_000_000;

  /** Every 8th request is the oldest that is not stale, whatever its class. */
  private static final int FAIR_PERIOD = 8;

  /** A TLS handshake takes about as much CPU time as this many requests. */
  private static final int HANDSHAKE_COST = 4;

  /** Handshakes get 1/4 of a batch even if the requests leave nothing. */
  private static final int MIN_HANDSHAKE_DIVISOR = 4;

  /** With fewer waiting requests, a delay is due to a pause of the process and not to overload. */
  private static final int MIN_OVERLOAD_REQUESTS = 32;

  private final LongSupplier nanoTime;
  private final LongSupplier runnableCount;
  private final Executor executor;
  private final int batchSize;

  // Guarded by this.
  private final Map<RequestClass, Deque<Waiter>> queues = new EnumMap<>(RequestClass.class);
  private int size;
  private final Deque<Waiter> stale = new ArrayDeque<>();
  private final Deque<Waiter> handshakes = new ArrayDeque<>();
  private long startCount;
  private boolean draining;

  /** Whether a queued request had waited for {@link #CONGESTION_MS} at the last batch. */
  private volatile boolean congested;

  enum Start {
    PROMPT,
    /** Delayed by overload. The client may have given up. */
    LATE,
    /** Delayed for so long that it must be rejected. */
    TIMED_OUT
  }

  private record Waiter(long arrivalNanos, CompletableFuture<Start> start) {}

  RequestScheduler() {
    this(
        System::nanoTime,
        CarrierQueue::size,
        Thread.ofVirtual().name("quorate-requests")::start,
        8 * Runtime.getRuntime().availableProcessors());
  }

  /**
   * @param runnableCount the number of virtual threads that wait for a carrier thread
   * @param executor must run its tasks on the same carrier threads as the requests
   */
  RequestScheduler(
      LongSupplier nanoTime, LongSupplier runnableCount, Executor executor, int batchSize) {
    this.runnableCount = runnableCount;
    this.nanoTime = nanoTime;
    this.executor = executor;
    this.batchSize = batchSize;
  }

  /** Returns the time on the clock that arrival times refer to. */
  long nanoTime() {
    return nanoTime.getAsLong();
  }

  /** Returns whether a request must be passed to {@link #enqueue}. */
  boolean isCongested(long arrivalNanos) {
    return congested
        || waitedMs(arrivalNanos) >= CONGESTION_MS
        || runnableCount.getAsLong() > CONGESTION_BATCHES * batchSize;
  }

  /** Returns whether handshakes, and the heartbeats behind them, are delayed by overload. */
  synchronized boolean areHandshakesLate() {
    return size >= MIN_OVERLOAD_REQUESTS && hasWaited(handshakes, OverloadState.OVERLOAD_DELAY_MS);
  }

  /** A burst of new connections must not delay those in use. */
  static RequestClass priorityOnUsedConnection(RequestClass requestClass) {
    return requestClass == RequestClass.ORDINARY ? RequestClass.DELIVERY : requestClass;
  }

  CompletableFuture<Start> enqueue(long arrivalNanos, RequestClass requestClass) {
    return add(arrivalNanos, () -> queues.computeIfAbsent(requestClass, key -> new ArrayDeque<>()));
  }

  /**
   * Handshakes get what the requests leave of a batch. In a long queue, the newest goes first.
   * Otherwise clients would time out after their handshake, and need another.
   */
  CompletableFuture<Start> enqueueHandshake(long arrivalNanos) {
    return add(arrivalNanos, () -> handshakes);
  }

  private CompletableFuture<Start> add(long arrivalNanos, Supplier<Deque<Waiter>> queue) {
    var waiter = new Waiter(arrivalNanos, new CompletableFuture<>());
    boolean wasDraining;
    synchronized (this) {
      queue.get().add(waiter);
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
      long startNanos = nanoTime.getAsLong();
      LockSupport.parkNanos(1); // resumes when a carrier thread is free
      while (runnableCount.getAsLong() > batchSize && waitedMs(startNanos) < MAX_BATCH_DELAY_MS) {
        LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      }
    } while (startBatch());
  }

  /** Returns false if no request was waiting. */
  private boolean startBatch() {
    List<Waiter> batch = new ArrayList<>();
    boolean isLongQueue;
    synchronized (this) {
      isLongQueue = size >= MIN_OVERLOAD_REQUESTS;
      for (Deque<Waiter> queue = oldestQueue(); hasWaited(queue, STALE_MS); queue = oldestQueue()) {
        stale.add(queue.remove());
      }
      while (hasWaited(stale, MAX_WAIT_MS)) {
        batch.add(stale.remove());
      }
      while (hasWaited(handshakes, MAX_WAIT_MS)) {
        batch.add(handshakes.remove());
      }
      int free = batchSize;
      for (; free > 0 && batch.size() + handshakes.size() < size; free--) {
        batch.add(takeNext());
      }
      int handshakeCount =
          Math.max(1, Math.max(free, batchSize / MIN_HANDSHAKE_DIVISOR) / HANDSHAKE_COST);
      for (int i = handshakeCount; i > 0 && !handshakes.isEmpty(); i--) {
        batch.add(isLongQueue ? handshakes.removeLast() : handshakes.removeFirst());
      }
      size -= batch.size();
      draining = !batch.isEmpty();
      congested =
          !stale.isEmpty()
              || hasWaited(oldestQueue(), CONGESTION_MS)
              || hasWaited(handshakes, CONGESTION_MS);
    }
    for (Waiter waiter : batch) {
      waiter.start.complete(isLongQueue ? startAfter(waitedMs(waiter.arrivalNanos)) : Start.PROMPT);
    }
    return !batch.isEmpty();
  }

  private Waiter takeNext() {
    if (++startCount % FAIR_PERIOD == 0 && !oldestQueue().isEmpty()) {
      return oldestQueue().remove();
    }
    for (Deque<Waiter> queue : queues.values()) {
      if (!queue.isEmpty()) {
        return queue.remove();
      }
    }
    return stale.removeLast();
  }

  /** Returns the queue with the oldest request that is not stale; an empty one if there is none. */
  private Deque<Waiter> oldestQueue() {
    Deque<Waiter> oldest = new ArrayDeque<>(0);
    for (Deque<Waiter> queue : queues.values()) {
      if (!queue.isEmpty()
          && (oldest.isEmpty()
              || queue.element().arrivalNanos - oldest.element().arrivalNanos < 0)) {
        oldest = queue;
      }
    }
    return oldest;
  }

  private boolean hasWaited(Deque<Waiter> queue, long ms) {
    return !queue.isEmpty() && waitedMs(queue.element().arrivalNanos) >= ms;
  }

  private static Start startAfter(long waitedMs) {
    if (waitedMs >= MAX_WAIT_MS) {
      return Start.TIMED_OUT;
    }
    return waitedMs >= OverloadState.OVERLOAD_DELAY_MS ? Start.LATE : Start.PROMPT;
  }

  private long waitedMs(long arrivalNanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - arrivalNanos);
  }
}
