package io.quorate.client;

import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.CancellableWait;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.session.Session;
import io.quorate.client.internal.session.WaitDeadline;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A lock, or the leadership of a group, held by this client. Writes made through this object carry
 * its fencing token, so the cluster rejects them with {@code FENCED} once another client has
 * acquired the lock.
 *
 * <p>Thread-safe. Has a session to itself until {@link #release}.
 */
public final class Holding extends Znodes implements AutoCloseable {
  private static final int LONG_POLL_SECONDS = 30;

  /** Delay between long polls, in case a member responds immediately. */
  private static final long POLL_DELAY_MS = 100;

  private static final long MAX_RELEASE_MS = 2_000;

  private final Session session;
  private final Session.Listener sessionListener = new SessionListener();
  private final LockAcquirer.Target target;
  private final String path;
  private final String lockNodePath;
  private final String fencingToken;

  /** Started by the first {@link #onLost}. */
  private volatile Optional<Thread> watcher = Optional.empty();

  /** The fenced waits in progress. */
  private final List<CancellableWait> waits = new CopyOnWriteArrayList<>();

  /** Each runs once when the lock is lost. Guarded by this. */
  private final List<Runnable> lossCallbacks = new ArrayList<>();

  /** Guarded by this. */
  private Optional<Loss> loss = Optional.empty();

  private volatile boolean released;

  /**
   * Describes the loss of a lock.
   *
   * @param left the time from the loss until another client can acquire the lock
   */
  public record Loss(Cause cause, Duration left) {}

  /** The reason why a lock was lost. */
  public enum Cause {
    /** No heartbeat was acknowledged in time, so the session may expire soon. */
    SILENCE("no member responded in time"),
    /** The session was expired by the leader or closed by an operator. */
    ENDED("the session expired or was closed"),
    /** An operator deleted this client's lock node. */
    TAKEN("the lock node was deleted"),
    /** The application closed the client. */
    CLOSED("the client was closed");

    private final String description;

    Cause(String description) {
      this.description = description;
    }

    /** Returns a human-readable description. */
    @Override
    public String toString() {
      return description;
    }
  }

  Holding(
      ClusterClient cluster,
      EphemeralRegistry ephemeralRegistry,
      Session session,
      LockAcquirer.Target target,
      LockAcquirer.LockNode lockNode) {
    super(cluster.linearizable(), ephemeralRegistry);
    this.session = session;
    this.target = target;
    this.path = target.path();
    this.lockNodePath = (path.equals("/") ? "" : path) + "/" + lockNode.name();
    this.fencingToken = lockNode.fencingToken();
  }

  /** Registers for the events of the session. */
  Holding start() {
    session.addListener(sessionListener);
    return this;
  }

  private final class SessionListener implements Session.Listener {
    @Override
    public void lost() {
      markLost(sessionLoss());
    }

    @Override
    public Optional<Consumer<Set<String>>> ownershipCheck() {
      return Optional.of(
          paths -> {
            if (!paths.contains(lockNodePath)) {
              markLost(new Loss(Cause.TAKEN, Duration.ZERO));
            }
          });
    }
  }

  private Loss sessionLoss() {
    return new Loss(session.lossCause(), Duration.ofMillis(session.untilExpiryMs()));
  }

  /** Finds out whether only the lock node is gone, or the whole session. */
  private Loss lossOfDeletedLockNode() {
    try {
      return new Loss(session.checkOwnership(lockNodePath).orElse(Cause.TAKEN), Duration.ZERO);
    } catch (QuorateException e) {
      return new Loss(Cause.TAKEN, Duration.ZERO);
    }
  }

  /**
   * Long-polls for the deletion of the lock node. A client without permission to read the node
   * detects the deletion at its next heartbeat instead.
   */
  private void watchLockNode() {
    Map<String, String> conditionalHeaders = Map.of();
    try {
      while (isHeld()) {
        Response response =
            cluster
                .interruptible(true)
                .execute(
                    Request.of("GET", "/znodes")
                        .with("path", lockNodePath)
                        .headers(conditionalHeaders)
                        .accept(ErrorCode.NONODE)
                        .retryForever(true)
                        .longPoll(conditionalHeaders.isEmpty() ? 0 : LONG_POLL_SECONDS));
        if (response.hasError(ErrorCode.NONODE)) {
          markLost(lossOfDeletedLockNode());
          return;
        }
        if (response.status() == 200) {
          conditionalHeaders = Map.of("If-None-Match", response.header("ETag"));
        }
        cluster.sleep(POLL_DELAY_MS);
      }
    } catch (QuorateException e) {
      // The lock was released or lost, or a heartbeat will detect the deletion.
    }
  }

  private void markLost(Loss newLoss) {
    markLost(newLoss, Runnable::run);
  }

  private void markLost(Loss newLoss, Executor callbackThread) {
    List<Runnable> callbacks;
    synchronized (this) {
      if (loss.isPresent() || released) {
        return;
      }
      loss = Optional.of(newLoss);
      callbacks = List.copyOf(lossCallbacks);
    }
    stop(newLoss);
    callbackThread.execute(
        () ->
            callbacks.forEach(
                task -> cluster.connectionTracker().deliver(Holding::runCallback, task)));
    if (newLoss.cause() != Cause.CLOSED) {
      cluster
          .connectionTracker()
          .log(
              Level.WARNING,
              "Lock lost: path=%s, fencingToken=%s, cause=%s"
                  .formatted(path, fencingToken, describe(newLoss)));
    }
  }

  private void stop(Loss newLoss) {
    session.stop();
    if (newLoss.cause() == Cause.SILENCE || newLoss.cause() == Cause.TAKEN) {
      session.closeInBackground(newLoss.left().toMillis()); // the holder has that long to stop
    }
    abortWaits();
  }

  private void abortWaits() {
    waits.forEach(CancellableWait::cancel);
    watcher.filter(thread -> !thread.equals(Thread.currentThread())).ifPresent(Thread::interrupt);
  }

  private static void runCallback(Runnable task) {
    try {
      task.run();
    } catch (Throwable e) { // also an Error, which must not skip the next callback
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
  }

  /** Returns the path of the lock or group. */
  public String path() {
    return path;
  }

  /**
   * Returns the fencing token, which is greater than that of every previous holder. Pass it to
   * external stores so that they can reject a stale holder.
   */
  public long fence() {
    return Long.decode(fencingToken);
  }

  /**
   * Returns the {@code Quorate-Holding} header value, for fencing the caller's own HTTP requests.
   */
  public String header() {
    return Request.encodePath(path) + "@" + fencingToken;
  }

  /**
   * Returns whether this client is guaranteed to still hold the lock. Sends no request, and is also
   * correct right after a process pause.
   */
  public boolean isHeld() {
    return !released && loss().isEmpty();
  }

  /**
   * Returns the details of the loss, or empty if the lock is still held or was released normally.
   */
  public Optional<Loss> loss() {
    synchronized (this) {
      if (loss.isPresent() || released) {
        return loss;
      }
    }
    return session.isAlive() ? Optional.empty() : Optional.of(sessionLoss());
  }

  /** Describes a loss of this lock, including the authentication error if one caused it. */
  public String describe(Loss lost) {
    return session
        .authFailure()
        .filter(failure -> lost.cause() == Cause.SILENCE)
        .map(failure -> "heartbeats lacked a valid token or password: " + failure.getMessage())
        .orElseGet(lost.cause()::toString);
  }

  /**
   * Registers a callback for the loss of the lock. It runs before another client can acquire the
   * lock, except when an operator revokes the lock: then another client can acquire it at the same
   * moment. It runs immediately if the lock is already lost, and never after a release.
   *
   * <p>The callback runs on a client thread and must return quickly, e.g. {@code
   * Thread.currentThread()::interrupt}.
   */
  public void onLost(Runnable task) {
    synchronized (this) {
      if (loss.isEmpty()) {
        if (lossCallbacks.isEmpty() && !released) {
          watcher =
              Optional.of(Thread.ofVirtual().name("quorate-lock-node").start(this::watchLockNode));
        }
        lossCallbacks.add(task);
        return;
      }
    }
    task.run();
  }

  /** Returns a handle for a work queue, whose puts, takes and acknowledgements are fenced. */
  public ItemQueue queue(String queuePath) {
    return new ItemQueue(cluster, queuePath, holder());
  }

  /** Returns a handle for a counter, whose updates are fenced. */
  public Counter counter(String counterPath) {
    return new Counter(cluster, counterPath, holder());
  }

  /** Returns a view of this lock whose calls return futures instead of blocking. */
  public AsyncHolding async() {
    return new AsyncHolding(this);
  }

  @Override
  Optional<Holding> holder() {
    return Optional.of(this);
  }

  /** Whether the application has released the lock before any loss. */
  boolean isReleased() {
    return released && loss().isEmpty();
  }

  /** Runs {@code requests}, and aborts them if the lock is lost or released first. */
  <T> Optional<T> whileHeld(Function<ClusterClient, Optional<T>> requests) {
    var wait = new CancellableWait(cluster);
    waits.add(wait);
    try {
      requireHeld();
      Optional<T> result = wait.run(WaitDeadline.after(Optional.empty()), requests);
      if (result.isEmpty()) {
        if (cluster.isClosed()) {
          throw Errors.closed();
        }
        requireHeld();
      }
      return result;
    } finally {
      waits.remove(wait);
    }
  }

  Request.Fence asFence() {
    return new Request.Fence(header(), this::requireHeld, this::onTokenRejected);
  }

  /** Records the loss that a member has reported by rejecting a write. */
  private void onTokenRejected() {
    if (isHeld()) {
      // The caller is an application thread, which may hold locks that a callback needs.
      markLost(lossOfDeletedLockNode(), Thread::startVirtualThread);
    }
  }

  void requireHeld() {
    if (!isHeld()) {
      String reason = loss().map(lost -> "is lost: " + describe(lost)).orElse("was released");
      throw Errors.notApplied(ErrorCode.FENCED, path + " " + reason);
    }
  }

  @Override
  <T> T withSession(boolean isRepeatable, Function<Session, T> write) {
    synchronized (this) {
      if (!released) { // otherwise the write is fenced, and the session may serve another lock
        session.forbidReuse(); // only closing the session deletes its ephemeral znodes
      }
    }
    return write.apply(session);
  }

  /** Does nothing: the znode is deleted with the lock and never re-created. */
  @Override
  void onEphemeralCreated(String path, EphemeralRegistry.CreateArgs creation, Session owner) {}

  /** Does nothing, like {@link #onEphemeralCreated}. */
  @Override
  void onTakenOver(String path, ZnodeValue value, Response response, Session owner) {}

  /** Releases the lock, so that the next waiter can acquire it. Idempotent. */
  public void release() {
    boolean isLost;
    synchronized (this) {
      if (released) {
        return;
      }
      released = true;
      isLost = loss.isPresent();
    }
    abortWaits();
    session.removeListener(sessionListener);
    boolean isSessionKept =
        !isLost && session.isReusable() && deleteLockNode() && cluster.idleSessions.offer(session);
    if (!isSessionKept) {
      session.close();
    }
  }

  /**
   * Returns whether the first attempt succeeded. The request is conditional on the fencing token,
   * so that a delayed copy cannot release the session's next acquisition.
   */
  private boolean deleteLockNode() {
    Duration timeout = Duration.ofMillis(Math.min(MAX_RELEASE_MS, session.timeoutMs() / 4));
    Request request =
        target
            .request("DELETE")
            .headers(Map.of("Quorate-Holding", header()))
            .idempotent()
            .tokenOptional()
            .singleAttempt()
            .timeouts(timeout, timeout);
    try {
      session.execute(cluster.interruptible(false), request).requireNoContent();
      return true;
    } catch (QuorateException e) {
      return false;
    }
  }

  /** Equivalent to {@link #release}. */
  @Override
  public void close() {
    release();
  }

  @Override
  public String toString() {
    return path + " with fencing token " + fence();
  }
}
