package io.quorate.server.cluster;

import io.quorate.config.ClusterConfiguration.Finalization;
import io.quorate.consensus.Replicator.MembershipView;
import io.quorate.consensus.Replicator.Progress;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reports the members' versions and format levels, and finalizes an upgrade. Thread-safe. */
public final class ClusterUpgrade {
  private final Coordinator coordinator;
  private final MemberStatusTable statusTable;

  /**
   * The software that a member runs.
   *
   * @param version empty if it is unknown
   * @param formatLevel the highest level that it supports
   */
  public record Build(String version, int formatLevel) {
    /** Returns the running build. */
    public static Build ofVersion(String version) {
      return new Build(version, FormatLevel.NEWEST);
    }
  }

  ClusterUpgrade(Coordinator coordinator, MemberStatusTable statusTable) {
    this.coordinator = coordinator;
    this.statusTable = statusTable;
  }

  /** Sets what this member reports. Call before startup. */
  public void configure(Build build, Finalization finalization) {
    statusTable.setLocalUpgrade(
        build.formatLevel, new UpgradeStatus(build.version, finalization == Finalization.MANUAL));
  }

  /** Returns the cluster's format level, as far as this member has applied the log. */
  public int formatLevel() {
    return coordinator.state().level();
  }

  /** Returns the build of a member; empty if it has sent no recent report. */
  public Optional<Build> buildOf(int id) {
    return id == coordinator.replicator().membership().localId()
        ? Optional.of(new Build(statusTable.localUpgrade().version(), statusTable.localLevel()))
        : statusTable
            .recentReport(id)
            .map(report -> new Build(report.upgrade().version(), report.level()));
  }

  /**
   * Raises the format level to that of this build. Idempotent. Fails with {@link
   * IllegalStateException} if a member is unreachable or runs a build of another level.
   */
  public CompletableFuture<?> finalizeUpgrade() {
    return coordinator
        .read(Consistency.LINEARIZABLE)
        .thenCompose(
            state ->
                ClusterAdmin.translateFailures(
                    statusTable.syncPendingMembers(coordinator.replicator())))
        .thenCompose(synced -> raiseLevel());
  }

  private CompletableFuture<?> raiseLevel() {
    boolean isFinalized = formatLevel() == FormatLevel.NEWEST;
    MembershipView cluster = coordinator.replicator().membership();
    for (Progress progress : cluster.progress()) {
      int id = progress.member().id();
      Build build = buildOf(id).filter(reported -> progress.reachable()).orElse(null);
      if (build == null && !isFinalized) {
        throw new IllegalStateException(
            "Nothing was changed: member %d is unreachable. Start it, or remove it if it will not return."
                .formatted(id));
      }
      if (build != null && build.formatLevel != FormatLevel.NEWEST) {
        throw new IllegalStateException(
            ("Nothing was changed: member %d supports format level %d, and member %d level %d."
                    + " Upgrade all members first.")
                .formatted(id, build.formatLevel, cluster.localId(), FormatLevel.NEWEST));
      }
    }
    return isFinalized
        ? CompletableFuture.completedFuture(null)
        : coordinator.submit(
            Submission.of(Author.CLUSTER, new Command.RaiseLevel(FormatLevel.NEWEST)));
  }
}
