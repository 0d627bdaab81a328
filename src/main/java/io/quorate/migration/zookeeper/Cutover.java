package io.quorate.migration.zookeeper;

import io.quorate.migration.zookeeper.Ensemble.Server;
import io.quorate.migration.zookeeper.LearnerConnection.ProbeScope;
import io.quorate.server.Coordinator;
import io.quorate.state.Command;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Step;
import io.quorate.state.Outcome;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the cutover, the last stage of a migration, in which an operator stops the ensemble's
 * servers one at a time. It names the next server to stop, detects that it has stopped, and
 * completes the migration once no write can be lost and the ensemble can no longer elect a leader.
 *
 * <p>The order matters. Without a majority of its voters the ensemble commits nothing. Its leader
 * checks for that once per tick, and then closes its connections, discarding anything it has not
 * sent. Until then it can confirm its final zxid; otherwise one server must be restarted. A server
 * that stops just before the check leaves no time for this. The leader pings every half tick and
 * checks only then, so an instruction to stop a server is published right after a ping.
 *
 * <p>A server whose state {@link ServerProbe} cannot determine counts as running when deciding
 * whether the ensemble could elect a leader. The ensemble is known to have lost its current leader
 * when that server closes the connection but keeps running.
 *
 * <p>Confined to the cutover thread, except where a method is marked thread-safe.
 */
final class Cutover {
  private static final Logger LOG = LoggerFactory.getLogger(Cutover.class);
  private static final long POLL_INTERVAL_MS = 5;

  /**
   * Time allowed for the leader to process acknowledgements that arrived before a follower stopped.
   */
  private static final long ACK_GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Time within which a leader that has only lost this connection would have been reconnected. */
  private static final long STEP_DOWN_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Coordinator coordinator;
  private final EnsembleFollower follower;
  private final Map<Server, ServerProbe> serverProbes = new HashMap<>();
  private final Set<Long> confirmedStopped = ConcurrentHashMap.newKeySet();
  private volatile List<String> problems = MigrationService.PREPARING_CUTOVER;

  /** The instruction that the leader's next ping publishes, and since when it has been due. */
  private String dueInstruction = "";

  private long dueSinceNanos;

  /** The loss of the majority that {@link #syncReply} and {@link #probeReply} refer to. */
  private long probedLossNanos;

  private @Nullable CompletableFuture<Long> syncReply;
  private @Nullable CompletableFuture<Long> probeReply;

  /** Whether the leader has replied to a probe after losing its majority. */
  private volatile boolean finalZxidConfirmed;

  /** Whether the former leader is still running but has stepped down. */
  private boolean leaderSteppedDown;

  private List<Server> previouslyRunning = List.of();

  /** The server whose shutdown cost the ensemble its majority. */
  private @Nullable Server lastStopped;

  Cutover(Coordinator coordinator, EnsembleFollower follower) {
    this.coordinator = coordinator;
    this.follower = follower;
  }

  /** Returns the operator's next step, or whatever blocks the cutover. Thread-safe. */
  List<String> problems() {
    return problems;
  }

  /**
   * Whether the ensemble's final zxid is confirmed, so that it can expire no more sessions.
   * Thread-safe.
   */
  boolean isFinalZxidConfirmed() {
    return finalZxidConfirmed;
  }

  /** Records an operator's confirmation that a server has stopped permanently. Thread-safe. */
  void confirmStopped(long id) {
    confirmedStopped.add(id);
  }

