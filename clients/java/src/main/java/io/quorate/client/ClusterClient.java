package io.quorate.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Presents the members of a cluster as a single highly available endpoint. {@link Call} implements
 * retries and failover. Thread-safe. Copies with different call options share all other state.
 */
final class ClusterClient implements AutoCloseable {
  final Options options;
  final ClusterTransport transport;
  final ConnectionTracker connectionTracker;
  final Credentials credentials;
  final SharedSockets sockets;
  final ReadPolicy readPolicy;

  final IdleSessions idleSessions;
  final LeasedItems leasedItems;
  final HeartbeatScheduler heartbeats;

  /**
   * Empty for a short-lived client, whose keys are plain: a member would keep a record of its
   * client ID that no later write acknowledges.
   */
  final Optional<IdempotencyKeys> sequencedKeys;

  /** Starts a stopwatch when a request is sent. */
  final Supplier<Stopwatch> stopwatches;

  /** Total timeout across all attempts of a request. */
  final Duration timeout;

  final boolean isInterruptible;

  /** Whether this copy ignores the option {@link Reads}. */
  final boolean forcesLinearizableReads;

  private final Set<Session> sessions;

  /**
   * @param reloadsTls whether a rejected certificate may be renewed
   */
  record Options(boolean isShortLived, boolean reloadsTls) {}

  ClusterClient(
      Options options,
      ClusterTransport transport,
      ConnectionTracker connectionTracker,
      Credentials credentials,
      Optional<IdempotencyKeys> sequencedKeys,
      Reads reads,
      Duration timeout,
      Supplier<Stopwatch> stopwatches) {
    this.options = options;
    this.transport = transport;
    this.connectionTracker = connectionTracker;
    this.credentials = credentials;
    this.sequencedKeys = sequencedKeys;
    this.stopwatches = stopwatches;
    this.timeout = timeout;
    this.isInterruptible = true;
    this.forcesLinearizableReads = false;
    this.readPolicy = new ReadPolicy(reads);
    this.sockets = new SharedSockets();
    this.sessions = ConcurrentHashMap.newKeySet();
    this.idleSessions = new IdleSessions(this);
    this.leasedItems = new LeasedItems();
    this.heartbeats = new HeartbeatScheduler();
  }

  private ClusterClient(
      ClusterClient shared,
      Duration timeout,
      boolean isInterruptible,
      boolean forcesLinearizableReads) {
    this.options = shared.options;
    this.transport = shared.transport;
    this.connectionTracker = shared.connectionTracker;
    this.credentials = shared.credentials;
    this.sequencedKeys = shared.sequencedKeys;
    this.stopwatches = shared.stopwatches;
    this.timeout = timeout;
    this.isInterruptible = isInterruptible;
    this.forcesLinearizableReads = forcesLinearizableReads;
    this.readPolicy = shared.readPolicy;
    this.sockets = shared.sockets;
    this.sessions = shared.sessions;
    this.idleSessions = shared.idleSessions;
    this.leasedItems = shared.leasedItems;
    this.heartbeats = shared.heartbeats;
  }

  ClusterClient withTimeout(Duration newTimeout) {
    return new ClusterClient(this, newTimeout, isInterruptible, forcesLinearizableReads);
  }

  ClusterClient interruptible(boolean interruptible) {
    return new ClusterClient(this, timeout, interruptible, forcesLinearizableReads);
  }

  ClusterClient linearizable() {
    return new ClusterClient(this, timeout, isInterruptible, true);
  }

  /** Returns the open sessions, which {@link #close} closes. */
  Set<Session> sessions() {
    return sessions;
  }

  boolean isClosed() {
    return connectionTracker.isClosed();
  }

  /**
   * Sends a request, retrying until a member responds.
   *
   * @throws QuorateException on an error response or a timeout; see {@link
   *     QuorateException#outcome}
   */
  Response execute(Request request) {
    try {
      return new Call(this, request).execute();
    } catch (QuorateException e) {
      if (e.isStaleFencingToken() && !credentials.replacesFencingToken()) {
        request.holder.ifPresent(Holding::onTokenRejected);
      }
      throw e;
    }
  }

  /** As {@link #execute}, for a read of the application, which follows the option {@link Reads}. */
  Response read(Supplier<Request> request) {
    return readPolicy.read(this, request);
  }

  /**
   * Opens a watch stream on the current member, without retries.
   *
   * @param fallbackMember a member on which the watch cannot use the shared WebSocket
   */
  WatchStream watch(
      Map<String, Object> query, Map<String, String> headers, OptionalInt fallbackMember) {
    int member = connectionTracker.currentMember();
    var request = Request.of("GET", "/watch").headers(headers);
    query.forEach(request::with);
    Optional<WatchStream> shared =
        !fallbackMember.equals(OptionalInt.of(member))
            ? sockets.subscribe(this, member, headers, query)
            : Optional.empty();
    return shared.orElseGet(() -> new EventStream(this, member, request));
  }

  static QuorateException closedError() {
    return QuorateException.notApplied(ErrorCode.CLOSED, "the client is closed");
  }

  static QuorateException interruptedError() {
    Thread.currentThread().interrupt();
    return QuorateException.notApplied(
        ErrorCode.INTERRUPTED, "the thread was interrupted while waiting");
  }

  /** Sleeps, and throws if the thread is interrupted or the client is closed. */
  void sleep(long ms) {
    try {
      connectionTracker.sleep(ms);
    } catch (InterruptedException e) {
      throw interruptedError();
    }
    if (isClosed()) {
      throw closedError();
    }
  }

  /** As {@link #sleep}, but in an uninterruptible view an interrupt only shortens the pause. */
  void pause(long ms) {
    boolean wasInterrupted = !isInterruptible && Thread.interrupted();
    try {
      sleep(ms);
    } catch (QuorateException e) {
      if (isInterruptible || e.errorCode() != ErrorCode.INTERRUPTED) {
        throw e;
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Aborts all requests in flight, returns the leased items, and closes all sessions, which
   * releases their locks and ephemeral znodes.
   */
  @Override
  public void close() {
    if (!connectionTracker.close()) {
      return;
    }
    transport.abort();
    sockets.close();
    var cleanups = new ArrayList<Runnable>();
    sessions.forEach(session -> cleanups.add(session::close));
    leasedItems.current().forEach(item -> cleanups.add(item::returnOnClose));
    try {
      if (cleanups.size() == 1) { // for a short-lived process, a thread costs more than the request
        cleanups.getFirst().run();
      } else {
        cleanups.stream()
            .map(cleanup -> CompletableFuture.runAsync(cleanup, Thread::startVirtualThread))
            .toList()
            .forEach(CompletableFuture::join);
      }
    } finally {
      transport.close();
    }
  }
}
