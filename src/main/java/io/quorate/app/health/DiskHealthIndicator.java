package io.quorate.app.health;

import io.quorate.config.MemberConfiguration;
import io.quorate.consensus.Replicator.DiskHeadroom;
import io.quorate.server.Coordinator;
import io.quorate.server.cluster.ClusterAdmin;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.stereotype.Component;

/**
 * Reports DOWN while this member is stalled, cannot write a checkpoint or is low on disk space. Low
 * space does not affect readiness: reads and deletes still work, and deletes may be what frees
 * space.
 */
@Component("disk")
final class DiskHealthIndicator implements HealthIndicator {
  private final Coordinator coordinator;
  private final ClusterAdmin cluster;
  private final MemberConfiguration configuration;

  DiskHealthIndicator(
      Coordinator coordinator, ClusterAdmin cluster, MemberConfiguration configuration) {
    this.cluster = cluster;
    this.coordinator = coordinator;
    this.configuration = configuration;
  }

  @Override
  public Health health() {
    DiskHeadroom disk = coordinator.replicator().headroom();
    boolean stalled = coordinator.stallDetector().isStalled();
    boolean checkpointFailing = cluster.isCheckpointFailing();
    Health.Builder health =
        (disk.hasReserve() && !stalled && !checkpointFailing ? Health.up() : Health.down())
            .withDetail("directory", configuration.dataDir().toString())
            .withDetail("freeBytes", disk.freeBytes())
            .withDetail("reserveBytes", disk.reserveBytes());
    if (disk.logMissing()) {
      health.withDetail(
          "action",
          "The data directory was deleted or its volume was detached, so all writes are rejected."
              + " See \"A data directory that was deleted\" in docs/operating/recovery.md before"
              + " you stop this member.");
    } else if (!disk.hasReserve()) {
      health.withDetail(
          "action",
          coordinator.lacksDiskSpace()
              ? "Writes that add data are rejected. Free up disk space or delete data; writes then resume"
                  + " automatically."
              : "Free up disk space, or this member will fall behind the others.");
    } else if (stalled) {
      health.withDetail(
          "action",
          "This member cannot sync or apply the log. Check its disk; it recovers automatically.");
    } else if (checkpointFailing) {
      health.withDetail(
          "action",
          "This member cannot write a checkpoint, so its log keeps growing. See its log, and check its disk.");
    }
    return health.build();
  }
}
