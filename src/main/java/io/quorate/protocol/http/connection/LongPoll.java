package io.quorate.protocol.http.connection;

import io.quorate.server.Coordinator;
import io.quorate.server.StallDetector;
import io.quorate.server.watch.WatchTable;
import io.quorate.state.Policies;
import io.quorate.state.State;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Implements long polling: holds a request until its response changes or the wait times out. Most
 * requests wait as a {@link ParkedRequest}. Thread-safe. Stopping it wakes all waiting requests.
 */
@Component
public final class LongPoll implements SmartLifecycle {
  private static final int MAX_WAIT_SECONDS = 60;

  private static final long POLL_INTERVAL_MS = 20;

  /** The depth of a response that depends on all descendants. */
  public static final int ANY_DEPTH = Integer.MAX_VALUE;

  /**
   * A request that was woken in vain pauses for this multiple of the time that its check took, so
   * that the check of a large subtree does not run after every write below it.
   */
  private static final int PAUSE_FACTOR = 20;

  private static final ZPath QUOTAS = ZPath.of("/zookeeper/quota");

  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(POLL_INTERVAL_MS);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Source: RFC 7240 §2: preference names are case-insensitive and may be spread over several
   * header fields.
   */
  private static final Pattern WAIT_PREFERENCE =
      Pattern.compile("(?:^|[,;\\s])wait\\s*=\\s*\"?(\\d{1,9})\"?", Pattern.CASE_INSENSITIVE);

  private static final Pattern WAIT_MS_PREFERENCE =
      Pattern.compile("(?:^|[,;\\s])wait-ms\\s*=\\s*\"?(\\d{1,9})\"?", Pattern.CASE_INSENSITIVE);

  private final Coordinator coordinator;
  private final WatchTable watches;
  private final RequestParking parking;
  private final VirtualThreadExecutor executor;

  /** All waiting requests. They are woken immediately when the member stops. */
  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();

  /** Requests whose znode has changed and whose threads have not been woken yet. */
  private final Queue<Waiter> wakeQueue = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean wakeScheduled = new AtomicBoolean();

  /** Requests whose response can include the usage of a quota, which changes without an event. */
  private final Set<Waiter> quotaWaiters = ConcurrentHashMap.newKeySet();

  /** The policies and rules at the latest {@link #pollSilentChanges}. */
  private volatile @Nullable Policies polledPolicies;

  private volatile @Nullable Rules polledRules;

  private final AtomicBoolean pollScheduled = new AtomicBoolean();
  private final Executor pollExecutor;

  private volatile boolean running;

  LongPoll(
      Coordinator coordinator,
      WatchTable watches,
      RequestParking parking,
      VirtualThreadExecutor executor) {
    this.parking = parking;
    this.coordinator = coordinator;
    this.watches = watches;
    this.executor = executor;
    this.pollExecutor =
        CompletableFuture.delayedExecutor(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS, executor);
    coordinator.stallDetector().addListener(this::wakeAll);
  }

  /** A waiting request and the semaphore that wakes it. */
  private static final class Waiter implements WatchTable.Subscriber {
    private final Semaphore wakeup = new Semaphore(0);
    private final long maxDepth;
    private final Consumer<Waiter> onEvent;

    /** The zxid to wait for before the next check. Written under the watch table's lock. */
    private volatile long zxid;

    private volatile boolean isCancelled;

    /** Replaces the semaphore once the request is parked. */
    private volatile @Nullable ParkedRequest parked;

    /**
     * @param maxDepth events at deeper paths are ignored
     * @param onEvent called on the apply thread when the watch fires
     */
    Waiter(long maxDepth, Consumer<Waiter> onEvent) {
      this.maxDepth = maxDepth;
      this.onEvent = onEvent;
    }

    void wake() {
      wakeup.release();
      ParkedRequest request = parked;
      if (request != null) {
        request.wake();
      }
    }

    void cancel() {
      isCancelled = true;
      wake();
    }

    void onParked(ParkedRequest request) {
      parked = request;
      if (wakeup.availablePermits() > 0) {
        request.wake();
      }
    }

    @Override
    public void onEvent(TreeEvent event, State after) {
      if (event.path().depth() <= maxDepth) {
        zxid = after.zxid();
        onEvent.accept(this);
      }
    }

    @Override
    public void onStateReplaced(State after) {
      zxid = after.zxid();
      onEvent.accept(this);
    }
  }

  /** Returns the wait of a conditional read; empty if the read is no long poll. */
  public static Optional<Integer> pollSeconds(ApiRequest request) {
    return request.getHeader("If-None-Match") == null
        ? Optional.empty()
        : requestedWaitSeconds(request);
  }

