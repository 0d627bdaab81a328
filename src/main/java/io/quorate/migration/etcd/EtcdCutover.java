package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.Migration.DigestCheck;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the cutover: freezes etcd, verifies the copy, and takes over once an operator has stopped
 * every member, because frozen members still serve reads and keep-alives. Each method resumes from
 * the replicated state, so a new leader can continue. Not thread-safe.
 */
final class EtcdCutover {
  static final String FOREIGN_ALARM =
      "etcd has a CORRUPT alarm that this migration did not raise: its data is damaged, or another"
          + " migration has frozen it; see etcdctl alarm list";

  private static final Logger LOG = LoggerFactory.getLogger(EtcdCutover.class);
  private static final long POLL_INTERVAL_MS = 25;

  private final MigrationLog log;
  private final Consumer<List<String>> problemListener;

  EtcdCutover(MigrationLog log, Consumer<List<String>> problemListener) {
    this.log = log;
    this.problemListener = problemListener;
  }

  /** Records {@link Change.Verified}, or cancels the cutover. */
  void freezeAndVerify(EtcdEndpoint source, KeyReplicator replicator) throws IOException {
    if (!log.etcd().freeze().mayBeActive()) {
      // Everything slow that can precede the freeze does.
      replicator.refreshAccounts();
      if (!isEqual(replicator)) {
        return;
      }
      if (!source.corruptAlarms().isEmpty()) {
        cancel(FOREIGN_ALARM);
        return;
      }
      replicator.catchUpTo(replicator.sourceRevision());
      log.append(new Change.Freezing(new SecureRandom().nextLong() | 1));
    }
    freeze(source);
    long revision = replicator.sourceRevision();
    replicator.catchUpTo(revision);
    replicator.importLeases();
    if (!isEqual(replicator)) {
      return;
    }
    Optional<String> violation = ShutdownMonitor.findViolation(source, log.etcd());
    if (violation.isPresent() || replicator.sourceRevision() != revision) {
      cancel(violation.orElse("etcd accepted a write after it was frozen"));
      return;
    }
    log.append(new Change.Verified(revision));
    LOG.info("etcd is frozen and its hash matches: revision={}. Stop its members.", revision);
  }

  private boolean isEqual(KeyReplicator replicator) throws IOException {
    DigestCheck result = replicator.compare();
    if (result != DigestCheck.EQUAL) {
      cancel(replicator.describe(result));
    }
    return result == DigestCheck.EQUAL;
  }

  private void freeze(EtcdEndpoint source) throws IOException {
    long alarmId = log.etcd().freeze().alarmId();
    source.activateCorruptAlarm(alarmId);
    // A paused leader may have activated the alarm after its successor deactivated it.
    if (!log.recordsAlarm(alarmId)) {
      source.deactivateCorruptAlarm(alarmId);
    }
  }

  /**
   * Takes over once every member has stopped, or cancels the cutover.
   *
   * @param confirmedStopped a live view of the operator's confirmations
   */
  void awaitShutdown(EtcdCluster cluster, Set<Long> confirmedStopped) throws IOException {
    long revision = log.keys().revision();
    try (var monitor = new ShutdownMonitor(cluster, log.etcd(), revision)) {
      while (true) {
        log.state(); // throws once the migration is abandoned
        List<String> steps = monitor.nextSteps(confirmedStopped);
        Optional<String> violation = monitor.violation();
        if (violation.isPresent()) {
          cancel(violation.get());
          return;
        }
        problemListener.accept(steps);
        if (steps.isEmpty()) {
          log.append(new Change.TakeOver());
          LOG.info("Completed the cutover from etcd: revision={}", revision);
          return;
        }
        MigrationLog.sleep(POLL_INTERVAL_MS);
      }
    }
  }

  void cancel(String reason) throws IOException {
    log.append(new Change.CancelCutover(reason));
    problemListener.accept(List.of());
    LOG.warn("Cancelled the cutover from etcd: reason={}", reason);
  }

  /** Deactivates the alarm of a cutover that was cancelled or abandoned. */
  void unfreeze(EtcdEndpoint source) throws IOException {
    source.deactivateCorruptAlarm(log.etcd().freeze().alarmId());
    log.append(new Change.Unfrozen());
    LOG.info("etcd is unfrozen and accepts writes again");
  }
}