  void run() {
    try {
      while (follower.isCutoverInProgress()) {
        poll();
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      serverProbes.values().forEach(ServerProbe::close);
    }
  }

  /** Checks which servers are running and advances the cutover. */
  private void poll() {
    Ensemble ensemble = follower.ensemble();
    updateServerProbes(ensemble.voters());
    if (!serverProbes.values().stream().allMatch(ServerProbe::hasResult)) {
      return;
    }
    long now = System.nanoTime();
    List<Server> running = votersMatching(ensemble, ServerProbe::isRunning);
    List<Server> undetermined =
        votersMatching(ensemble, server -> !server.isRunning() && !server.hasStopped(now));
    if (ensemble.hasMajority(running)) {
      discardReplies();
      finalZxidConfirmed = false;
      leaderSteppedDown = false;
      lastStopped = null;
      previouslyRunning = running;
      if (follower.isInSync()) {
        publishAfterPing(describeNextStop(ensemble, running), undetermined, now);
      } else {
        dueInstruction = "";
        problems =
            List.of(
                "not in sync with the ensemble's leader: let its servers run until replication"
                    + " resumes");
      }
      return;
    }
    dueInstruction = "";
    if (lastStopped == null) {
      lastStopped =
          previouslyRunning.stream()
              .filter(server -> !running.contains(server))
              .findAny()
              .orElse(null);
    }
    long majorityLostNanos = majorityLostAtNanos(ensemble, running);
    finalZxidConfirmed = confirmFinalZxid(majorityLostNanos, now);
    leaderSteppedDown =
        !follower.isConnected() && (leaderSteppedDown || hasLeaderSteppedDown(running));
    // Ignore operator confirmations here, since they may be wrong: a leader that keeps serving has
    // a majority.
    List<Server> possiblyRunning =
        votersMatching(ensemble, server -> !server.isObservedStopped(now));
    boolean hasLeader =
        (!ensemble.isComplete() || ensemble.hasMajority(possiblyRunning)) && !leaderSteppedDown;
    if (!finalZxidConfirmed) {
      if (follower.isConnected()) {
        problems =
            List.of("waiting for the ensemble's leader to confirm its last write: let it run");
      } else {
        problems =
            List.of(
                "the ensemble's leader stopped serving before it confirmed its last write, so the"
                    + " cutover is blocked: start "
                    + serverToRestart(ensemble, running)
                    + " again; this status will name it when it can be stopped");
      }
    } else if (!running.isEmpty()) {
      problems =
          hasLeader
              ? List.of(
                  "the ensemble may still have a majority: wait until its leader resigns; if it"
                      + " does not, other servers run"
                      + describeUndetermined(undetermined))
              : List.of(describeNextStop(ensemble, running) + describeUndetermined(undetermined));
    } else if (ensemble.hasMajority(undetermined) || !ensemble.isComplete() && hasLeader) {
      problems = List.of(describeUnconfirmed(undetermined, now));
    } else if (!follower.isConnected()) {
      finish(majorityLostNanos);
    }
  }

  private void publishAfterPing(String instruction, List<Server> undetermined, long nowNanos) {
    if (!instruction.equals(dueInstruction)) {
      dueInstruction = instruction;
      dueSinceNanos = nowNanos;
    }
    if (follower.wasPingedAfter(dueSinceNanos)) {
      problems = List.of(instruction + describeUndetermined(undetermined));
    } else if (!problems.equals(MigrationService.PREPARING_CUTOVER)) {
      problems = List.of("waiting for the next heartbeat of the ensemble's leader");
    }
  }

  private void updateServerProbes(List<Server> voters) {
    serverProbes
        .entrySet()
        .removeIf(
            entry -> {
              if (!voters.contains(entry.getKey())) {
                entry.getValue().close();
                return true;
              }
              return false;
            });
    for (Server voter : voters) {
      if (!serverProbes.containsKey(voter)) {
        var serverProbe = new ServerProbe(voter);
        serverProbe.start();
        serverProbes.put(voter, serverProbe);
      }
      if (confirmedStopped.remove(voter.id())) {
        probeOf(voter).confirmStopped();
      }
    }
  }

  private ServerProbe probeOf(Server voter) {
    return Objects.requireNonNull(serverProbes.get(voter));
  }

  private List<Server> votersMatching(Ensemble ensemble, Predicate<ServerProbe> condition) {
    return ensemble.voters().stream().filter(server -> condition.test(probeOf(server))).toList();
  }

  /**
   * Returns the time at which the unreachable servers first left the ensemble without a majority.
   */
  private long majorityLostAtNanos(Ensemble ensemble, List<Server> running) {
    var remaining = new ArrayList<>(ensemble.voters());
    List<Server> unreachable =
        remaining.stream()
            .filter(server -> !running.contains(server))
            .sorted(Comparator.comparingLong(server -> probeOf(server).unreachableSinceNanos()))
            .toList();
    long nanos = 0;
    for (Server server : unreachable) {
      if (ensemble.hasMajority(remaining)) {
        remaining.remove(server);
        nanos = probeOf(server).unreachableSinceNanos();
      }
    }
    return nanos;
  }

  /**
   * Requests the final zxid in two ways, and returns whether either has a reply. A sync needs no
   * grace period, because later proposals cannot reach a majority. It is never replied to if an
   * earlier proposal cannot either, which is likely under load.
   */
  private boolean confirmFinalZxid(long majorityLostNanos, long nowNanos) {
    if (majorityLostNanos != probedLossNanos) {
      probedLossNanos = majorityLostNanos;
      discardReplies();
    }
    if (needsRequest(syncReply)) {
      syncReply = follower.probe(ProbeScope.PROPOSED);
    }
    if (nowNanos - majorityLostNanos >= ACK_GRACE_NANOS && needsRequest(probeReply)) {
      probeReply = follower.probe(ProbeScope.COMMITTED);
    }
    return hasArrived(syncReply) || hasArrived(probeReply);
  }

  private boolean needsRequest(@Nullable CompletableFuture<Long> reply) {
    return (reply == null || reply.isCompletedExceptionally()) && follower.isInSync();
  }

  private static boolean hasArrived(@Nullable CompletableFuture<Long> reply) {
    return reply != null && reply.state() == Future.State.SUCCESS;
  }

  private void discardReplies() {
    syncReply = null;
    probeReply = null;
  }

  private boolean hasLeaderSteppedDown(List<Server> running) {
    Server leader = follower.leader();
    return running.stream()
        .filter(server -> leader == null || server.equals(leader))
        .anyMatch(
            server ->
                probeOf(server).wasRunningAfter(follower.disconnectedAtNanos() + STEP_DOWN_NANOS));
  }

  private String describeUndetermined(List<Server> undetermined) {
    return undetermined.stream()
        .map(server -> "; " + server + " may be running: " + probeOf(server).reason())
        .collect(Collectors.joining());
  }

  private String describeUnconfirmed(List<Server> undetermined, long nowNanos) {
    if (undetermined.stream().anyMatch(server -> probeOf(server).isInRelocationGrace(nowNanos))) {
      return "waiting a few seconds in case a server has only changed its IP address"
          + describeUndetermined(undetermined);
    }
    if (undetermined.isEmpty()) {
      return "the ensemble's leader stopped before it resigned, and this ZooKeeper version does not"
          + " report the ensemble's membership: if \"from\" lists all servers, restart one"
          + " of them";
    }
    return "cannot determine whether the ensemble could still elect a leader, so the cutover is"
        + " blocked"
        + describeUndetermined(undetermined)
        + "; if they have stopped permanently, confirm it: POST /migration/finish with"
        + " {\"stopped\":"
        + undetermined.stream().map(Server::id).toList()
        + "}";
  }

  /** Returns a stopped server whose restart restores the majority, or helps to. */
  private Server serverToRestart(Ensemble ensemble, List<Server> running) {
    Server last = lastStopped;
    return last != null && !running.contains(last)
        ? last
        : ensemble.voters().stream()
            .filter(server -> !running.contains(server))
            .findFirst()
            .orElseThrow();
  }

  /**
   * Names the next server to stop. Followers go first, because transactions that only the leader
   * has must still be received.
   */
  private String describeNextStop(Ensemble ensemble, List<Server> running) {
    Server leader = follower.leader();
    Server next =
        running.stream()
            .filter(server -> !Objects.equals(server, leader))
            .findFirst()
            .orElseGet(running::getFirst);
    int count = ensemble.voters().size();
    if (count == 1) {
      return "the ensemble has a single server, which cannot be stopped without losing its last"
          + " writes: add a second server, or stop it and use the migrate command";
    }
    return "stop "
        + next
        + " next, and make sure that nothing restarts it; "
        + running.size()
        + " of "
        + count
        + " still run";
  }

  private void finish(long majorityLostNanos) {
    State state = coordinator.state();
    if (state.zxid() < follower.lastReceivedZxid()) {
      discardReplies(); // some received transactions did not reach this cluster's log
      return;
    }
    if (state.migration().digestCheck() == DigestCheck.DIFFERENT) {
      problems =
          List.of(
              "this cluster's tree differs from the ensemble's: restart the servers to trigger a"
                  + " full resync");
      return;
    }
    long downtimeMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - majorityLostNanos);
    var finish = new Step.Finish(state.zxid(), downtimeMs, unannouncedSessions(state));
    try {
      Outcome outcome =
          coordinator
              .submit(Submission.of(Author.CLUSTER, new Command.Migrate(finish)))
              .join()
              .outcome();
      if (outcome instanceof Outcome.Rejected rejected) {
        problems = List.of(rejected.detail());
      } else {
        LOG.info(
            "Completed the cutover from the ZooKeeper ensemble: writeDowntimeMs={}", downtimeMs);
      }
    } catch (RuntimeException e) { // retried on the next poll
      problems = List.of("this cluster is not accepting writes: " + e.getMessage());
    }
  }

  /**
   * Returns sessions for ephemeral owners that the ensemble never announced: local sessions ({@code
   * localSessionsEnabled}), which a server keeps to itself until they own a znode. Their clients
   * may reconnect and authenticate; otherwise the sessions expire.
   */
  static List<Session> unannouncedSessions(State state) {
    var owners = new LinkedHashSet<Long>();
    ZooVector.Cursor<State.OwnedPath, ZPath> cursor = state.ephemerals().cursor();
    while (cursor.next()) {
      if (state.session(cursor.key().sessionId()).isEmpty()) {
        owners.add(cursor.key().sessionId());
      }
    }
    int timeoutMs = state.settings().maxSessionTimeoutMs();
    return owners.stream()
        .map(id -> new Session(id, TransactionDecoder.passwordHash(id), timeoutMs, 0, 1))
        .toList();
  }
}