  /** Returns the seconds in {@code Prefer: wait=}, capped at the maximum; empty if absent. */
  public static Optional<Integer> requestedWaitSeconds(ApiRequest request) {
    return preference(request, WAIT_PREFERENCE).map(seconds -> Math.min(MAX_WAIT_SECONDS, seconds));
  }

  /**
   * Returns the milliseconds in {@code Prefer: wait-ms=}, which shorten a recipe's {@code wait}.
   * RFC 7240 allows only whole seconds there.
   */
  public static Optional<Integer> requestedWaitMs(ApiRequest request) {
    return preference(request, WAIT_MS_PREFERENCE);
  }

  private static Optional<Integer> preference(ApiRequest request, Pattern form) {
    if (request.getHeader("Prefer") == null) {
      return Optional.empty();
    }
    List<String> preferences = request.getHeaders("Prefer");
    Matcher matcher = form.matcher(String.join(",", preferences));
    return matcher.find() ? Optional.of(Integer.parseInt(matcher.group(1))) : Optional.empty();
  }

  /**
   * Waits for a state that satisfies {@code condition}. The caller must not hold another state
   * while it waits, or thousands of requests would each pin an old tree.
   *
   * @param depth the condition depends on the znodes up to this many levels below {@code path}, on
   *     their ACLs unless it is 0, and on policies and rules
   * @return the matching state, or the latest state after at most {@code seconds}
   * @throws ParkedRequest.ParkedException if the handler will be called again for this request
   */
  public State awaitState(
      ApiRequest request, ZPath path, int depth, Predicate<State> condition, int seconds) {
    return awaitState(request, path, depth, List.of(), condition, seconds);
  }

