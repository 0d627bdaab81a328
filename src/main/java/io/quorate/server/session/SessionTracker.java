package io.quorate.server.session;

import io.quorate.consensus.Replicator;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.server.ExpiryTracker;
import io.quorate.server.NotAppliedException;
import io.quorate.server.expiry.ExpiryQueue;
import io.quorate.server.expiry.HeartbeatBatching;
import io.quorate.server.expiry.HeartbeatRoute;
import io.quorate.server.overload.ClientProtocol;
import io.quorate.server.overload.OverloadState;
import io.quorate.state.Command;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks session heartbeats and expires the sessions that miss their timeout.
 *
 * <p>Heartbeats are not replicated. Each member collects them and reports them to the leader, whose
 * {@link ExpiryTracker} finds the expired sessions. The leader rejects the heartbeat of a session
 * whose expiry it has proposed. A report also carries the member's {@link OverloadState}.
 * Thread-safe.
 */
public final class SessionTracker {
  /**
   * Limit on expiry commands in flight, so that 100,000 sessions expiring at once do not starve
   * client writes.
   */
  private static final int MAX_EXPIRIES_IN_FLIGHT = 1000;

  /** A member confirms sessions for 1/3 of their timeout after its last acknowledged report. */
  private static final int CONFIRM_TIMEOUT_DIVISOR = 3;

  /** A shorter loss of contact with the leader may be just an election. */
  private static final long MIN_PARTITION_MS = 3_000;

  private static final int MAX_SESSIONS_PER_REPORT = 100_000;

  private static final long PRUNE_INTERVAL_MS = 5_000;

  private final Coordinator coordinator;
  private final Clock clock;
  private final SessionDiagnostics diagnostics;

  private final Object lock = new Object();
  // Guarded by lock.
  private final ExpiryQueue deadlines = new ExpiryQueue();
  private final ExpiryTracker<Session> expiry;

  /** Each session's latest heartbeat that is not yet reported. Guarded by {@code lock}. */
  private final Map<Long, Heartbeat> unreported = new HashMap<>();

  /** The time of each session's latest heartbeat through this member that the leader accepted. */
  private final Map<Long, Long> renewedMs = new ConcurrentHashMap<>();

  /** See {@link #drainHeartbeats}. Guarded by {@code lock}. */
  private final Set<Long> unforwarded = new HashSet<>();

  private volatile long lastPruneMs;
  private volatile OverloadState.@Nullable Startup httpStartup;
  private long lastReportMs;
  private boolean reportInFlight;

  /** Send time of the latest report that the leader acknowledged. Written under {@code lock}. */
  private volatile long lastAcknowledgedMs;

  /** Keep-alive requests that await the leader's acknowledgement. Guarded by {@code lock}. */
  private List<PendingKeepAlive> pendingKeepAlives = new ArrayList<>();

  /**
   * Keep-alive requests to repeat at the next tick, until the session's expiry is decided. Guarded
   * by {@code lock}.
   */
  private final List<PendingKeepAlive> rejectedKeepAlives = new ArrayList<>();

  private record Heartbeat(long timeMs, ClientProtocol protocol) {}

  /**
   * @param heartbeats the latest heartbeat, by session ID
   */
  private record InFlightReport(
      long sentMs, Map<Long, Heartbeat> heartbeats, List<PendingKeepAlive> keepAlives) {}

  private record PendingKeepAlive(
      long id, ClientProtocol protocol, long deadlineMs, CompletableFuture<Void> acknowledged) {}

  SessionTracker(Coordinator coordinator, Clock clock, SessionDiagnostics diagnostics) {
    this.coordinator = coordinator;
    this.clock = clock;
    this.diagnostics = diagnostics;
    this.expiry =
        new ExpiryTracker<>(
            coordinator, clock, lock, new SessionPolicy(), deadlines, MAX_EXPIRIES_IN_FLIGHT);
    // Safe initially: no client is attached yet, and attaching goes through the leader.
    this.lastAcknowledgedMs = clock.monotonicMs();
    this.lastPruneMs = lastAcknowledgedMs;
  }

  /** Records a heartbeat. */
  void touch(long id, ClientProtocol protocol) {
    diagnostics.recordHeartbeat(id);
    synchronized (lock) {
      var heartbeat = new Heartbeat(clock.monotonicMs(), protocol);
      renewLocal(id, heartbeat);
      unreported.put(id, heartbeat);
    }
  }

  private void renewLocal(long id, Heartbeat heartbeat) {
    renew(id, heartbeat.timeMs(), coordinator.clusterOverload().localId(), heartbeat.protocol());
  }

