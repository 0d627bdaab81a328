package io.quorate.client;

import io.quorate.client.internal.retry.Backoff;
import io.quorate.client.internal.retry.Call;
import io.quorate.client.internal.retry.Credentials;
import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.retry.TokenClaims;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.support.Stopwatch;
import io.quorate.client.internal.watch.EventStream;
import io.quorate.client.internal.watch.Subscription;
import io.quorate.client.internal.watch.WatchStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A stream of the changes to a znode or subtree, each delivered exactly once and in order. If the
 * connection breaks, the watch resumes on another member after the last delivered event.
 *
 * <p>If the consumer is so slow, or resumes so late, that the next event is older than the retained
 * history, the watch fails with {@code GONE}. Start a new one with {@link Begin#SNAPSHOT}.
 *
 * <p>Not thread-safe, except that any thread may call {@link #close}.
 */
public final class Watch implements Iterable<Event>, AutoCloseable {
  /** A member sends a message at least every 15 s, so a stream that is idle this long is broken. */
  static final long IDLE_TIMEOUT_MS = 25_000;

  /** Timeout for a member to accept the stream. */
  private static final long ACCEPT_TIMEOUT_MS = 5_000;

  private static final long CLOSE_POLL_MS = 100;
  private static final long STALE_BACKOFF_MS = 1_000;
  private static final Duration FOREVER = Duration.ofDays(10_000);

  private final ClusterClient cluster;
  private final String path;
  private final Scope scope;
  private final boolean snapshot;
  private volatile Optional<String> position;
  private volatile Optional<WatchStream> stream = Optional.empty();
  private volatile boolean closed;
  private boolean includesData = true;
  private boolean tracksAccess;
  private Runnable onInterrupted = () -> {};

  /** The member on which the next stream repeats a failed subscription. */
  private OptionalInt fallbackMember = OptionalInt.empty();

  /** Leaves the IP address of the current stream, since one name may stand for all members. */
  private Runnable ipFailover = () -> {};

  /** The headers of the stream that {@link #position} is from. */
  private final Map<String, String> origin = new HashMap<>();

  /** The {@link TokenClaims} of the current stream, which determine its permissions. */
  private Object sentClaims = "";

  private Stopwatch sinceOpened = Stopwatch.begin();

  /** Whether to resume on a new stream once the received messages are consumed. */
  private boolean isOutdated;

  /** Counts the consecutive streams that no member accepted. */
  private final Backoff backoff;

  /** The next stream is opened when {@link #sinceFailure} reaches this value. */
  private long backoffMs;

  private Stopwatch sinceFailure = Stopwatch.begin();

  /** The set of znodes that a watch covers. */
  public enum Scope {
    /** The znode itself and its list of children. */
    ZNODE("0"),
    /** As {@link #ZNODE}, plus each direct child. */
    CHILDREN("1"),
    /** The znode and all its descendants. */
    TREE("*");

    private final String depth;

    Scope(String depth) {
      this.depth = depth;
    }
  }

  /**
   * The starting point of a watch.
   *
   * @param after the position of an earlier event to resume after
   * @param snapshot whether the watch first delivers an event for each existing znode
   */
  public record Begin(Optional<String> after, boolean snapshot) {
    /** Starts with the next change. */
    public static final Begin NOW = new Begin(Optional.empty(), false);

    /** Starts with an event for each existing znode, followed by the changes. */
    public static final Begin SNAPSHOT = new Begin(Optional.empty(), true);

    /** Resumes with the first change after the given {@link Event#position}. */
    public static Begin after(String position) {
      return new Begin(Optional.of(position), false);
    }
  }

  /** Every change made after this constructor returns is delivered. */
  Watch(ClusterClient cluster, String path, Scope scope, Begin begin) {
    this.cluster = cluster;
    this.backoff = new Backoff(cluster.connectionTracker().addresses().size());
    this.path = path;
    this.scope = scope;
    this.snapshot = begin.snapshot;
    this.position =
        begin.snapshot || begin.after.isPresent()
            ? begin.after
            : Optional.of(fetchStart().toString());
  }

  /** A member authorizes only a watch without a position, so an empty one precedes this one. */
  private LogPosition fetchStart() {
    Request stat = Znodes.dataRequest(path).with("view", "stat").accept(ErrorCode.NONODE);
    try {
      return LogPosition.of(cluster.execute(stat));
    } catch (QuorateException e) {
      if (e.errorCode() != ErrorCode.NOAUTH) {
        throw e;
      }
      Request emptyWatch =
          Request.of("GET", "/watch")
              .with("duration", "0s")
              .with("path", path)
              .with("depth", scope.depth);
      return LogPosition.of(cluster.execute(emptyWatch.overHttp()));
    }
  }

  /** Omits znode data from the events. Must be called before the first event is read. */
  public Watch withoutData() {
    includesData = false;
    return this;
  }

  /** Returns the next event, blocking until one arrives. */
  public Event next() {
    return next(FOREVER).orElseThrow(Watch::closedError);
  }

  private static QuorateException closedError() {
    return Errors.notApplied(ErrorCode.CLOSED, "the watch or its client is closed");
  }

  /**
   * Returns the next event, blocking for up to {@code wait}.
   *
   * @return empty on timeout, or if the watch or its client is closed
   */
  public Optional<Event> next(Duration wait) {
    var sinceStart = Stopwatch.begin();
    Optional<EventStream.Message> message = nextMessage(sinceStart, wait);
    while (message.isPresent() && !message.get().isChange()) {
      message = nextMessage(sinceStart, wait);
    }
    return message.map(change -> Event.of(change.data()));
  }

  /**
   * Makes the watch fail with {@code GONE} if the read access changes, and report broken streams.
   */
  Watch forCache(Runnable interruptionListener) {
    tracksAccess = true;
    onInterrupted = interruptionListener;
    return this;
  }

  /** Requests an early bookmark. Thread-safe. */
  void requestProgress() {
    stream.ifPresent(WatchStream::requestProgress);
  }

  /** Returns the ID of the cluster that the position belongs to, unless a proxy removes it. */
  Optional<String> clusterId() {
    return Optional.ofNullable(origin.get("Quorate-Cluster"));
  }

  /** Like {@link #next()}, but also returns bookmarks. */
  EventStream.Message nextMessage() {
    return nextMessage(Stopwatch.begin(), FOREVER).orElseThrow(Watch::closedError);
  }

  private Optional<EventStream.Message> nextMessage(Stopwatch sinceStart, Duration wait) {
    while (!isClosed()) {
      long remainingMs = Math.max(0, wait.toMillis() - sinceStart.elapsedMs());
      long delayMs = backoffMs - sinceFailure.elapsedMs();
      if (stream.isEmpty() && delayMs > 0) {
        if (remainingMs == 0) {
          break;
        }
        sleep(Math.min(CLOSE_POLL_MS, Math.min(delayMs, remainingMs)));
        continue;
      }
      WatchStream current;
      try {
        current = stream.orElseGet(this::openStream);
      } catch (QuorateException e) {
        if (e.errorCode() != ErrorCode.AUTHFAILED) {
          throw e;
        }
        onInterrupted.run();
        backOffForNewToken(e);
        continue;
      }
      Optional<EventStream.Message> message =
          current.next(isOutdated ? 0 : Math.min(ACCEPT_TIMEOUT_MS, remainingMs));
      if (message.isPresent()) {
        requireContinuity(current, message.get());
        position = message.get().id().or(() -> position);
        position.ifPresent(cluster.readPolicy::observe);
        isOutdated = isResumable(message.get()) && needsNewStream(current);
        if (!message.get().isChange() && message.get().hasFlag("stale")) {
          onMemberStale(current);
        }
        return message;
      }
      if (current.hasEnded() && current.isRestarting()) {
        stream = Optional.empty();
      } else if (current.hasEnded()
          || current.idleMs() >= (current.isAccepted() ? IDLE_TIMEOUT_MS : ACCEPT_TIMEOUT_MS)) {
        onStreamBroken(current);
      } else if (isOutdated) {
        current.close();
        stream = Optional.empty();
      } else if (remainingMs == 0) {
        break;
      }
    }
    return Optional.empty();
  }

  /** Whether the client has a new token, or has returned to its preferred member. */
  private boolean needsNewStream(WatchStream current) {
    // A stream makes progress even if the supplier returns a new token for each call.
    boolean hasOldToken =
        sinceOpened.elapsedMs() >= Credentials.TOKEN_CHECK_INTERVAL_MS
            && cluster.credentials().isSuperseded(sentClaims);
    return hasOldToken || cluster.connectionTracker().shouldLeave(current.member());
  }

  /** A position within a snapshot may have left the history. */
  private static boolean isResumable(EventStream.Message message) {
    return message.isChange()
        ? !message.hasFlag("initial")
        : !message.id().orElse("").contains(".");
  }

  private void requireContinuity(WatchStream current, EventStream.Message message) {
    boolean isOtherCluster = hasChanged(current, "Quorate-Cluster");
    if (isOtherCluster
        || (tracksAccess && (hasChanged(current, "Quorate-Access") || message.hasFlag("reload")))) {
      current.close();
      stream = Optional.empty();
      throw Errors.notApplied(
          ErrorCode.GONE,
          isOtherCluster
              ? "the position belongs to another cluster; start a new watch"
              : "the read access has changed");
    }
  }

  /** False if the header is absent, as behind a proxy that removes it. */
  private boolean hasChanged(WatchStream current, String header) {
    return current
        .header(header)
        .filter(value -> !value.equals(origin.computeIfAbsent(header, name -> value)))
        .isPresent();
  }

  private void onMemberStale(WatchStream current) {
    current.close();
    stream = Optional.empty();
    onInterrupted.run();
    sinceFailure = Stopwatch.begin();
    backoffMs = Backoff.withJitter(STALE_BACKOFF_MS);
    ipFailover.run();
    cluster.connectionTracker().failOverFrom(current.member());
  }

  private void backOffForNewToken(QuorateException failure) {
    if (!cluster.credentials().awaitsNewToken(failure)) {
      throw failure;
    }
    sinceFailure = Stopwatch.begin();
    backoffMs = Call.TOKEN_RETRY_MS;
  }

  private boolean isClosed() {
    return closed || cluster.isClosed();
  }

  private void sleep(long ms) {
    try {
      cluster.connectionTracker().sleep(ms);
    } catch (InterruptedException e) {
      throw Errors.interrupted();
    }
  }

  private WatchStream openStream() {
    var query = new LinkedHashMap<String, Object>();
    query.put("path", path);
    query.put("depth", scope.depth);
    if (includesData) {
      query.put("include", "data");
    }
    if (snapshot) {
      query.put("initial", "snapshot");
    }
    position.ifPresent(last -> query.put("since", last));
    Map<String, String> headers;
    try {
      headers = cluster.credentials().headers(cluster.timeout.toMillis());
    } catch (InterruptedException e) {
      throw Errors.interrupted();
    }
    WatchStream opened = cluster.watch(query, headers, fallbackMember);
    ipFailover = cluster.ipFailover(opened);
    sentClaims = TokenClaims.lasting(headers.getOrDefault(Credentials.HEADER, ""));
    sinceOpened = cluster.startStopwatch();
    isOutdated = false;
    fallbackMember = OptionalInt.empty();
    stream = Optional.of(opened);
    if (closed) {
      opened.close();
    }
    return opened;
  }

  /**
   * Closes a broken stream and fails over to another member. Throws if the stream was rejected with
   * a non-retryable error.
   */
  private void onStreamBroken(WatchStream broken) {
    broken.close();
    stream = Optional.empty();
    if (isClosed()) {
      return;
    }
    if (broken instanceof Subscription subscription && subscription.onBroken()) {
      fallbackMember = OptionalInt.of(broken.member());
      return;
    }
    onInterrupted.run();
    Optional<Response> rejection = broken.rejection();
    if (broken.isAccepted()) {
      backoff.reset();
    } else {
      rejection.ifPresentOrElse(backoff::onRejection, backoff::onFailure);
    }
    sinceFailure = Stopwatch.begin();
    backoffMs = Math.max(Backoff.exponentialMs(0), backoff.delayMs());
    if (rejection.isPresent() && rejection.get().rejectsCredentials()) {
      backOffForNewToken(Errors.of(rejection.get()));
      return;
    }
    if (rejection.isPresent() && !rejection.get().isRetryable()) {
      throw Errors.of(rejection.get());
    }
    if (rejection.isPresent() && rejection.get().status() == 429) {
      cluster.connectionTracker().failOverFrom(broken.member());
    } else if (broken.isAccepted() && broken.hasEnded()) { // e.g. when a token expires
      cluster.connectionTracker().failOverFrom(broken.member());
    } else {
      if (rejection.filter(response -> response.headers().isProxied()).isEmpty()) {
        ipFailover.run();
      }
      cluster
          .connectionTracker()
          .onFailure(broken.member(), "no events received for the watch on " + path);
    }
  }

  /**
   * Returns the position of the last event, for resuming with {@link Begin#after}. Empty if the
   * watch starts with a snapshot and has not received a position yet.
   */
  public Optional<String> position() {
    return position;
  }

  /**
   * Returns a blocking iterator over the events, which ends when the watch or its client closes.
   */
  @Override
  public Iterator<Event> iterator() {
    return new Iterator<>() {
      private Optional<Event> next = Optional.empty();

      @Override
      public boolean hasNext() {
        if (next.isEmpty()) {
          next = Watch.this.next(FOREVER);
        }
        return next.isPresent();
      }

      @Override
      public Event next() {
        if (!hasNext()) {
          throw new NoSuchElementException("the watch is closed");
        }
        Event event = next.orElseThrow();
        next = Optional.empty();
        return event;
      }
    };
  }

  @Override
  public void close() {
    closed = true;
    stream.ifPresent(WatchStream::close);
  }
}
