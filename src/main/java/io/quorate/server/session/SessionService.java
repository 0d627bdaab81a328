package io.quorate.server.session;

import io.quorate.security.auth.SessionSecret;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.server.MigrationGate;
import io.quorate.server.SubmitOptions;
import io.quorate.server.WriteResult;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.ClientProtocol;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.SeededSessions;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Identity;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * The client-facing session operations: open, attach, keep alive and close. Expiry is handled by
 * {@link SessionTracker}.
 */
public final class SessionService {
  /** Generation of a session that has not been attached since it was opened. */
  public static final long FIRST_GENERATION = 1;

  private final Coordinator coordinator;
  private final Clock clock;
  private final int member;
  private final SessionDiagnostics diagnostics;
  private final RandomGenerator random;
  private final SessionIds ids;
  private final SessionTracker tracker;
  private final Author caller;
  private final AuditLog.Protocol protocol;

  public SessionService(Coordinator coordinator, Clock clock, int member) {
    this.coordinator = coordinator;
    this.clock = clock;
    this.random = coordinator.environment().random();
    this.member = member;
    this.diagnostics = new SessionDiagnostics(clock);
    this.ids = new SessionIds(member);
    this.tracker = new SessionTracker(coordinator, clock, diagnostics);
    this.caller = Author.ANYONE;
    this.protocol = AuditLog.Protocol.HTTP;
  }

  private SessionService(SessionService parent, AuditLog.Protocol protocol, Author caller) {
    this.coordinator = parent.coordinator;
    this.clock = parent.clock;
    this.random = parent.random;
    this.member = parent.member;
    this.diagnostics = parent.diagnostics;
    this.ids = parent.ids;
    this.tracker = parent.tracker;
    this.caller = caller;
    this.protocol = protocol;
  }

  /** Returns a view whose writes and heartbeats are attributed to this caller and protocol. */
  public SessionService forCaller(AuditLog.Protocol callerProtocol, List<Identity> identities) {
    return new SessionService(
        this, callerProtocol, new Author(0, Author.ANY_GENERATION, identities));
  }

  /** Returns the client addresses and ended sessions that this member has observed. */
  public SessionDiagnostics diagnostics() {
    return diagnostics;
  }

  /**
   * A client's handle on a session that it has opened or attached.
   *
   * @param secret authenticates a client as the session's owner
   * @param generation sent with writes that must fail if another client has attached the session
   */
  public record SessionHandle(
      long id, SessionSecret secret, int timeoutMs, long generation, long zxid) {}

  /** Opens a session. {@code timeoutMs} is clamped to the cluster's range. */
  public CompletableFuture<SessionHandle> open(int timeoutMs) {
    return open(timeoutMs, 0);
  }

  /**
   * Opens a session.
   *
   * @param maxTimeoutMs raises the cluster's maximum timeout to this value for this session
   */
  public CompletableFuture<SessionHandle> open(int timeoutMs, int maxTimeoutMs) {
    long id = ids.next(clock.wallMs());
    // During a migration, the source ensemble's servers must also be able to verify the secret.
    SessionSecret secret =
        coordinator.migrationGate().upstreamOwnsSessions()
            ? SessionSecret.ofZooKeeper(id)
            : SessionSecret.random(random);
    return submitRenewing(
            openSubmission(id, secret, timeoutMs, maxTimeoutMs), SubmitOptions.DEFAULT)
        .thenCompose(result -> handleOrRetry(result, secret, timeoutMs, maxTimeoutMs));
  }

  private CompletableFuture<SessionHandle> handleOrRetry(
      WriteResult result, SessionSecret secret, int timeoutMs, int maxTimeoutMs) {
    return result.outcome() instanceof Outcome.SessionAttached inSession
        ? CompletableFuture.completedFuture(toHandle(inSession, secret, result.zxid()))
        : open(timeoutMs, maxTimeoutMs);
  }

