package io.quorate.protocol.http.handler;

import static io.quorate.protocol.http.connection.RequestThread.await;
import static java.util.Objects.requireNonNull;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.security.auth.SessionSecret;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.session.SessionService;
import io.quorate.state.Outcome;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Resolves session tokens, which requests send in {@code Quorate-Session}. Every successful lookup
 * counts as a heartbeat for the session.
 */
@Component
public final class SessionTokens {
  private final Coordinator coordinator;
  private final SessionService sessions;
  private final VirtualThreadExecutor executor;

  SessionTokens(Coordinator coordinator, SessionService sessions, VirtualThreadExecutor executor) {
    this.coordinator = coordinator;
    this.sessions = sessions;
    this.executor = executor;
  }

  /**
   * Returns the request's session ID; 0 without the header.
   *
   * @throws Problem 401 if the token is invalid, 410 if the session has expired or was closed
   */
  public long sessionOf(ApiRequest request) {
    String header = request.getHeader("Quorate-Session");
    if (header == null) {
      return 0;
    }
    long id = await(verify(header));
    sessions.diagnostics().recordContact(id, "http", request.getRemoteAddr());
    return id;
  }

  /**
   * Like {@link #sessionOf}, but a write that has a cached result may name a session that has
   * ended. Its fingerprint covers the token, which the first attempt has verified. A write whose
   * effect ended with the session still gets 410, on which clients repeat it in a new session.
   */
  long sessionOfWrite(ApiRequest request, Submission.@Nullable IdempotencyKey key) {
    try {
      return sessionOf(request);
    } catch (Problem e) {
      if (key == null || !e.code().equals("SESSIONEXPIRED")) {
        throw e;
      }
      long session =
          SessionSecret.Token.parse(requireNonNull(request.getHeader("Quorate-Session")))
              .orElseThrow()
              .sessionId();
      Optional<Outcome> cached = IdempotencyKeys.cachedOutcome(key, coordinator.state());
      if (cached.isEmpty() || endedWith(session, cached.get())) {
        throw e;
      }
      return session;
    }
  }

  /** One update is enough, because a library may have restored that znode's earlier value. */
  private static boolean endedWith(long session, Outcome outcome) {
    return switch (outcome) {
      case Outcome.Created created -> created.stat().ephemeralOwner() == session;
      case Outcome.Updated updated -> updated.stat().ephemeralOwner() == session;
      case Outcome.MultiResult multi -> {
        List<Outcome> writes =
            multi.results().stream()
                .filter(each -> !(each instanceof Outcome.Checked || each instanceof Outcome.Found))
                .toList();
        yield !writes.isEmpty()
            && (writes.stream().allMatch(write -> endedWith(session, write))
                || writes.stream()
                    .anyMatch(
                        write -> write instanceof Outcome.Updated && endedWith(session, write)));
      }
      default -> false;
    };
  }

  /**
   * Verifies the token {@code text} and returns its session ID.
   *
   * @return a future that fails with 401 if the token is invalid, or 410 if the session has expired
   *     or was closed
   */
  public CompletableFuture<Long> verify(String text) {
    SessionSecret.Token token = SessionSecret.Token.parse(text).orElse(null);
    if (token == null) {
      return CompletableFuture.failedFuture(
          Problems.invalidSessionToken(
              "Quorate-Session is not a valid session token; get one from POST /sessions"));
    }
    long id = token.sessionId();
    if (isValid(token)) {
      sessions.touch(id);
      return CompletableFuture.completedFuture(id);
    }
    // This member may not have applied the creation of a session that was opened on another member.
    return coordinator
        .read(Consistency.LINEARIZABLE)
        .thenApplyAsync(
            state -> {
              if (state.session(id).isEmpty()) {
                throw sessionExpired().atZxid(state.zxid());
              }
              if (!isValid(token)) {
                throw Problems.invalidSessionToken("the token does not belong to this session");
              }
              sessions.touch(id);
              return id;
            },
            executor);
  }

  private boolean isValid(SessionSecret.Token token) {
    return sessions.find(token.sessionId(), token.secret()).isPresent();
  }

  /**
   * Returns a state that reliably shows whether the session is alive. A member that is partitioned
   * from the leader cannot confirm that locally; it falls back to a linearizable read, which then
   * fails.
   */
  public CompletableFuture<State> confirmedState(long session) {
    return canConfirmAlive(session)
        ? CompletableFuture.completedFuture(coordinator.state())
        : coordinator.read(Consistency.LINEARIZABLE);
  }

  /**
   * Completes once a heartbeat that has just arrived may be acknowledged.
   *
   * @return the session; fails with 410 if it has expired or was closed
   */
  public CompletableFuture<Session> acknowledgeHeartbeat(long id) {
    Optional<Session> confirmed =
        coordinator
            .state()
            .session(id)
            .filter(sessions::canConfirmAlive)
            .filter(sessions::isRecentlyRenewed);
    if (confirmed.isPresent()) {
      return CompletableFuture.completedFuture(confirmed.get());
    }
    // The read comes first, because it fails sooner without a quorum.
    return confirmedState(id)
        .thenCompose(state -> sessions.keepAlive(id))
        .thenApply(
            done -> coordinator.state().session(id).orElseThrow(SessionTokens::sessionExpired));
  }

  /**
   * Renews a session with the guarantee of {@code PUT /sessions/ID}, on which lock holders rely.
   *
   * @return the session's ephemeral znodes in a linearizable read; fails with 410 if it has expired
   *     or was closed
   */
  public CompletableFuture<Iterable<ZPath>> renew(long id) {
    return sessions
        .keepAlive(id)
        .thenCompose(renewed -> coordinator.read(Consistency.LINEARIZABLE))
        .thenApply(
            state -> {
              if (state.session(id).isEmpty()) {
                throw sessionExpired().atZxid(state.zxid());
              }
              return () -> state.ephemeralsOf(id).iterator(); // not listed on the Raft thread
            });
  }

  private static Problem sessionExpired() {
    return new Problem(410, "SESSIONEXPIRED", "the session has expired or was closed");
  }

  /** Whether this member can confirm that the session is alive without a linearizable read. */
  public boolean canConfirmAlive(long session) {
    return coordinator.state().session(session).filter(sessions::canConfirmAlive).isPresent();
  }
}
