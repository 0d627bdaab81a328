package io.quorate.migration.etcd;

import io.quorate.migration.FollowerLoop;
import io.quorate.migration.MigrationMonitor;
import io.quorate.migration.etcd.MigrationLog.SupersededException;
import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.protocol.etcd.client.EtcdEndpoint.CompactedException;
import io.quorate.server.Coordinator;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.EtcdMigration.Member;
import io.quorate.state.Migration;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Stage;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs an {@link EtcdMigration} while this member is the leader. What to do next follows from
 * the replicated state, so the work resumes after any failure on either side.
 *
 * <p>Runs on the virtual thread {@code quorate-migration-etcd}, which polls every 500 ms when idle.
 */
public final class EtcdFollower implements MigrationMonitor.Follower, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdFollower.class);
  private static final long RETRY_MS = 250;

  /** Limit on the backoff between copies, each of which makes etcd send a snapshot. */
  private static final long MAX_COPY_BACKOFF_MS = 60_000;

  private static final long LAG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAINTENANCE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A cutover that keeps failing for this long is cancelled, so that etcd does not stay frozen. */
  private static final long CUTOVER_RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final String V2_ADVICE =
      ". v2 keys are not migrated, and Quorate serves only v3: list them with"
          + " \"ETCDCTL_API=2 etcdctl ls -r\", and move their applications to v3 before the cutover";

  private final Coordinator coordinator;
  private final EtcdConnector connector;
  private final SnapshotDownloader downloader;
  private final FollowerLoop loop =
      new FollowerLoop(
          Thread.ofVirtual().name("quorate-migration-etcd"), this::step, RETRY_MS, this::onError);
  private final Set<Long> confirmedStopped = ConcurrentHashMap.newKeySet();
  private volatile List<String> problems = List.of();
  private volatile List<String> warnings = List.of();
  private volatile long sourceRevision;

  /**
   * Creates a follower that is idle until {@link #start}.
   *
   * @param directory where etcd's snapshot is stored while it is read
   */
  public EtcdFollower(Coordinator coordinator, EtcdConnector connector, Path directory) {
    this(coordinator, connector, directory, Encryption.NONE);
  }

  /** Creates a follower that encrypts etcd's snapshot while it is on disk. */
  public EtcdFollower(
      Coordinator coordinator, EtcdConnector connector, Path directory, Encryption encryption) {
    this.coordinator = coordinator;
    this.connector = connector;
    downloader = new SnapshotDownloader(directory, encryption);
  }

  public void start() {
    try {
      downloader.deleteFile();
    } catch (IOException e) {
      LOG.warn("Cannot delete the snapshot file of an interrupted migration from etcd", e);
    }
    loop.start();
  }

  @Override
  public long lagTransactions() {
    return hasWork() && coordinator.state().migration().isFollowingEtcd()
        ? Math.max(0, sourceRevision - coordinator.state().keys().revision())
        : 0;
  }

  @Override
  public List<String> problems() {
    return hasWork() ? problems : List.of();
  }

  @Override
  public List<String> warnings() {
    return hasWork() ? warnings : List.of();
  }

  @Override
  public void confirmStopped(long id) {
    confirmedStopped.add(id);
  }

  private boolean hasWork() {
    Migration migration = coordinator.state().migration();
    EtcdMigration etcd = migration.etcd();
    return etcd != null
        && (migration.isInProgress() || mustUnfreeze(migration, etcd))
        && coordinator.replicator().leadership().localLeader();
  }

  /** An abandoned migration must not leave etcd frozen. */
  private static boolean mustUnfreeze(Migration migration, EtcdMigration etcd) {
    return migration.stage() == Stage.ABANDONED && etcd.freeze().mayBeActive();
  }

  private long step() {
    if (coordinator.loadProgress().isPresent()) {
      return FollowerLoop.IDLE_POLL_MS;
    }
    if (hasWork()) {
      lead();
    } else {
      problems = List.of();
      warnings = List.of();
      confirmedStopped.clear();
    }
    return coordinator.state().migration().locksOutEtcdClients()
        ? RETRY_MS
        : FollowerLoop.IDLE_POLL_MS;
  }

  private void lead() {
    try {
      var log = new MigrationLog(coordinator, this::setProblem);
      Migration.Source source = log.state().migration().source();
      try (EtcdCluster cluster = connector.open(source, log.etcd().tls(), log.etcd().clusterId())) {
        new Session(log, cluster, List.of(source.clients().split(","))).run();
      }
    } catch (IOException e) {
      report(String.valueOf(e.getMessage()));
    }
  }

  private void onError(Throwable error) {
    LOG.error("Replication from etcd failed", error);
    setProblem(error.toString());
  }

  private void setProblem(String problem) {
    problems = problem.isEmpty() ? List.of() : List.of(problem);
  }

  private void report(String problem) {
    if (hasWork() && !problems.contains(problem) && !Thread.currentThread().isInterrupted()) {
      LOG.info("Replication from etcd is interrupted: reason={}", problem);
    }
    setProblem(problem);
  }

  /** The work under one claim. */
  private final class Session {
    private final MigrationLog log;
    private final EtcdCluster cluster;
    private final SourceMembers members;
    private final EtcdCutover cutover;
    private int failures;
    private int copies;
    private boolean needsCopy;
    private long stalledRevision;
    private long lastProgressNanos = System.nanoTime();

    Session(MigrationLog log, EtcdCluster cluster, List<String> urls) {
      this.log = log;
      this.cluster = cluster;
      members = new SourceMembers(cluster, urls);
      cutover = new EtcdCutover(log, steps -> problems = steps);
    }

    void run() throws IOException {
      sourceRevision = 0;
      problems = List.of();
      while (hasWork()) {
        try {
          advance();
        } catch (SupersededException | InterruptedIOException e) {
          throw e;
        } catch (IOException e) {
          onFailure(e);
        }
      }
    }

    private void onFailure(IOException failure) throws IOException {
      failures++;
      needsCopy |= failure instanceof CompactedException;
      if (failure instanceof KeyReplicator.WatchStalledException stall) {
        needsCopy |= stall.revision == stalledRevision;
        stalledRevision = stall.revision;
      }
      String reason = String.valueOf(failure.getMessage());
      if (log.stage() != Stage.TAKING_OVER) {
        lastProgressNanos = System.nanoTime();
        report(
            log.etcd().freeze().mayBeActive()
                ? "etcd may still be frozen: "
                    + reason
                    + "; start its members, or run etcdctl alarm disarm"
                : reason);
      } else if (needsCopy || System.nanoTime() - lastProgressNanos > CUTOVER_RETRY_NANOS) {
        cutover.cancel(reason);
        return;
      } else {
        report("the copy is not verified yet, so let etcd run: " + reason);
      }
      MigrationLog.sleep(RETRY_MS);
    }

    private void advance() throws IOException {
      EtcdMigration etcd = log.etcd();
      if (log.stage() == Stage.TAKING_OVER && etcd.freeze().isVerified()) {
        cutover.awaitShutdown(cluster, confirmedStopped);
        confirmedStopped.clear();
        return;
      }
      EtcdEndpoint source = members.connect(etcd.members(), failures);
      if (log.stage() != Stage.TAKING_OVER && etcd.freeze().mayBeActive()) {
        cutover.unfreeze(source);
        problems = List.of();
        return;
      }
      if (log.stage() != Stage.TAKING_OVER) {
        checkForV2(source);
      }
      try (var replicator = new KeyReplicator(log, source, downloader)) {
        if (log.stage() == Stage.COPYING || needsCopy) {
          copy(replicator);
        }
        sourceRevision = replicator.sourceRevision();
        replicator.catchUpTo(sourceRevision); // a problem is solved only once the watch delivers
        problems = List.of();
        follow(source, replicator);
        if (!log.etcd().freeze().mayBeActive()) {
          updateMembers(source);
        }
        cutover.freezeAndVerify(source, replicator);
      }
    }

    private void checkForV2(EtcdEndpoint source) {
      List<String> current;
      try {
        current =
            source.servesV2()
                ? List.of(source.url() + " serves the v2 API" + V2_ADVICE)
                : List.of();
      } catch (IOException e) {
        current =
            List.of(
                "cannot determine whether etcd serves the v2 API ("
                    + e.getMessage()
                    + ")"
                    + V2_ADVICE);
      }
      if (!current.equals(warnings)) {
        current.forEach(warning -> LOG.warn("Importing from etcd: {}", warning));
      }
      warnings = current;
    }

    private void copy(KeyReplicator replicator) throws IOException {
      long backoffMs =
          copies == 0 ? 0 : Math.min(MAX_COPY_BACKOFF_MS, RETRY_MS << Math.min(copies, 10));
      for (long waitedMs = 0; waitedMs < backoffMs; waitedMs += RETRY_MS) {
        log.state(); // throws once the migration is abandoned
        MigrationLog.sleep(RETRY_MS);
      }
      copies++;
      problems = List.of();
      replicator.copy();
      needsCopy = false;
    }

    /** Replicates until an operator starts the cutover. */
    private void follow(EtcdEndpoint source, KeyReplicator replicator) throws IOException {
      long nextLagNanos = System.nanoTime();
      long nextMaintenanceNanos = nextLagNanos;
      while (log.stage() == Stage.FOLLOWING) {
        replicator.poll(Long.MAX_VALUE);
        long now = System.nanoTime();
        lastProgressNanos = now;
        if (now - nextLagNanos >= 0) {
          sourceRevision = replicator.sourceRevision();
          replicator.catchUpTo(sourceRevision);
          nextLagNanos = System.nanoTime() + LAG_INTERVAL_NANOS;
        }
        if (now - nextMaintenanceNanos >= 0) {
          maintain(source, replicator);
          nextMaintenanceNanos = System.nanoTime() + MAINTENANCE_INTERVAL_NANOS;
        }
      }
    }

    private void maintain(EtcdEndpoint source, KeyReplicator replicator) throws IOException {
      boolean wasCompacted = replicator.followCompaction();
      replicator.pruneLeases();
      replicator.followAuthentication();
      if (log.etcd().members().stream().anyMatch(member -> member.url().isEmpty())) {
        updateMembers(source);
      }
      DigestCheck check = log.state().migration().digestCheck();
      if (check == DigestCheck.UNKNOWN || check == DigestCheck.DIFFERENT && wasCompacted) {
        check = replicator.compare();
      }
      setProblem(check == DigestCheck.EQUAL ? "" : replicator.describe(check));
    }

    private void updateMembers(EtcdEndpoint source) throws IOException {
      List<Member> current = members.discover(source, log.etcd().members());
      if (!current.equals(log.etcd().members())) {
        log.append(new Change.SetMembers(current));
      }
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
