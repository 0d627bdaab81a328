package io.quorate.app;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.app.health.QuorumHealthIndicator;
import io.quorate.migration.MigrationMonitor;
import io.quorate.migration.mirror.MirrorFollower;
import io.quorate.migration.zookeeper.MigrationService;
import io.quorate.server.Coordinator;
import io.quorate.server.GuardedClock;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.watch.WatchTable;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.Migration;
import io.quorate.state.RetentionTable;
import io.quorate.state.State;
import java.util.function.Function;
import org.springframework.stereotype.Component;

/** Registers the gauges that sample the state of the running server. */
@Component
final class ServerGauges implements MeterBinder {
  private final Coordinator coordinator;
  private final ClusterAdmin cluster;
  private final WatchTable watches;
  private final GuardedClock clock;
  private final TlsCredentials tls;
  private final AuditLogWriter audit;
  private final ClientMemoryBudget clientMemory;
  private final PinnedStates pinnedStates;
  private final MigrationMonitor migration;
  private final MirrorFollower mirror;
  private final QuorumHealthIndicator quorum;

  ServerGauges(
      Coordinator coordinator,
      ClusterAdmin cluster,
      WatchTable watches,
      GuardedClock clock,
      TlsCredentials tls,
      AuditLogWriter audit,
      ClientMemoryBudget clientMemory,
      PinnedStates pinnedStates,
      MigrationService migrations,
      MirrorFollower mirror,
      QuorumHealthIndicator quorum) {
    this.quorum = quorum;
    this.tls = tls;
    this.mirror = mirror;
    this.audit = audit;
    this.coordinator = coordinator;
    this.cluster = cluster;
    this.watches = watches;
    this.clock = clock;
    this.clientMemory = clientMemory;
    this.pinnedStates = pinnedStates;
    this.migration = migrations.monitor();
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Gauge.builder("quorate.watches", watches, WatchTable::count)
        .description("Active watches and watch streams")
        .register(registry);
    Gauge.builder("quorate.clients.held", clientMemory, ClientMemoryBudget::usedBytes)
        .description("Memory buffered for clients: request bodies, and unread responses and events")
        .baseUnit("bytes")
        .register(registry);
    for (Kind kind : Kind.values()) {
      Gauge.builder(
              "quorate.client.memory", clientMemory.memory(), memory -> memory.usedBytes(kind))
          .description("Heap that is charged to the clients of all protocols")
          .tag("kind", kind.label())
          .baseUnit("bytes")
          .register(registry);
    }
    FunctionCounter.builder(
            "quorate.streams.ended",
            clientMemory.memory(),
            memory -> (double) memory.endedStreamCount())
        .description("Stalled or waiting streams that were ended for lack of client memory")
        .register(registry);
    Gauge.builder("quorate.client.memory.limit", clientMemory.memory(), ClientMemory::limitBytes)
        .description("Heap that the data leaves for clients")
        .baseUnit("bytes")
        .register(registry);
    Gauge.builder("quorate.states.held", pinnedStates, PinnedStates::count)
        .description("Old state versions pinned for pagination, streams and large responses")
        .register(registry);
    bindIdempotencyUsage(registry, "keys", IdempotencyCache::results);
    bindIdempotencyUsage(registry, "clients", IdempotencyCache::clients);
    Gauge.builder("quorate.writes.waiting", coordinator, Coordinator::queuedWriteCount)
        .description("Writes queued for the next batch")
        .register(registry);
    Gauge.builder("quorate.log.applied", coordinator, Coordinator::appliedIndex)
        .description("Raft log index that this member has applied")
        .register(registry);
    Gauge.builder(
            "quorate.log.committed", coordinator, c -> c.replicator().membership().commitIndex())
        .description("Raft commit index known to this member")
        .register(registry);
    Gauge.builder(
            "quorate.leader", coordinator, c -> c.replicator().leadership().localLeader() ? 1 : 0)
        .description("1 if this member is the leader, otherwise 0")
        .register(registry);
    Gauge.builder("quorate.voters.unreachable", cluster, c -> c.view().unreachableVoterCount())
        .description("Voters that this member cannot reach")
        .register(registry);
    Gauge.builder("quorate.clock.difference", clock, GuardedClock::skewMs)
        .description("Clock skew between this host and the cluster time; 0 while within tolerance")
        .baseUnit("ms")
        .register(registry);
    Gauge.builder("quorate.stalled", coordinator, c -> c.stallDetector().isStalled() ? 1 : 0)
        .description("1 while this member cannot sync or apply the log")
        .register(registry);
    Gauge.builder("quorate.diverged", coordinator, c -> c.divergence().isPresent() ? 1 : 0)
        .description(
            "1 if a consistency check found that this member's state diverged from the leader's")
        .register(registry);
    Gauge.builder("quorate.migration.lag", migration, MigrationMonitor::lagTransactions)
        .description("Transactions or revisions of the migration's source that are not yet applied")
        .register(registry);
    Gauge.builder("quorate.mirror.lag", mirror, MirrorFollower::lagSeconds)
        .description("Time since this standby was caught up with its source; 0 unless leader")
        .baseUnit("seconds")
        .register(registry);
    Gauge.builder("quorate.migration.different", coordinator, ServerGauges::migrationMismatch)
        .description("1 if the data differs from that of the migration's source")
        .register(registry);
    Gauge.builder("quorate.disk.free", coordinator, c -> c.replicator().headroom().freeBytes())
        .description("Free space on the disk of the write-ahead log")
        .baseUnit("bytes")
        .register(registry);
    Gauge.builder(
            "quorate.disk.reserve", coordinator, c -> c.replicator().headroom().reserveBytes())
        .description("Free disk space below which writes that add data are rejected")
        .baseUnit("bytes")
        .register(registry);
    Gauge.builder("quorate.ready", quorum, QuorumHealthIndicator::ready)
        .description("1 if this member has a leader and is caught up, otherwise 0")
        .register(registry);
    Gauge.builder("quorate.audit.lost", audit, AuditLogWriter::droppedCount)
        .description("Events dropped from the audit log")
        .register(registry);
    Gauge.builder("quorate.tls.certificate", tls, CertificateHealthIndicator::daysLeft)
        .description("Days until this member's TLS certificate expires")
        .baseUnit("days")
        .register(registry);
    Gauge.builder(
            "quorate.tls.client.certificate.expiry",
            tls,
            CertificateHealthIndicator::clientSecondsLeft)
        .description("Seconds until the first certificate of a client in use expires")
        .baseUnit("seconds")
        .register(registry);
    Gauge.builder("quorate.tls.renewal.refused", tls, CertificateHealthIndicator::renewalRejected)
        .description("1 if the TLS files have changed but the reload was rejected")
        .register(registry);
  }

  private void bindIdempotencyUsage(
      MeterRegistry registry, String label, Function<IdempotencyCache, RetentionTable<?>> table) {
    Gauge.builder(
            "quorate.idempotency.usage.ratio",
            () -> {
              State state = coordinator.state();
              // Log time stands still without writes.
              long nowMs = Math.max(state.timeMs(), clock.wallMs());
              return table.apply(state.idempotencyCache()).usagePerMillion(state.settings(), nowMs)
                  / 1e6;
            })
        .description("Share of the capacity that entries younger than 10 min take")
        .tag("table", label)
        .register(registry);
  }

  private static int migrationMismatch(Coordinator coordinator) {
    Migration migration = coordinator.state().migration();
    return migration.isInProgress() && migration.digestCheck() == Migration.DigestCheck.DIFFERENT
        ? 1
        : 0;
  }
}
