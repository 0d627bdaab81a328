package io.quorate.protocol.http.connection;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Parks the requests that wait for a change, a lock, an item or a barrier, and detects those whose
 * client has gone. A few requests wait on their threads, which wakes them fastest. Thread-safe.
 */
@Component
public final class RequestParking implements SmartLifecycle {
  /** Further long polls, and further waits of the recipes, are parked. */
  static final int MAX_WAITING_THREADS = 64;

  private static final int SHORT_WAIT_SECONDS = 2;
  private static final String SHORT_WAIT_ATTRIBUTE = "quorate.shortWait";

  private static final long DISCONNECT_CHECK_SECONDS = 1;
  private static final long STOP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long STOP_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Map<ParkedRequest, HttpConnection> parked = new ConcurrentHashMap<>();

  /** Wakes the requests that wait on their threads. A timer for each would slow down every wait. */
  private final Set<CompletableFuture<Boolean>> threadChecks = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean checkScheduled = new AtomicBoolean();
  private final Executor checkExecutor;
  private volatile boolean running;

  RequestParking(VirtualThreadExecutor executor) {
    checkExecutor =
        CompletableFuture.delayedExecutor(DISCONNECT_CHECK_SECONDS, TimeUnit.SECONDS, executor);
  }

  /** Rejects a request that would have to wait, as a full port does. Nothing has been applied. */
  public static final class NoCapacityException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NoCapacityException() {
      super(
          "this member has no capacity for another waiting request of this client; retry later, or"
              + " on another member",
          null,
          false,
          false);
    }
  }

  /**
   * Returns how many of {@code seconds} a new request may wait. The wait is short if it could lock
   * out the requests that end waits.
   */
  public static int limitWait(ApiRequest request, int seconds) {
    HttpProcessor processor = HttpProcessor.of(request);
    HttpConnection connection = processor == null ? null : processor.connection();
    if (processor == null
        || connection == null
        || processor.budget().hasCapacityToWait(connection.client, processor.canPark())) {
      return seconds;
    }
    int shortSeconds = Math.min(seconds, SHORT_WAIT_SECONDS);
    request.setAttribute(SHORT_WAIT_ATTRIBUTE, shortSeconds);
    return shortSeconds;
  }

  /** Returns the result of {@link #limitWait} if that has found no capacity, else 0. */
  public static int shortWaitSeconds(ApiRequest request) {
    if (request.getAttribute(ParkedRequest.ATTRIBUTE) instanceof ParkedRequest resumed) {
      return resumed.shortWaitSeconds;
    }
    return request.getAttribute(SHORT_WAIT_ATTRIBUTE) instanceof Integer seconds ? seconds : 0;
  }

  /**
   * Returns false if even a short wait would take one of the last connections. Clients repeat a
   * short wait at once, so together they would keep the port full.
   */
  public static boolean hasCapacityFor(ApiRequest request) {
    HttpProcessor processor = HttpProcessor.of(request);
    HttpConnection connection = processor == null ? null : processor.connection();
    if (processor == null || connection == null) {
      return true;
    }
    boolean startsShortWait = !ParkedRequest.isResumed(request) && shortWaitSeconds(request) != 0;
    return !startsShortWait || processor.budget().hasCapacityForShortWait(connection.client);
  }

  /**
   * Admits a request that is about to wait on its thread, and so keeps its buffers.
   *
   * @throws NoCapacityException if it would take the memory of requests that need no wait
   */
  public static void requireMemoryToWait(ApiRequest request) {
    HttpProcessor processor = HttpProcessor.of(request);
    HttpConnection connection = processor == null ? null : processor.connection();
    if (processor != null
        && connection != null
        && !processor.budget().hasMemoryToWait(connection.client)) {
      throw new NoCapacityException();
    }
  }

  /**
   * Parks a request, whose response is discarded from then on. The caller must then throw a {@link
   * ParkedRequest.ParkedException}, and {@linkplain ParkedRequest#wake wake} the request later.
   *
   * @param waitingCount the number of requests of the same kind that wait
   * @param progress what the resumed request needs; it must not refer to {@code request}
   * @return null if the request must wait on its thread
   */
  public @Nullable ParkedRequest tryPark(ApiRequest request, int waitingCount, Object progress) {
    HttpProcessor processor = HttpProcessor.of(request);
    HttpConnection connection = processor == null ? null : processor.connection();
    if (processor == null || connection == null) {
      return null;
    }
    boolean shouldPark =
        waitingCount > MAX_WAITING_THREADS
            || ParkedRequest.isResumed(request)
            || processor.budget().isNearLimit();
    ParkedRequest result = shouldPark ? processor.park(progress) : null;
    if (result != null) {
      result.shortWaitSeconds = shortWaitSeconds(request);
      parked.put(result, connection);
      result.whenEnded(() -> parked.remove(result));
      scheduleCheck();
    }
    return result;
  }

  /**
   * Waits on the request's thread until {@code result} is complete.
   *
   * @return false if the client has disconnected first
   */
  public boolean awaitWhileConnected(ApiRequest request, CompletableFuture<?> result) {
    CallCancellation cancellation = CallCancellation.of(request);
    if (cancellation != null) {
      var ended = new CompletableFuture<Boolean>();
      result.whenComplete((value, failure) -> ended.complete(true));
      cancellation.whenCancelled(() -> ended.complete(false));
      return RequestThread.await(ended);
    }
    while (!result.isDone()) {
      var check = new CompletableFuture<Boolean>();
      threadChecks.add(check);
      try {
        scheduleCheck();
        result.whenComplete((value, failure) -> check.complete(true));
        RequestThread.await(check);
      } finally {
        threadChecks.remove(check);
      }
      if (!result.isDone() && LimitedHttpProtocol.disconnectCheck(request).getAsBoolean()) {
        return false;
      }
    }
    return true;
  }

  private void scheduleCheck() {
    if (!(parked.isEmpty() && threadChecks.isEmpty())
        && checkScheduled.compareAndSet(false, true)) {
      checkExecutor.execute(this::checkClients);
    }
  }

  private void checkClients() {
    try {
      List.copyOf(threadChecks).forEach(check -> check.complete(true));
      parked.forEach(ParkedRequest::checkClient);
    } finally {
      checkScheduled.set(false);
      scheduleCheck();
    }
  }

  @Override
  public void start() {
    running = true;
  }

  /** The web server waits for requests in flight, which parked ones are only once resumed. */
  @Override
  public void stop() {
    running = false;
    long startNanos = System.nanoTime();
    while (!parked.isEmpty() && System.nanoTime() - startNanos < STOP_TIMEOUT_NANOS) {
      LockSupport.parkNanos(STOP_POLL_NANOS);
    }
  }

  /** Stops after the components that end the waits, and before the web server. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }

  @Override
  public boolean isRunning() {
    return running;
  }
}