  /**
   * @param others further subtrees on which the condition depends, to the same absolute depth
   */
  public State awaitState(
      ApiRequest request,
      ZPath path,
      int depth,
      List<ZPath> others,
      Predicate<State> condition,
      int seconds) {
    long deadlineNanos =
        ParkedRequest.progressOf(request) instanceof AtomicLong parkedDeadlineNanos
            ? parkedDeadlineNanos.get()
            : System.nanoTime()
                + TimeUnit.SECONDS.toNanos(RequestParking.limitWait(request, seconds));
    var waiter = new Waiter((long) path.depth() + depth, this::enqueueWakeup);
    WatchTable.Subscription subscription = watch(path, depth, waiter);
    List<WatchTable.Subscription> otherSubscriptions =
        others.stream().map(other -> watch(other, depth, waiter)).toList();
    waiters.add(waiter);
    CallCancellation cancellation = CallCancellation.of(request);
    if (cancellation != null) {
      cancellation.whenCancelled(waiter::cancel);
    }
    if (path.isWithin(QUOTAS) || depth > 1 && QUOTAS.isWithin(path)) {
      quotaWaiters.add(waiter);
    }
    if (pollScheduled.compareAndSet(false, true)) {
      pollExecutor.execute(this::pollSilentChanges);
    }
    Runnable unsubscribe =
        () -> {
          subscription.cancel();
          otherSubscriptions.forEach(WatchTable.Subscription::cancel);
          quotaWaiters.remove(waiter);
          waiters.remove(waiter);
        };
    boolean isParked = false;
    try {
      State result = poll(waiter, condition, deadlineNanos);
      isParked = result == null && tryPark(request, waiter, deadlineNanos, unsubscribe);
      if (isParked) {
        throw new ParkedRequest.ParkedException();
      }
      while (result == null) {
        waiter.wakeup.tryAcquire(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        waiter.wakeup.drainPermits();
        long startNanos = System.nanoTime();
        result = poll(waiter, condition, deadlineNanos);
        if (result == null) {
          long nowNanos = System.nanoTime();
          long pauseNanos =
              pauseNanos(nowNanos - startNanos, cancellation == null ? 0 : waiters.size());
          TimeUnit.NANOSECONDS.sleep(Math.min(pauseNanos, deadlineNanos - nowNanos));
        }
      }
      return result;
    } catch (InterruptedException e) {
      throw RequestThread.interrupted();
    } finally {
      if (!isParked) {
        unsubscribe.run();
      }
    }
  }

  private boolean tryPark(
      ApiRequest request, Waiter waiter, long deadlineNanos, Runnable unsubscribe) {
    var parkedDeadlineNanos = new AtomicLong(deadlineNanos);
    ParkedRequest parked = parking.tryPark(request, waiters.size(), parkedDeadlineNanos);
    if (parked == null) {
      return false;
    }
    var timedOut = new CompletableFuture<Boolean>();
    parked.whenEnded(() -> timedOut.complete(false));
    parked.whenAbandoned(
        () -> {
          parkedDeadlineNanos.set(System.nanoTime());
          timedOut.complete(true);
        });
    timedOut
        .completeOnTimeout(true, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
        .thenAccept(
            isTimeout -> {
              if (isTimeout) {
                parked.wake();
                executor.execute(unsubscribe); // the timer thread must not wait for the watch table
              } else {
                unsubscribe.run();
              }
            });
    if (ParkedRequest.isResumed(request)) {
      long pauseNanos = crowdPauseNanos(waiters.size()); // it was woken in vain
      CompletableFuture.delayedExecutor(pauseNanos, TimeUnit.NANOSECONDS, executor)
          .execute(() -> waiter.onParked(parked));
    } else {
      waiter.onParked(parked);
    }
    return true;
  }

  /** Pausing 1 ms per waiting request limits the rate of those that are woken in vain. */
  private static long crowdPauseNanos(int waitingCount) {
    return Math.min(MAX_PAUSE_NANOS, TimeUnit.MILLISECONDS.toNanos(waitingCount));
  }

  /**
   * Returns the pause of a request that waits on its thread, and was woken in vain.
   *
   * @param waitingCount the number of waiting requests if this one is a call, else 0. Calls are
   *     never parked, so any number of them can wait on threads
   */
  static long pauseNanos(long checkNanos, int waitingCount) {
    long crowdNanos =
        waitingCount > RequestParking.MAX_WAITING_THREADS ? crowdPauseNanos(waitingCount) : 0;
    long nanos = Math.clamp(PAUSE_FACTOR * checkNanos, crowdNanos, MAX_PAUSE_NANOS);
    return nanos >= MIN_PAUSE_NANOS ? nanos : 0;
  }

  /** Returns the number of waiting requests. */
  public int waitingCount() {
    return waiters.size();
  }

  /** Returns the state to respond from, or null if the request must keep waiting. */
  private @Nullable State poll(Waiter waiter, Predicate<State> condition, long deadlineNanos) {
    if (!coordinator.stallDetector().canServe()) {
      throw StallDetector.rejection();
    }
    // Events fire before their state is published.
    State state = RequestThread.await(coordinator.whenZxid(waiter.zxid));
    boolean isDone = !running || waiter.isCancelled || deadlineNanos - System.nanoTime() <= 0;
    return isDone || condition.test(state) ? state : null;
  }

  private WatchTable.Subscription watch(ZPath path, int depth, Waiter waiter) {
    var scope = depth == 0 ? WatchTable.Scope.NODE : WatchTable.Scope.SUBTREE_WITH_ACLS;
    return watches.atomically(
        fired -> {
          waiter.zxid = fired.zxid();
          return watches.subscribe(path, scope, waiter);
        });
  }

  /**
   * Only enqueues the request: this runs on the apply thread, and thousands of requests may wait
   * for one event.
   *
   * <p>Waking starts once the event's state is published. A request woken earlier would wait for
   * that state, and the apply thread would then resume all such requests ahead of the writer.
   */
  private void enqueueWakeup(Waiter waiter) {
    wakeQueue.add(waiter);
    if (wakeScheduled.compareAndSet(false, true)) {
      coordinator
          .whenZxid(waiter.zxid)
          .whenCompleteAsync((state, failure) -> drainWakeQueue(), executor);
    }
  }

  private void drainWakeQueue() {
    do {
      for (Waiter next = wakeQueue.poll(); next != null; next = wakeQueue.poll()) {
        next.wake();
      }
      wakeScheduled.set(false);
    } while (!wakeQueue.isEmpty() && wakeScheduled.compareAndSet(false, true));
  }

  /**
   * Wakes requests after the changes that fire no event. Runs at most every 20 ms while requests
   * wait and the state changes.
   */
  private void pollSilentChanges() {
    State state = coordinator.state();
    if (state.policies() != polledPolicies || state.rules() != polledRules) {
      polledPolicies = state.policies();
      polledRules = state.rules();
      waiters.forEach(this::enqueueWakeup);
    } else {
      quotaWaiters.forEach(this::enqueueWakeup);
    }
    if (waiters.isEmpty()) {
      pollScheduled.set(false);
      if (waiters.isEmpty() || !pollScheduled.compareAndSet(false, true)) {
        return;
      }
    }
    coordinator
        .whenZxid(state.zxid() + 1)
        .whenComplete((newer, failure) -> pollExecutor.execute(this::pollSilentChanges));
  }

  @Override
  public void start() {
    running = true;
  }

  @Override
  public void stop() {
    running = false;
    wakeAll();
  }

  private void wakeAll() {
    waiters.forEach(Waiter::wake);
  }

  @Override
  public boolean isRunning() {
    return running;
  }
}
