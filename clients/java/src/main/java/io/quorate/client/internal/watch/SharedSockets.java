package io.quorate.client.internal.watch;

import io.quorate.client.internal.retry.CallContext;
import io.quorate.client.internal.retry.ConnectionTracker;
import io.quorate.client.internal.support.Stopwatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The WebSockets that carry a client's watches and heartbeats. There is more than one only while
 * watches use different members or tokens. Thread-safe.
 */
public final class SharedSockets implements AutoCloseable {
  /** Timeouts in a row that suggest a proxy that drops WebSocket traffic. */
  private static final int MAX_TIMEOUTS = 2;

  /** Once a WebSocket has worked, an overloaded cluster is the likelier cause. */
  private static final int MAX_TIMEOUTS_AFTER_SUCCESS = 10;

  private static final long SUSPENSION_MS = 60_000;

  private final List<SharedSocket> sockets = new CopyOnWriteArrayList<>();

  // Guarded by this.
  private int timeoutsLeft = MAX_TIMEOUTS;
  private Stopwatch sinceTimeout = Stopwatch.begin();

  /** Returns empty if the watch should use server-sent events. */
  public synchronized Optional<WatchStream> subscribe(
      CallContext context, int member, Map<String, String> headers, Map<String, Object> query) {
    if (context.connectionTracker().isClosed()
        || (timeoutsLeft <= 0 && sinceTimeout.elapsedMs() < SUSPENSION_MS)) {
      return Optional.empty();
    }
    sockets.removeIf(SharedSocket::isClosed);
    for (SharedSocket socket : sockets) {
      synchronized (socket) { // its last subscription may be closing it
        if (socket.accepts(member, headers)) {
          return Optional.of(new Subscription(context, this, socket, query));
        }
      }
    }
    var socket = new SharedSocket(member, headers);
    var subscription = new Subscription(context, this, socket, query);
    sockets.addFirst(socket);
    socket.connect(context);
    return Optional.of(subscription);
  }

  synchronized void onSubscribed() {
    timeoutsLeft = MAX_TIMEOUTS_AFTER_SUCCESS;
  }

  synchronized void onTimeout() {
    timeoutsLeft--;
    sinceTimeout = Stopwatch.begin();
  }

  public Optional<SharedSocket> forHeartbeat(ConnectionTracker tracker) {
    return sockets.stream()
        .filter(socket -> socket.acceptsHeartbeats() && !tracker.shouldLeave(socket.member))
        .findFirst();
  }

  @Override
  public synchronized void close() {
    sockets.forEach(SharedSocket::close);
  }
}