  /**
   * Opens the session derived from {@code seed}, or attaches to it if it exists. This makes the
   * call idempotent: a client that lost the response retries with the same seed. See {@link
   * SeededSessions}.
   *
   * @param seed at least 24 secret bytes
   */
  public CompletableFuture<SessionHandle> open(int timeoutMs, int maxTimeoutMs, byte[] seed) {
    if (coordinator.migrationGate().upstreamOwnsSessions()) {
      return open(timeoutMs, maxTimeoutMs);
    }
    return openSeeded(timeoutMs, maxTimeoutMs, seed, random.nextLong(), SubmitOptions.DEFAULT);
  }

  private static SessionSecret seededSecret(byte[] seed) {
    return SessionSecret.of(Arrays.copyOf(seed, SessionSecret.SIZE));
  }

  private static long seededId(byte[] seed, long nonce) {
    return SeededSessions.id(ByteBuffer.wrap(seed).getLong(SessionSecret.SIZE), nonce);
  }

  private CompletableFuture<SessionHandle> openSeeded(
      int timeoutMs, int maxTimeoutMs, byte[] seed, long nonce, SubmitOptions options) {
    SessionSecret secret = seededSecret(seed);
    long id = seededId(seed, nonce);
    return submitRenewing(openSubmission(id, secret, timeoutMs, maxTimeoutMs), options)
        .thenCompose(
            result -> {
              if (result.outcome() instanceof Outcome.SessionAttached inSession) {
                return CompletableFuture.completedFuture(
                    toHandle(inSession, secret, result.zxid()));
              }
              long existing =
                  SeededSessions.find(result.state().sessions(), id, secret.hash())
                      .map(Session::id)
                      .orElse(id);
              // Attach, so that the original request can no longer close the session with
              // abandon().
              return attach(existing, secret, 0)
                  .thenCompose(
                      found ->
                          found
                              .map(CompletableFuture::completedFuture)
                              .orElseGet(
                                  () ->
                                      nonce == 0
                                          ? open(timeoutMs, maxTimeoutMs)
                                          : open(timeoutMs, maxTimeoutMs, seed)));
            });
  }

  /**
   * A session whose creation is in flight.
   *
   * @param expected the session, assuming its ID is free; the cluster may shorten its timeout
   * @param opened completes when the session is open, with a different ID if the first was taken
   */
  public record PendingOpen(SessionHandle expected, CompletableFuture<SessionHandle> opened) {}

  /**
   * Opens a session in the same log entry as this member's next command, ahead of that command. If
   * the session's first write is submitted immediately, both need only one replication round.
   *
   * @return empty if the session must be opened before its first write
   */
  public Optional<PendingOpen> openWithNextCommand(int timeoutMs, int maxTimeoutMs) {
    State state = coordinator.state();
    long id = ids.next(clock.wallMs());
    if (!canPipeline(id, state)) {
      return Optional.empty();
    }
    var secret = SessionSecret.random(random);
    return Optional.of(
        new PendingOpen(
            expectedHandle(id, secret, timeoutMs, state),
            submitRenewing(
                    openSubmission(id, secret, timeoutMs, maxTimeoutMs), SubmitOptions.DEFERRED)
                .thenCompose(result -> handleOrRetry(result, secret, timeoutMs, maxTimeoutMs))));
  }

  /**
   * Like {@link #openWithNextCommand(int, int)}, for the session of {@link #open(int, int,
   * byte[])}. Each attempt expects an ID of its own. So if this member does not yet know of an
   * earlier attempt, the next command is rejected, and can be repeated once the session is
   * attached.
   */
  public Optional<PendingOpen> openWithNextCommand(int timeoutMs, int maxTimeoutMs, byte[] seed) {
    State state = coordinator.state();
    SessionSecret secret = seededSecret(seed);
    long nonce = random.nextLong();
    long id = seededId(seed, nonce);
    boolean isRetry = SeededSessions.find(state.sessions(), id, secret.hash()).isPresent();
    if (isRetry || !canPipeline(id, state)) {
      return Optional.empty();
    }
    return Optional.of(
        new PendingOpen(
            expectedHandle(id, secret, timeoutMs, state),
            openSeeded(timeoutMs, maxTimeoutMs, seed, nonce, SubmitOptions.DEFERRED)));
  }

