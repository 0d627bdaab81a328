package io.quorate.app;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.backup.Archive;
import io.quorate.backup.ArchiveStatus;
import io.quorate.config.MemberConfiguration;
import io.quorate.consensus.Replicator;
import io.quorate.server.Clock;
import io.quorate.server.QuorateServer;
import io.quorate.storage.encryption.Encryption;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * This member's continuous backup archive, if {@code quorate.archive.directory} is set, with its
 * health indicator and metrics. Does not affect readiness, because the member can serve without it.
 * Closed after the server.
 */
final class MemberArchive implements HealthIndicator, MeterBinder, AutoCloseable {
  private final Optional<Archive> archive;

  MemberArchive(MemberConfiguration member, Replicator replicator, Encryption encryption) {
    archive =
        member
            .archive()
            .map(
                archive ->
                    new Archive(
                        new Archive.Options(
                            archive.location(),
                            archive.backupInterval(),
                            archive.retention(),
                            member.dataDir(),
                            member.id(),
                            encryption),
                        () -> replicator.membership().clusterId(),
                        Clock.SYSTEM));
  }

  /** Subscribes the archive to the server's changes. Must be called before the server starts. */
  void attachTo(QuorateServer server) {
    archive.ifPresent(
        present -> {
          server.setEntryListener(present.entryListener());
          present.start();
        });
  }

  /** Returns empty if archiving is disabled. */
  Optional<ArchiveStatus> status() {
    return archive.map(Archive::status);
  }

  @Override
  public Health health() {
    if (archive.isEmpty()) {
      return Health.up().withDetail("directory", "none").build();
    }
    ArchiveStatus status = archive.get().status();
    Health.Builder health =
        status
            .problem()
            .map(problem -> Health.down().withDetail("problem", problem))
            .orElseGet(Health::up)
            .withDetail("behindSeconds", status.lag().toSeconds());
    status.oldestBackup().ifPresent(time -> health.withDetail("from", time.toString()));
    status.newestBackup().ifPresent(time -> health.withDetail("newestBackup", time.toString()));
    return health.build();
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    status().ifPresent(status -> bind(status, registry));
  }

  private static void bind(ArchiveStatus status, MeterRegistry registry) {
    Gauge.builder("quorate.archive.behind", status, s -> s.lag().toMillis() / 1e3)
        .description(
            "Archive lag: how much of this member's recent uptime a restore would not cover")
        .baseUnit("seconds")
        .register(registry);
    Gauge.builder(
            "quorate.archive.backup.age",
            status,
            s ->
                s.newestBackup()
                    .map(time -> (double) Duration.between(time, Instant.now()).toSeconds())
                    .orElse(Double.NaN))
        .description("Age of the newest backup in the archive")
        .baseUnit("seconds")
        .register(registry);
    Gauge.builder("quorate.archive.size", status, ArchiveStatus::sizeBytes)
        .description("Size of this member's archive")
        .baseUnit("bytes")
        .register(registry);
    FunctionCounter.builder("quorate.archive.gaps", status, ArchiveStatus::gaps)
        .description("Gaps in the archived changes; a new backup starts after each")
        .register(registry);
    FunctionCounter.builder("quorate.archive.damaged", status, ArchiveStatus::damagedFiles)
        .description("Archive files found corrupt or missing")
        .register(registry);
  }

  @Override
  public void close() {
    archive.ifPresent(Archive::close);
  }
}
