package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.protocol.etcd.client.EtcdEndpoint.ConnectionRefusedException;
import io.quorate.protocol.etcd.client.EtcdEndpoint.ErrorResponseException;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Member;
import io.quorate.state.Migration;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Observes a frozen etcd cluster while an operator stops it: which members still run, and whether
 * the cluster has changed after all. Two virtual threads per member poll until {@link #close}, so
 * that a call that waits for a lost quorum delays nothing. Thread-safe.
 */
final class ShutdownMonitor implements AutoCloseable {
  private static final long POLL_INTERVAL_MS = 100;

  private final EtcdMigration etcd;
  private final long frozenRevision;
  private final Map<Long, Observation> observations = new ConcurrentHashMap<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile @Nullable String violation;

  private enum Liveness {
    RUNNING,
    STOPPED,
    UNKNOWN
  }

  private record Observation(Liveness liveness, String reason) {}

  ShutdownMonitor(EtcdCluster cluster, EtcdMigration etcd, long frozenRevision) {
    this.etcd = etcd;
    this.frozenRevision = frozenRevision;
    for (Member member : etcd.members()) {
      if (member.url().isEmpty()) {
        observations.put(
            member.id(),
            new Observation(Liveness.UNKNOWN, "it has never responded at a URL of its own"));
      } else {
        EtcdEndpoint endpoint = cluster.endpoint(member.url());
        repeat(() -> observations.put(member.id(), probe(endpoint)));
        repeat(() -> checkStillFrozen(endpoint));
      }
    }
  }

  private void repeat(Runnable poll) {
    threads.add(
        Thread.startVirtualThread(
            () -> {
              try {
                while (true) {
                  poll.run();
                  MigrationLog.sleep(POLL_INTERVAL_MS);
                }
              } catch (InterruptedIOException e) {
                // The monitor is closed.
              }
            }));
  }

  private Observation probe(EtcdEndpoint endpoint) {
    try {
      if (endpoint.identify().revision() > frozenRevision) {
        violation = "etcd accepted a write after it was frozen";
      }
      return new Observation(Liveness.RUNNING, "");
    } catch (ConnectionRefusedException e) {
      return new Observation(Liveness.STOPPED, "");
    } catch (IOException e) {
      String reason = String.valueOf(e.getMessage());
      // The address may have been redirected to this cluster.
      boolean isEtcd =
          e instanceof ErrorResponseException && !reason.contains(Migration.KEYS_READ_ONLY_DETAIL);
      return new Observation(isEtcd ? Liveness.RUNNING : Liveness.UNKNOWN, reason);
    }
  }

  private void checkStillFrozen(EtcdEndpoint endpoint) {
    try {
      findViolation(endpoint, etcd).ifPresent(reason -> violation = reason);
    } catch (IOException e) {
      // The member has stopped or has no quorum, so it changes nothing.
    }
  }

  /** Returns how etcd differs from the frozen cluster that {@code etcd} describes, keys aside. */
  static Optional<String> findViolation(EtcdEndpoint endpoint, EtcdMigration etcd)
      throws IOException {
    Set<Long> alarms = endpoint.corruptAlarms();
    if (!alarms.contains(etcd.freeze().alarmId())) {
      return Optional.of("the alarm that froze etcd was disarmed");
    }
    if (alarms.size() > 1) {
      return Optional.of(EtcdCutover.FOREIGN_ALARM);
    }
    if (endpoint.authVersion().orElse(EtcdMigration.UNKNOWN_AUTH_VERSION) != etcd.authVersion()) {
      return Optional.of("etcd's users or roles changed");
    }
    Set<Long> ids = etcd.members().stream().map(Member::id).collect(Collectors.toSet());
    return endpoint.members().stream().allMatch(member -> ids.contains(member.id()))
        ? Optional.empty()
        : Optional.of("a member was added to etcd");
  }

  /** Returns why the takeover would lose a change; empty if nothing suggests that. */
  Optional<String> violation() {
    return Optional.ofNullable(violation);
  }

  /**
   * Returns the operator's next steps; none once every member has stopped.
   *
   * @param confirmed members that count as stopped unless they respond
   */
  List<String> nextSteps(Set<Long> confirmed) {
    var running = new ArrayList<String>();
    var steps = new ArrayList<String>();
    for (Member member : etcd.members()) {
      Observation seen = observations.get(member.id());
      String name = member.name().isEmpty() ? Long.toHexString(member.id()) : member.name();
      if (seen == null || seen.liveness == Liveness.RUNNING) {
        running.add(name + " (" + member.url() + ")");
      } else if (seen.liveness == Liveness.UNKNOWN && !confirmed.contains(member.id())) {
        steps.add(
            "cannot determine whether etcd member %s has stopped: %s; if it has, confirm it: POST /migration/finish with {\"stopped\":[\"%s\"]}"
                .formatted(name, seen.reason, name));
      }
    }
    if (!running.isEmpty()) {
      steps.addFirst(
          "etcd is frozen and verified: stop %s now, and make sure that nothing restarts %s"
              .formatted(String.join(", ", running), running.size() == 1 ? "it" : "them"));
    }
    return steps;
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
  }
}