  private void renew(long id, long timeMs, int member, ClientProtocol protocol) {
    if (!expiry.renew(id, timeMs, member, protocol)
        && coordinator.migrationGate().upstreamOwnsSessions()
        && coordinator.replicator().leadership().localLeader()) {
      unforwarded.add(id);
    }
  }

  /** Records that the leader has restarted a session's timeout at or after {@code timeMs}. */
  void onRenewed(long id, long timeMs) {
    renewedMs.merge(id, timeMs, Math::max);
  }

  /**
   * Records a heartbeat and completes once the leader has acknowledged it. The session then lives
   * for its full timeout even if this member crashes immediately. Concurrent calls share the next
   * report.
   *
   * <p>Also completes once the session is gone, so the caller must check that it exists.
   *
   * @return fails with {@link NotAppliedException} if no leader acknowledges it in time
   */
  CompletableFuture<Void> keepAlive(long id, ClientProtocol protocol) {
    var pending =
        new PendingKeepAlive(
            id,
            protocol,
            clock.monotonicMs() + coordinator.requestTimeout().toMillis(),
            new CompletableFuture<>());
    Runnable send;
    synchronized (lock) {
      pendingKeepAlives.add(pending);
      send = prepareReportBetweenTicks();
    }
    send.run();
    return pending.acknowledged();
  }

  /**
   * Whether this member may confirm to a client that its session is alive. That requires a recently
   * acknowledged report or, on the leader, a recent quorum confirmation of its leadership. A
   * partitioned member must not confirm a session that the leader is about to expire, and neither
   * may a member whose state has diverged or that is stalled.
   */
  boolean canConfirmAlive(Session session) {
    return coordinator.divergence().isEmpty()
        && coordinator.stallDetector().canServe()
        && clock.monotonicMs() - lastAcknowledgedMs < session.timeoutMs() / CONFIRM_TIMEOUT_DIVISOR;
  }

  /**
   * Whether the session is certain to last another 1/3 of its timeout, which suffices to report a
   * heartbeat that arrives now. Otherwise its expiry may already be proposed, and only {@link
   * #keepAlive} can acknowledge the heartbeat.
   */
  boolean isRecentlyRenewed(Session session) {
    Long timeMs = renewedMs.get(session.id());
    return timeMs != null
        && timeMs + session.timeoutMs() - clock.monotonicMs()
            > session.timeoutMs() / CONFIRM_TIMEOUT_DIVISOR;
  }

  /**
   * Whether this member has lost contact with the leader, and half of the session's timeout has
   * passed since its last known renewal. The other half lets the client try an unreachable address
   * before a healthy one.
   */
  boolean needsFailover(Session session) {
    long nowMs = clock.monotonicMs();
    return nowMs - lastAcknowledgedMs >= reportIntervalMs() + MIN_PARTITION_MS
        && nowMs - renewedMs.getOrDefault(session.id(), lastAcknowledgedMs)
            >= session.timeoutMs() / 2;
  }

  /**
   * Declares that this member's HTTP port opens later than its ZooKeeper port. The member counts as
   * starting until {@link #onHttpOpened}.
   */
  void deferExpiryUntilHttpOpens() {
    httpStartup = coordinator.overload().beginStartup();
  }

  public void onHttpOpened() {
    OverloadState.Startup startup = httpStartup;
    if (startup != null) {
      startup.close();
    }
  }

  /**
   * Reports heartbeats and, on the leader, proposes the expiry of overdue sessions. Called several
   * times per tick.
   */
  public void tick(boolean leading, long expectedPeriodMs) {
    retryOrFailKeepAlives();
    Runnable send;
    Runnable expire;
    synchronized (lock) {
      if (!leading || !coordinator.migrationGate().upstreamOwnsSessions()) {
        // These heartbeats now belong to the next leader, or to this cluster's own timeouts.
        var heartbeat = new Heartbeat(clock.monotonicMs(), ClientProtocol.HTTP);
        unforwarded.forEach(id -> unreported.putIfAbsent(id, heartbeat));
        unforwarded.clear();
      }
      expire = expiry.tick(leading, expectedPeriodMs);
      send = prepareNextReport(leading);
    }
    send.run();
    expire.run();
    pruneRenewals();
  }

  /** Counts the sessions whose timeout is suspended now. */
  public int suspendedCount() {
    synchronized (lock) {
      return expiry.suspendedCount();
    }
  }

