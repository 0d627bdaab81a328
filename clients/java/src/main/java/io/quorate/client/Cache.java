package io.quorate.client;

import io.quorate.client.internal.retry.Backoff;
import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.ListenerQueue;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.support.Json;
import io.quorate.client.internal.support.Stopwatch;
import io.quorate.client.internal.watch.EventStream;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A local, continuously updated copy of a subtree. Reads are served from memory. The cache is fully
 * loaded when {@link Quorate#cache} returns, applies every transaction atomically and in order, and
 * keeps its last state during an outage.
 *
 * <p>Thread-safe. Holds a thread and a watch until the cache or its client is closed.
 */
public final class Cache implements AutoCloseable {
  private static final long RELOAD_DELAY_MS = 200;
  private static final long RETRY_DELAY_MS = 2_000;
  private static final long QUORUM_PROBE_MS = 1_000;
  private static final long PERMIT_POLL_MS = 100;

  /** After a zxid, the position before the first znode of the snapshot at that zxid. */
  private static final String SNAPSHOT_START = ".1073741823";

  /** With this many undelivered changes, the cache waits for its listeners and is not current. */
  static final int MAX_UNDELIVERED_EVENTS = 10_000;

  private final ClusterClient cluster;
  private final String path;
  private final Observer observer;
  private final CacheProgress progress = new CacheProgress();
  private final Thread watchThread;
  private final CompletableFuture<Boolean> loaded = new CompletableFuture<>();
  private final List<Consumer<Event>> listeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<Boolean>> currentListeners = new CopyOnWriteArrayList<>();
  private final ListenerQueue listenerQueue;
  private final Semaphore deliveryPermits = new Semaphore(MAX_UNDELIVERED_EVENTS);

  /** While a listener waits in {@link #sync}, the cache must not wait for its listeners. */
  private final AtomicInteger listenerSyncCount = new AtomicInteger();

  private final Object lock = new Object();

  /** Written by the watch thread under {@code lock}. */
  private NavigableMap<String, Znode> znodes = new TreeMap<>();

  private volatile boolean isCurrent;
  private volatile Stopwatch sinceProgress;
  private volatile boolean closed;

  /** Learns of each new state of the cache, on the watch thread. Must not block. */
  interface Observer {
    default void onSnapshot(long zxid) {}

    default void onChange(long zxid) {}
  }

  /** An event, and the znode after it. */
  private record Change(Event event, Znode znode) {
    static Change of(EventStream.Message message) {
      Map<String, Object> fields = Json.object(Json.read(message.data()));
      Event event = Event.of(fields, message.data());
      return new Change(event, Znode.fromJson(event.path(), fields));
    }

    void applyTo(Map<String, Znode> znodes) {
      if (event.kind() == Event.Kind.DELETED) {
        znodes.remove(event.path());
      } else {
        znodes.put(event.path(), znode);
      }
    }
  }

  private Cache(ClusterClient cluster, String path, Observer observer) {
    this.observer = observer;
    this.cluster = cluster;
    this.path = path;
    this.listenerQueue = new ListenerQueue("quorate-cache-listeners", cluster.connectionTracker());
    this.sinceProgress = cluster.startStopwatch();
    this.watchThread = Thread.ofPlatform().daemon().name("quorate-cache").unstarted(this::run);
  }

  /** Creates a cache and blocks until the initial snapshot is loaded. */
  static Cache load(ClusterClient cluster, String path) {
    return load(cluster, path, new Observer() {});
  }

  static Cache load(ClusterClient cluster, String path, Observer observer) {
    var cache = new Cache(cluster, path, observer);
    cache.watchThread.start();
    try {
      cache.loaded.get(cluster.timeout.toMillis(), TimeUnit.MILLISECONDS);
      return cache;
    } catch (InterruptedException e) {
      cache.close();
      throw Errors.interrupted();
    } catch (TimeoutException e) {
      cache.close();
      throw Errors.notApplied(
          ErrorCode.CONNECTIONLOSS,
          "%s was not loaded within %d ms; for a large subtree, use withTimeout"
              .formatted(path, cluster.timeout.toMillis()));
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /** Returns the cached znode at an absolute path, or empty if there is none. */
  public Optional<Znode> find(String path) {
    synchronized (lock) {
      return Optional.ofNullable(znodes.get(path));
    }
  }

  /** Returns the names of the children of an absolute path, sorted by their UTF-8 bytes. */
  public List<String> children(String path) {
    List<String> names;
    synchronized (lock) {
      names = childNames(znodes, path);
    }
    names.sort(Znodes.NAME_ORDER);
    return Collections.unmodifiableList(names);
  }

  /** Skips the descendants of each child with one lookup. */
  static List<String> childNames(NavigableMap<String, ?> znodes, String parent) {
    String prefix = parent.equals("/") ? parent : parent + "/";
    var names = new ArrayList<String>();
    String path = znodes.higherKey(prefix);
    while (path != null && path.startsWith(prefix)) {
      int slash = path.indexOf('/', prefix.length());
      if (slash < 0) {
        names.add(path.substring(prefix.length()));
        path = znodes.higherKey(path);
      } else {
        path = znodes.ceilingKey(path.substring(0, slash) + (char) ('/' + 1));
      }
    }
    return names;
  }

  /** Returns all cached znodes of one state, parents before their children. */
  public List<Znode> all() {
    synchronized (lock) {
      return List.copyOf(znodes.values());
    }
  }

  /** Returns the number of cached znodes, including the root of the subtree. */
  public int size() {
    synchronized (lock) {
      return znodes.size();
    }
  }

  /**
   * Registers a listener that is called after each subsequent change, in order, on a client thread.
   * The cache may already show later changes. It waits for listeners only if they fall 10,000
   * changes behind.
   *
   * @return an action that removes the listener
   */
  public Runnable onChange(Consumer<Event> listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  /** Returns false while the cache cannot follow the cluster, and serves its last state. */
  public boolean current() {
    return isCurrent && !closed && sinceProgress.elapsedMs() < Watch.IDLE_TIMEOUT_MS;
  }

  /** Like {@link #onChange}, for each change of {@link #current}. */
  public Runnable onCurrent(Consumer<Boolean> listener) {
    currentListeners.add(listener);
    return () -> currentListeners.remove(listener);
  }

  /**
   * Blocks until the cache includes every write that was acknowledged before this call, such as the
   * caller's own. Its listeners may not have been called yet. Needs a quorum, and may be called
   * from a listener.
   *
   * @throws QuorateException {@code CONNECTIONLOSS} after the client's timeout, or {@code CLOSED}
   */
  public void sync() {
    sync(cluster.timeout);
  }

  /** As {@link #sync()}, with another timeout. */
  public void sync(Duration timeout) {
    sync(cluster.withTimeout(timeout), listenerQueue.isCurrentThread());
  }

  private void sync(ClusterClient caller, boolean isForListener) {
    progress.requireOpen();
    Stopwatch sinceStart = caller.startStopwatch();
    LogPosition target = LogPosition.fetch(caller, path);
    int listenerCount = isForListener ? 1 : 0;
    listenerSyncCount.addAndGet(listenerCount);
    try {
      if (!progress.await(target, caller.remainingMs(sinceStart))) {
        throw Errors.notApplied(
            ErrorCode.CONNECTIONLOSS,
            "the cache of %s has not reached zxid %s within %d ms"
                .formatted(path, target, caller.timeout.toMillis()));
      }
    } catch (InterruptedException e) {
      throw Errors.interrupted();
    } finally {
      listenerSyncCount.addAndGet(-listenerCount);
    }
  }

  private void run() {
    try {
      watchLoop();
    } finally {
      setCurrent(false);
      progress.close();
      loaded.completeExceptionally(Errors.closed());
    }
  }

  private void watchLoop() {
    while (!closed && !cluster.isClosed()) {
      long delayMs = RELOAD_DELAY_MS;
      try (var watch = new Watch(cluster, path, Watch.Scope.TREE, Watch.Begin.SNAPSHOT)) {
        if (!loaded.isDone() && cluster.readPolicy.allowsStaleReads(cluster) && !hasQuorum()) {
          loadWithoutQuorum();
        }
        follow(watch.forCache(() -> setCurrent(false)));
      } catch (RuntimeException e) {
        progress.onReloadNeeded();
        setCurrent(false);
        boolean isGone = e instanceof QuorateException error && error.errorCode() == ErrorCode.GONE;
        if ((!isGone && loaded.completeExceptionally(e)) || closed || cluster.isClosed()) {
          break;
        }
        delayMs = isGone ? RELOAD_DELAY_MS : RETRY_DELAY_MS;
        cluster
            .connectionTracker()
            .log(
                isGone ? Level.INFO : Level.WARNING,
                "Reloading cache: path=" + path + ", reason=" + e.getMessage());
      }
      try {
        cluster.connectionTracker().sleep(Backoff.withJitter(delayMs));
      } catch (InterruptedException e) {
        // The loop checks whether the cache is closed.
      }
    }
  }

  private boolean hasQuorum() {
    var limit = Duration.ofMillis(Math.clamp(cluster.timeout.toMillis() / 4, 1, QUORUM_PROBE_MS));
    try {
      cluster.withTimeout(limit).execute(LogPosition.statRequest(path));
      return true;
    } catch (QuorateException e) {
      return false;
    }
  }

  /** Loads a snapshot that may be stale. The linearizable one that replaces it is never older. */
  private void loadWithoutQuorum() {
    String zxid = cluster.read(() -> LogPosition.statRequest(path)).header("Quorate-Zxid");
    var begin = new Watch.Begin(Optional.of(zxid + SNAPSHOT_START), true);
    try (var watch = new Watch(cluster, path, Watch.Scope.TREE, begin)) {
      loadSnapshot(watch.forCache(() -> {}));
    }
    loaded.complete(true);
  }

  private void follow(Watch watch) {
    setCurrent(!loadSnapshot(watch).hasFlag("stale"));
    progress.onLoaded(watch, positionOf(watch));
    observer.onSnapshot(positionOf(watch).zxid());
    loaded.complete(true);
    var transaction = new ArrayList<Change>();
    while (!closed) {
      EventStream.Message message = watch.nextMessage();
      sinceProgress = cluster.startStopwatch();
      if (message.isChange()) {
        transaction.add(Change.of(message));
        if (!message.hasFlag("more")) {
          applyAndClear(transaction);
          progress.onTransaction(positionOf(watch));
        }
      } else if (message.isBoundary()) {
        applyAndClear(transaction);
        setCurrent(!message.hasFlag("stale"));
        progress.onBookmark(positionOf(watch));
      }
    }
  }

  private static LogPosition positionOf(Watch watch) {
    return new LogPosition(watch.clusterId(), LogPosition.zxidOf(watch.position().orElseThrow()));
  }

  /** Returns the bookmark that ends the snapshot. */
  private EventStream.Message loadSnapshot(Watch watch) {
    var snapshot = new TreeMap<String, Znode>();
    EventStream.Message message = watch.nextMessage();
    for (; !message.isBoundary(); message = watch.nextMessage()) {
      if (message.isChange()) {
        Change.of(message).applyTo(snapshot);
      }
    }
    sinceProgress = cluster.startStopwatch();
    replace(snapshot, watch.position().orElseThrow());
    return message;
  }

  private void setCurrent(boolean current) {
    if (isCurrent != current) {
      isCurrent = current;
      listenerQueue.publish(currentListeners, current);
    }
  }

  private void applyAndClear(List<Change> transaction) {
    if (transaction.isEmpty()) {
      return;
    }
    synchronized (lock) {
      transaction.forEach(change -> change.applyTo(znodes));
    }
    for (Change change : transaction) {
      observer.onChange(LogPosition.zxidOf(change.event().position()));
      deliver(change.event());
    }
    transaction.clear();
  }

  private void deliver(Event event) {
    if (listeners.isEmpty()) {
      return;
    }
    boolean hasPermit = deliveryPermits.tryAcquire() || awaitDeliveryPermit();
    listenerQueue.publish(listeners, event);
    if (hasPermit) {
      listenerQueue.execute(deliveryPermits::release);
    }
  }

  /** Returns false if a listener waits for the cache, and so cannot release a permit. */
  private boolean awaitDeliveryPermit() {
    try {
      while (listenerSyncCount.get() == 0) {
        setCurrent(false);
        if (deliveryPermits.tryAcquire(PERMIT_POLL_MS, TimeUnit.MILLISECONDS)) {
          return true;
        }
        cluster.sleep(0); // throws if the client is closed
      }
      return false;
    } catch (InterruptedException e) {
      throw Errors.interrupted();
    }
  }

  /** Installs a complete snapshot and notifies listeners of the differences. */
  private void replace(NavigableMap<String, Znode> snapshot, String position) {
    NavigableMap<String, Znode> old = znodes;
    synchronized (lock) {
      znodes = snapshot;
    }
    if (listeners.isEmpty()) {
      return;
    }
    for (Znode previous : old.descendingMap().values()) {
      if (!snapshot.containsKey(previous.path())) {
        deliver(syntheticEvent(Event.Kind.DELETED, previous, position));
      }
    }
    for (Znode znode : snapshot.values()) {
      Znode previous = old.get(znode.path());
      if (previous == null) {
        deliver(syntheticEvent(Event.Kind.CREATED, znode, position));
      } else if (previous.version() != znode.version()
          || !previous.contentType().equals(znode.contentType())
          || !Arrays.equals(previous.data(), znode.data())) {
        deliver(syntheticEvent(Event.Kind.CHANGED, znode, position));
      }
    }
  }

  private static Event syntheticEvent(Event.Kind kind, Znode znode, String position) {
    var fields = new HashMap<String, Object>();
    fields.put("event", kind.name().toLowerCase(Locale.ROOT));
    fields.put("path", znode.path());
    fields.put("pos", position);
    fields.put("version", znode.version());
    if (kind != Event.Kind.DELETED) {
      fields.put("dataBase64", Base64.getEncoder().encodeToString(znode.data()));
      fields.put("contentType", znode.contentType());
    }
    return Event.of(Json.write(fields));
  }

  /** Stops updating the cache. The last state remains readable. */
  @Override
  public void close() {
    closed = true;
    progress.close();
    listeners.clear();
    watchThread.interrupt();
  }

  /** Returns the non-blocking view, as described at {@link AsyncQuorate}. */
  public Async async() {
    return new Async();
  }

  /** The non-blocking view of a {@link Cache}. */
  public final class Async {
    private final AsyncRunner runner = new AsyncRunner(cluster);

    private Async() {}

    /** See {@link Cache#sync()}. */
    public CompletableFuture<Void> sync() {
      return sync(cluster.timeout);
    }

    /** See {@link Cache#sync(Duration)}. */
    public CompletableFuture<Void> sync(Duration timeout) {
      boolean isForListener = listenerQueue.isCurrentThread();
      return runner.run(() -> Cache.this.sync(cluster.withTimeout(timeout), isForListener));
    }
  }
}
