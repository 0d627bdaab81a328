package io.quorate.client.internal.session;

import io.quorate.client.QuorateException;
import io.quorate.client.internal.support.Stopwatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Keeps the sessions of released locks for the next acquisitions, which then need neither a write
 * nor a thread for a session. The client closes these sessions with all others. Thread-safe.
 */
public final class IdleSessions {
  public static final int MAX_SESSIONS = 16;

  private static final long MAX_IDLE_MS = 5_000;
  private static final long MAX_REFRESH_MS = 1_000;

  private record Entry(Session session, Stopwatch sinceIdle) {}

  private final ClusterClient cluster;

  /** Oldest first. Guarded by this. */
  private final Deque<Entry> entries = new ArrayDeque<>();

  /** Guarded by this. */
  private boolean isExpiryRunning;

  IdleSessions(ClusterClient cluster) {
    this.cluster = cluster;
  }

  /**
   * Removes and returns a session that protects its holder as long as a new one. Leaves at least
   * half of the caller's {@code timeout} for opening a new one.
   */
  public Optional<Session> poll(Duration timeout) {
    Optional<Session> session = pollReusable();
    long withinMs = Math.clamp(timeout.toMillis() / 2, 1, MAX_REFRESH_MS);
    if (session.isPresent() && !session.get().refresh(withinMs)) {
      session.get().closeWithin(0);
      return Optional.empty();
    }
    return session;
  }

  /** Removes and returns the most recently used session that is still reusable. */
  private Optional<Session> pollReusable() {
    while (true) {
      Entry newest;
      synchronized (this) {
        newest = entries.pollLast();
      }
      if (newest == null) {
        return Optional.empty();
      }
      if (newest.session().isReusable()) {
        return Optional.of(newest.session());
      }
      newest.session().closeWithin(0);
    }
  }

  /**
   * Returns whether a session that has no lock node is kept. Otherwise the caller must close it.
   */
  public synchronized boolean offer(Session session) {
    if (!session.isReusable() || entries.size() == MAX_SESSIONS) {
      return false;
    }
    session.markIdle();
    entries.addLast(new Entry(session, cluster.startStopwatch()));
    if (!isExpiryRunning) {
      isExpiryRunning = true;
      Thread.ofVirtual().name("quorate-idle-sessions").start(this::expireUntilEmpty);
    }
    return true;
  }

  private void expireUntilEmpty() {
    try {
      // Sleeps first, so that a client that keeps reusing one session starts no thread for each
      // use.
      for (long delayMs = MAX_IDLE_MS; delayMs > 0; delayMs = closeExpired()) {
        cluster.sleep(delayMs);
      }
    } catch (QuorateException e) {
      // The client is closed, and has closed the sessions.
    }
  }

  /** Returns the time until the next session has been idle for too long; 0 if none is left. */
  private synchronized long closeExpired() {
    while (!entries.isEmpty()) {
      long remainingMs = MAX_IDLE_MS - entries.getFirst().sinceIdle().elapsedMs();
      if (remainingMs > 0) {
        return remainingMs;
      }
      entries.removeFirst().session().closeWithin(0);
    }
    isExpiryRunning = false;
    return 0;
  }
}