  /** On the leader: returns the time until a session expires; empty if it is not tracked. */
  OptionalLong remainingMs(long id) {
    synchronized (lock) {
      return deadlines.remainingMs(id, clock.monotonicMs());
    }
  }

  private void pruneRenewals() {
    long now = clock.monotonicMs();
    if (now - lastPruneMs >= PRUNE_INTERVAL_MS) {
      lastPruneMs = now;
      renewedMs.keySet().removeIf(id -> !exists(id));
    }
  }

  private boolean exists(long id) {
    return coordinator.state().session(id).isPresent();
  }

  private void retryOrFailKeepAlives() {
    List<PendingKeepAlive> overdue;
    synchronized (lock) {
      long now = clock.monotonicMs();
      pendingKeepAlives.addAll(rejectedKeepAlives);
      rejectedKeepAlives.clear();
      overdue = pendingKeepAlives.stream().filter(pending -> pending.deadlineMs() <= now).toList();
      pendingKeepAlives.removeIf(pending -> pending.deadlineMs() <= now);
    }
    for (PendingKeepAlive pending : overdue) {
      pending
          .acknowledged()
          .completeExceptionally(
              new NotAppliedException(
                  NotAppliedException.Reason.NO_QUORUM,
                  "no leader acknowledged the heartbeat in time"));
    }
  }

  /**
   * Prepares the next report, which is due twice per tick and whenever a keep-alive is pending.
   * Call this while holding {@code lock}, and run the result after releasing it.
   */
  private Runnable prepareNextReport(boolean leading) {
    long now = clock.monotonicMs();
    long intervalMs =
        pendingKeepAlives.isEmpty()
            ? reportIntervalMs()
            : Math.min(reportIntervalMs(), batchDelayMs());
    if (reportInFlight || now - lastReportMs < intervalMs) {
      return () -> {};
    }
    reportInFlight = true;
    lastReportMs = now;
    List<PendingKeepAlive> batch = pendingKeepAlives;
    pendingKeepAlives = new ArrayList<>();
    var report = new InFlightReport(now, takeHeartbeats(now, batch), batch);
    return leading ? prepareLeadershipCheck(report) : () -> sendToLeader(report);
  }

  private Runnable prepareReportBetweenTicks() {
    return batchDelayMs() > 0
        ? () -> {}
        : prepareNextReport(coordinator.replicator().leadership().localLeader());
  }

  private long batchDelayMs() {
    return HeartbeatBatching.delayMs(coordinator.state().sessions().size());
  }

  private long reportIntervalMs() {
    long halfTickMs = coordinator.state().settings().minSessionTimeoutMs() / 4;
    return coordinator.overload().existsLocally()
        ? Math.min(halfTickMs, OverloadState.REPORT_INTERVAL_MS)
        : halfTickMs;
  }

  private Map<Long, Heartbeat> takeHeartbeats(long nowMs, List<PendingKeepAlive> keepAlives) {
    // Pending keep-alives go first. They always fit, as there are fewer than
    // MAX_SESSIONS_PER_REPORT.
    var heartbeats = new HashMap<Long, Heartbeat>();
    keepAlives.forEach(
        pending -> heartbeats.put(pending.id(), new Heartbeat(nowMs, pending.protocol())));
    for (Iterator<Map.Entry<Long, Heartbeat>> i = unreported.entrySet().iterator();
        i.hasNext() && heartbeats.size() < MAX_SESSIONS_PER_REPORT; ) {
      Map.Entry<Long, Heartbeat> heartbeat = i.next();
      heartbeats.putIfAbsent(heartbeat.getKey(), heartbeat.getValue());
      i.remove();
    }
    return heartbeats;
  }

  /**
   * Prepares a read index request, which confirms with a quorum that this member is still leader.
   */
  private Runnable prepareLeadershipCheck(InFlightReport report) {
    Replicator replicator = coordinator.replicator();
    Replicator.Leadership before = replicator.leadership();
    syncSessions();
    report.heartbeats().forEach(this::renewLocal);
    Set<Long> rejectedIds = findUnrenewable(report.heartbeats().keySet());
    return () ->
        replicator
            .readIndex()
            .whenComplete(
                (index, failure) -> {
                  if (failure == null
                      && before.localLeader()
                      && replicator.leadership().equals(before)
                      && coordinator.migrationGate().canKeepSessionsAlive()) {
                    onAcknowledged(report, rejectedIds);
                  } else {
                    onFailed(report);
                  }
                });
  }

  /** Tracks the sessions opened since the last tick, so that their heartbeats set their route. */
  private void syncSessions() {
    if (expiry.term().isPresent()) {
      expiry.sync(coordinator.state());
    }
  }