  /** If the ID is taken, the write would run in another client's session. */
  private static boolean canPipeline(long id, State state) {
    return MigrationGate.ordersWrites(state) && state.session(id).isEmpty();
  }

  private static SessionHandle expectedHandle(
      long id, SessionSecret secret, int timeoutMs, State state) {
    int expectedMs = Math.max(timeoutMs, state.settings().minSessionTimeoutMs());
    return new SessionHandle(id, secret, expectedMs, FIRST_GENERATION, state.zxid());
  }

  private Submission openSubmission(
      long id, SessionSecret secret, int timeoutMs, int maxTimeoutMs) {
    // A timeout in the cluster's range needs no maximum, and then has a shorter encoding.
    int extendedMaxMs =
        timeoutMs > coordinator.state().settings().maxSessionTimeoutMs() ? maxTimeoutMs : 0;
    return Submission.of(
        caller, new Command.OpenSession(id, secret.hash(), timeoutMs, member, extendedMaxMs));
  }

  /** Submits a command that opens or attaches a session, and so starts its timeout. */
  private CompletableFuture<WriteResult> submitRenewing(
      Submission submission, SubmitOptions options) {
    long submittedMs = clock.monotonicMs();
    return coordinator
        .submit(submission, options.withProtocol(protocol))
        .thenApply(
            result -> {
              if (result.outcome() instanceof Outcome.SessionAttached attached) {
                tracker.onRenewed(attached.id(), submittedMs);
              }
              return result;
            });
  }

  private SessionHandle toHandle(
      Outcome.SessionAttached inSession, SessionSecret secret, long zxid) {
    touch(inSession.id());
    return new SessionHandle(
        inSession.id(), secret, inSession.timeoutMs(), inSession.generation(), zxid);
  }

  /** Attaches a session for a client that does not give up. */
  public CompletableFuture<Optional<SessionHandle>> attach(
      long id, SessionSecret secret, int timeoutMs) {
    return attach(id, secret, timeoutMs, () -> true);
  }

  /**
   * Attaches a session to this member. The command is conditional on the session's generation, so a
   * delayed one cannot take the session from the connection that its client has opened since.
   *
   * @param isClientWaiting thread-safe; once it is false, no further attempt is made
   * @param timeoutMs the requested new timeout; 0 keeps the current one
   * @return empty if the session does not exist or the secret is wrong; the two cases are
   *     indistinguishable
   */
  public CompletableFuture<Optional<SessionHandle>> attach(
      long id, SessionSecret secret, int timeoutMs, BooleanSupplier isClientWaiting) {
    // Keep a wrong secret out of the log: it would be harmless, but would cost a write.
    // During a migration, a client that comes from a server of the source ensemble must see
    // everything that the ensemble has committed, because it may check whether a request without a
    // reply was applied.
    if (coordinator.migrationGate().upstreamOwnsSessions() || find(id, secret).isEmpty()) {
      return coordinator
          .sync()
          .thenCompose(
              state ->
                  find(id, secret).isEmpty()
                      ? CompletableFuture.completedFuture(Optional.empty())
                      : attachKnown(id, secret, timeoutMs, isClientWaiting));
    }
    return attachKnown(id, secret, timeoutMs, isClientWaiting);
  }

  private CompletableFuture<Optional<SessionHandle>> attachKnown(
      long id, SessionSecret secret, int timeoutMs, BooleanSupplier isClientWaiting) {
    State state = coordinator.state();
    if (coordinator.migrationGate().upstreamOwnsSessions()) {
      // The source ensemble is notified with the first write or heartbeat.
      touch(id);
      return CompletableFuture.completedFuture(
          find(id, secret)
              .map(
                  session ->
                      new SessionHandle(
                          id, secret, session.timeoutMs(), session.generation(), state.zxid())));
    }
    var attach = new Command.AttachSession(id, secret.hash(), timeoutMs, member);
    return submitAttach(attach, state, isClientWaiting)
        .thenApply(
            result ->
                result.outcome() instanceof Outcome.SessionAttached inSession
                    ? Optional.of(toHandle(inSession, secret, result.zxid()))
                    : Optional.empty());
  }

