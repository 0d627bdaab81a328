package io.quorate.protocol.http.watch;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.watch.WatchMessages.Detail;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.watch.WatchTable;
import io.quorate.server.watch.stream.ZnodeWatchStream;
import io.quorate.server.watch.stream.ZnodeWatchStream.WatchSpec;
import io.quorate.state.State;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Opens watch streams, and closes them all when the member stalls, and at shutdown before the web
 * server waits for in-flight requests. Thread-safe.
 */
@Component
final class WatchStreams implements SmartLifecycle {
  /** Time for the reset of a disconnected client to arrive. */
  private static final long PROBE_DELAY_MS = 1_000;

  /** Longer than an election, so that only a partitioned or lagging member reports staleness. */
  private static final long MAX_STALENESS_MS = 10_000;

  private final Coordinator coordinator;
  private final WatchTable watches;
  private final ZnodeWatchStream.Sources sources;
  private final ZPath servicesPath;
  private final VirtualThreadExecutor executor;
  private final SubscriptionThreads subscriptionThreads;
  private final EventEncoder eventEncoder = new EventEncoder();
  private final Set<Runnable> shutdownHooks = ConcurrentHashMap.newKeySet();
  private final Executor probeExecutor;
  private volatile boolean running;

  WatchStreams(
      Coordinator coordinator,
      WatchTable watches,
      PinnedStates pinnedStates,
      ClientMemoryBudget memoryBudget,
      VirtualThreadExecutor executor,
      SubscriptionThreads subscriptionThreads,
      MemberConfiguration configuration) {
    this.subscriptionThreads = subscriptionThreads;
    this.coordinator = coordinator;
    this.watches = watches;
    this.sources = new ZnodeWatchStream.Sources(watches, pinnedStates, memoryBudget);
    this.servicesPath = ZPath.of(configuration.services().path());
    this.executor = executor;
    this.probeExecutor =
        CompletableFuture.delayedExecutor(PROBE_DELAY_MS, TimeUnit.MILLISECONDS, executor);
    // Closing a socket can block, so each gets its own thread.
    coordinator.stallDetector().addListener(() -> shutdownHooks.forEach(executor::execute));
  }

  /** Fixes the start of a watch whose stream opens later, so that it misses no write meanwhile. */
  CompletableFuture<WatchRequest> fixStart(WatchRequest watch, HttpCaller caller) {
    if (watch.interest().since() != null) {
      return CompletableFuture.completedFuture(watch);
    }
    return whenReady(watch.interest(), caller)
        .thenApply(
            start -> new WatchRequest(watch.interest(), watch.detail(), watch.clusterId(), start));
  }

  /**
   * Opens a stream, which the caller must run. If the client has seen newer events on another
   * member, waits until this member has caught up.
   *
   * @param clusterId the cluster that {@code since} belongs to, if the client knows it
   * @param start see {@link WatchRequest#start}
   * @return empty if the history does not reach back to {@code since}, or if no member has reached
   *     it. In the latter case the position belongs to another cluster, such as the source that
   *     this cluster mirrors.
   */
  CompletableFuture<Optional<ZnodeWatchStream>> open(
      WatchSpec interest,
      @Nullable String clusterId,
      @Nullable State start,
      HttpCaller caller,
      ZnodeWatchStream.Sink sink) {
    EventPosition since = interest.since();
    if (since != null
        && clusterId != null
        && !clusterId().isEmpty()
        && !clusterId.equals(clusterId())) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    var reader =
        new ZnodeWatchStream.Reader(
            caller.presentedIdentities(), caller.client(), followsService(interest));
    if (!sources
        .clientMemory()
        .open(caller.client(), Kind.WATCHES)
        .hasCapacityFor(ZnodeWatchStream.OVERHEAD_BYTES)) {
      return CompletableFuture.failedFuture(tooManyStreams());
    }
    CompletableFuture<State> ready =
        start != null ? CompletableFuture.completedFuture(start) : whenReady(interest, caller);
    return ready.thenApply(
        state -> {
          if (since == null) {
            return Optional.of(ZnodeWatchStream.openAt(state, sources, interest, reader, sink));
          }
          return since.zxid() > state.zxid()
              ? Optional.empty()
              : ZnodeWatchStream.open(sources, interest, reader, sink);
        });
  }

  /** Whether a live list of a service may depend on the watch. A mirror's watch includes ACLs. */
  private boolean followsService(WatchSpec interest) {
    ZPath path = interest.path();
    return !path.isRoot()
        && path.parent().equals(servicesPath)
        && interest.scope() != WatchTable.Scope.SUBTREE_WITH_ACLS;
  }

