package io.quorate.protocol.zookeeper;

import io.quorate.server.Clock;
import io.quorate.server.session.SessionService;
import io.quorate.server.session.SessionService.SessionHandle;
import io.quorate.state.ErrorCode;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.tree.ZooVector;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reports the heartbeats of one connection's session and checks whether the session is still alive.
 * Confined to the channel's event loop.
 */
final class SessionHeartbeat {
  /**
   * Heartbeats are reported at most once in this period, or in 1/20 of the session timeout if that
   * is shorter.
   */
  private static final int TOUCH_PERIOD_MS = 200;

  private final SessionService sessions;
  private final Clock clock;
  private final SessionHandle session;
  private long lastTouchMs;
  private CompletableFuture<Void> renewal = CompletableFuture.completedFuture(null);

  /** The session table from which {@link #cachedSession} was read. */
  private @Nullable ZooVector<Long, Session> cachedSessions;

  /** Null once the session has expired or been closed. */
  private @Nullable Session cachedSession;

  SessionHeartbeat(SessionService sessions, Clock clock, SessionHandle session) {
    this.sessions = sessions;
    this.clock = clock;
    this.session = session;
    this.lastTouchMs = clock.monotonicMs();
  }

  /** Records client activity: a request has arrived, or the client has read reply data. */
  void touch() {
    long nowMs = clock.monotonicMs();
    if (nowMs - lastTouchMs >= Math.min(session.timeoutMs() / 20, TOUCH_PERIOD_MS)) {
      lastTouchMs = nowMs;
      sessions.touch(session.id());
    }
  }

  /** Returns {@code SESSIONEXPIRED} once the session is gone; 0 while it is alive. */
  int checkAlive(State state) {
    return lookUp(state) == null ? ErrorCode.SESSIONEXPIRED.number() : 0;
  }

  /** Whether this member can confirm that the session is alive, which every reply implies. */
  boolean canConfirmAlive(State state) {
    Session current = lookUp(state);
    return current != null
        && sessions.canConfirmAlive(current)
        && sessions.isRecentlyRenewed(current);
  }

  /**
   * Sends a late heartbeat to the leader at once. Returns false if this member has lost contact
   * with the leader.
   */
  boolean tryRenew(State state) {
    Session current = lookUp(state);
    if (current == null || !sessions.canConfirmAlive(current)) {
      return false;
    }
    if (renewal.isDone()) {
      renewal = sessions.keepAlive(session.id());
    }
    return true;
  }

  private @Nullable Session lookUp(State state) {
    if (cachedSessions != state.sessions()) {
      cachedSessions = state.sessions();
      cachedSession = cachedSessions.get(session.id());
    }
    return cachedSession;
  }
}