  /** Tries again if the session has moved since {@code seen}, as on a lagging member. */
  private CompletableFuture<WriteResult> submitAttach(
      Command.AttachSession attach, State seen, BooleanSupplier isClientWaiting) {
    if (!isClientWaiting.getAsBoolean()) {
      return CompletableFuture.failedFuture(new CancellationException("the client has left"));
    }
    long generation = seen.session(attach.id()).map(Session::generation).orElse(FIRST_GENERATION);
    var author = new Author(attach.id(), generation, caller.identities());
    return submitRenewing(Submission.of(author, attach), SubmitOptions.DEFAULT)
        .thenCompose(
            result ->
                result.outcome() instanceof Outcome.Rejected rejected
                        && rejected.code() == ErrorCode.SESSIONMOVED
                    ? submitAttach(attach, result.state(), isClientWaiting)
                    : CompletableFuture.completedFuture(result));
  }

  /** Returns the session if it exists in the local state and {@code secret} matches. */
  public Optional<Session> find(long id, SessionSecret secret) {
    return coordinator
        .state()
        .session(id)
        .filter(session -> secret.matchesHash(session.passwordHash()));
  }

  /**
   * Closes a session and deletes its ephemerals. The result is {@link ErrorCode#SESSIONEXPIRED} if
   * it has already expired or been closed.
   */
  public CompletableFuture<WriteResult> close(long id) {
    return coordinator.submit(
        Submission.of(caller, new Command.CloseSession(id)),
        SubmitOptions.DEFAULT.withProtocol(protocol));
  }

  /**
   * Closes a session that was opened for a request that did not succeed. Has no effect if a retry
   * of the request has attached the session, because the session and its locks then belong to the
   * retry. Waits for a quorum for up to the session timeout.
   *
   * @param handle as returned by {@link #open(int, int, byte[])}
   */
  public CompletableFuture<WriteResult> abandon(SessionHandle handle) {
    var opener = new Author(handle.id(), handle.generation(), caller.identities());
    return coordinator.submit(
        Submission.of(opener, new Command.CloseSession(handle.id())),
        SubmitOptions.ofTimeout(Duration.ofMillis(handle.timeoutMs())).withProtocol(protocol));
  }

  /** Records a heartbeat. */
  public void touch(long id) {
    tracker.touch(id, clientProtocol());
  }

  /** See {@link SessionTracker#keepAlive}. */
  public CompletableFuture<Void> keepAlive(long id) {
    return tracker.keepAlive(id, clientProtocol());
  }

  private ClientProtocol clientProtocol() {
    return protocol == AuditLog.Protocol.ZOOKEEPER ? ClientProtocol.ZOOKEEPER : ClientProtocol.HTTP;
  }

  /** See {@link SessionTracker#canConfirmAlive}. */
  public boolean canConfirmAlive(Session session) {
    return tracker.canConfirmAlive(session);
  }

  /** See {@link SessionTracker#isRecentlyRenewed}. */
  public boolean isRecentlyRenewed(Session session) {
    return tracker.isRecentlyRenewed(session);
  }

  /** See {@link SessionTracker#needsFailover}. */
  public boolean needsFailover(Session session) {
    return tracker.needsFailover(session);
  }

  /** See {@link SessionTracker#deferExpiryUntilHttpOpens}. */
  public void deferExpiryUntilHttpOpens() {
    tracker.deferExpiryUntilHttpOpens();
  }

  /** See {@link SessionTracker#drainHeartbeats}. */
  public Set<Long> drainHeartbeats() {
    return tracker.drainHeartbeats();
  }

  public SessionTracker tracker() {
    return tracker;
  }
}