  /**
   * Completes with a dispatched state that is recent enough for {@code interest}, and in which the
   * caller may start it.
   */
  private CompletableFuture<State> whenReady(WatchSpec interest, HttpCaller caller) {
    EventPosition since = interest.since();
    long minZxid = since == null ? 0 : since.zxid();
    // A new snapshot replaces whatever the client has seen, so it is as fresh as a default read.
    boolean needsQuorum =
        since == null ? interest.snapshot() : minZxid > coordinator.state().zxid();
    return dispatchedState(
            needsQuorum ? Consistency.LINEARIZABLE : new Consistency.Session(minZxid))
        .thenCompose(
            state ->
                !interest.isNew() || !caller.view(state).isDenied(interest.path())
                    ? CompletableFuture.completedFuture(state)
                    : authorizeSlowly(state, interest, caller));
  }

  private CompletableFuture<State> dispatchedState(Consistency consistency) {
    CompletableFuture<State> read = coordinator.read(consistency);
    // Open on this thread if possible, so that a subsequent ping covers this stream.
    return read.isDone()
        ? read.thenApply(state -> watches.dispatchedState())
        : read.thenApplyAsync(state -> watches.dispatchedState(), executor);
  }

  /** Searches the subtree. This member may lag, so only a linearizable state can deny the watch. */
  private CompletableFuture<State> authorizeSlowly(
      State local, WatchSpec interest, HttpCaller caller) {
    return CompletableFuture.supplyAsync(
        () -> {
          if (mayWatch(local, interest, caller)) {
            return local;
          }
          State latest = RequestThread.await(dispatchedState(Consistency.LINEARIZABLE));
          if (mayWatch(latest, interest, caller)) {
            return latest;
          }
          throw Problems.noAuth("not allowed to read " + interest.path(), caller)
              .with("path", interest.path().toString())
              .atZxid(latest.zxid());
        },
        executor);
  }

  private static boolean mayWatch(State state, WatchSpec interest, HttpCaller caller) {
    CallerView view = caller.view(state);
    boolean isDeep = interest.scope().withAcls() == WatchTable.Scope.SUBTREE_WITH_ACLS;
    Predicate<ZPath> isWatched = path -> isDeep || path.depth() <= interest.path().depth() + 1;
    return !view.isDenied(interest.path())
        || (interest.scope().coversChildren()
            && RequestWork.compute(
                state.tree().weightBytes(), () -> view.mayReadBelow(interest.path(), isWatched)));
  }

  static Problem tooManyStreams() {
    return Problems.throttled("this client has too many watch streams, or is not reading them");
  }

  /** Returns the ID of this cluster; empty until this member has joined it. */
  String clusterId() {
    return coordinator.clusterId();
  }

  SubscriptionThreads subscriptionThreads() {
    return subscriptionThreads;
  }

  /** Returns the event as a JSON object, which other subscriptions may share. */
  byte[] encode(TreeEvent event, boolean isInitial, Detail detail, HttpCaller caller) {
    return eventEncoder.encode(event, isInitial, detail, caller);
  }

  /** Adds the fields of a bookmark to {@code message}, and returns it. */
  Map<String, Object> bookmark(Map<String, Object> message, EventPosition position) {
    message.put("pos", position.toString());
    if (coordinator
            .stalenessMs(Long.MAX_VALUE)
            .orElse(coordinator.isCaughtUp() ? 0 : Long.MAX_VALUE)
        > MAX_STALENESS_MS) {
      message.put("stale", true);
    }
    return message;
  }

  /** Opens an account in the memory budget of {@code caller}. */
  ClientMemoryBudget.Account account(HttpCaller caller) {
    return sources.clientMemory().open(caller.client(), Kind.EVENTS);
  }

  /** Returns the latest zxid whose events have been dispatched to all streams. */
  long firedZxid() {
    return watches.dispatchedState().zxid();
  }

  /** Returns the oldest position that a stream can start from. */
  EventPosition oldest() {
    State fired = watches.dispatchedState();
    return EventPosition.after(fired.history().retainedAfter());
  }

  /** Calls {@code hook} when the member stops or stalls, or immediately if it already has. */
  void addShutdownHook(Runnable hook) {
    shutdownHooks.add(hook);
    if (!running || !coordinator.stallDetector().canServe()) {
      hook.run();
    }
  }

  void removeShutdownHook(Runnable hook) {
    shutdownHooks.remove(hook);
  }

  /** Runs a server-sent event stream until the client disconnects or the member stops. */
  void run(ZnodeWatchStream stream) throws IOException, InterruptedException {
    Runnable hook = stream::close;
    addShutdownHook(hook);
    try {
      stream.run();
    } finally {
      removeShutdownHook(hook);
    }
  }

  /** Runs {@code write} twice, because only the second write to a disconnected client fails. */
  void probe(Runnable write) {
    executor.execute(
        () -> {
          write.run();
          probeExecutor.execute(write);
        });
  }

  @Override
  public void start() {
    running = true;
  }

  @Override
  public void stop() {
    running = false;
    shutdownHooks.forEach(Runnable::run);
  }

  @Override
  public boolean isRunning() {
    return running;
  }
}