  private void sendToLeader(InFlightReport report) {
    var sessions = new HashMap<Long, ClientProtocol>();
    report.heartbeats().forEach((id, heartbeat) -> sessions.put(id, heartbeat.protocol()));
    coordinator
        .replicator()
        .callLeader(HeartbeatReport.encode(sessions, coordinator.clusterOverload().localReport()))
        .whenComplete(
            (response, failure) ->
                Optional.ofNullable(response)
                    .flatMap(HeartbeatReport::decodeResponse)
                    .ifPresentOrElse(
                        rejectedIds -> onAcknowledged(report, rejectedIds),
                        () -> onFailed(report)));
  }

  private void onAcknowledged(InFlightReport report, Set<Long> rejectedIds) {
    var retriedIds = rejectedIds.stream().filter(this::exists).collect(Collectors.toSet());
    report
        .heartbeats()
        .forEach(
            (id, heartbeat) -> {
              if (!rejectedIds.contains(id)) {
                onRenewed(id, heartbeat.timeMs());
              }
            });
    var completed = new ArrayList<PendingKeepAlive>();
    Runnable send = () -> {};
    synchronized (lock) {
      reportInFlight = false;
      lastAcknowledgedMs = report.sentMs();
      for (PendingKeepAlive pending : report.keepAlives()) {
        (retriedIds.contains(pending.id()) ? rejectedKeepAlives : completed).add(pending);
      }
      if (!pendingKeepAlives.isEmpty()) {
        send = prepareReportBetweenTicks();
      }
    }
    completed.forEach(pending -> pending.acknowledged().complete(null));
    send.run();
  }

  private void onFailed(InFlightReport report) {
    synchronized (lock) {
      reportInFlight = false;
      report.heartbeats().forEach(unreported::putIfAbsent);
      pendingKeepAlives.addAll(report.keepAlives());
    }
  }

  /** RPC handler on the leader for a member's {@link HeartbeatReport}. */
  public byte[] handleReport(int fromMember, byte[] request) {
    if (!HeartbeatReport.isSupported(request)) {
      return HeartbeatReport.rejection();
    }
    HeartbeatReport report = HeartbeatReport.decode(request);
    coordinator.clusterOverload().onReport(fromMember, report.overload());
    Set<Long> rejectedIds;
    synchronized (lock) {
      long now = clock.monotonicMs();
      syncSessions();
      report.sessions().forEach((id, protocol) -> renew(id, now, fromMember, protocol));
      rejectedIds = findUnrenewable(report.sessions().keySet());
    }
    return coordinator.migrationGate().canKeepSessionsAlive()
        ? HeartbeatReport.acknowledgement(rejectedIds)
        : HeartbeatReport.rejection();
  }

  /**
   * On the leader: returns the sessions that are gone, or that may expire despite a renewal. Call
   * this while holding {@code lock}.
   */
  private Set<Long> findUnrenewable(Set<Long> sessionIds) {
    var ids = new HashSet<>(sessionIds);
    // Until this term's first entry is applied, an earlier leader's expiry may be in the log.
    if (coordinator.state().term() >= coordinator.replicator().leadership().term()) {
      ids.removeIf(id -> !expiry.isExpiring(id) && exists(id));
    }
    return ids;
  }

  /**
   * On the leader, during a migration: returns and clears the sessions with heartbeats since the
   * last call, for forwarding to the source ensemble.
   */
  Set<Long> drainHeartbeats() {
    synchronized (lock) {
      Set<Long> sessionIds = Set.copyOf(unforwarded);
      unforwarded.clear();
      return sessionIds;
    }
  }

  private static final class SessionPolicy implements ExpiryTracker.Policy<Session> {
    @Override
    public ZooVector<Long, Session> entries(State state) {
      return state.sessions();
    }

    /** A session does not record its protocol. Every member offers HTTP. */
    @Override
    public ClientProtocol defaultProtocol() {
      return ClientProtocol.HTTP;
    }

    @Override
    public OptionalInt memberOf(long id, Session session) {
      return OptionalInt.of(session.member());
    }

    @Override
    public void onChanged(
        ExpiryQueue queue,
        long id,
        @Nullable Session previous,
        Session session,
        long nowMs,
        HeartbeatRoute route) {
      queue.add(id, session.timeoutMs(), nowMs, route);
    }

    @Override
    public Command expireCommand(long id, Session session, long term) {
      return new Command.ExpireSession(id, session.generation(), term);
    }
  }
}
