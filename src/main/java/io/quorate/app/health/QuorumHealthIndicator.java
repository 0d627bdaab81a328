package io.quorate.app.health;

import io.quorate.app.warmup.WarmUp;
import io.quorate.consensus.Replicator;
import io.quorate.server.Coordinator;
import io.quorate.server.GuardedClock;
import io.quorate.server.LoadProgress;
import io.quorate.server.cluster.ClusterAdmin;
import java.util.Optional;
import java.util.OptionalLong;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.stereotype.Component;

/**
 * Readiness check: the member is neither stalled nor warming up, has heard from the leader recently
 * and has applied up to the leader's commit index, within {@link #MAX_LAG_ENTRIES}. After startup
 * it must also have caught up once in the current term, because entries from earlier terms are
 * applied only together with the leader's first entry, which follows them.
 */
@Component("quorum")
public final class QuorumHealthIndicator implements HealthIndicator {
  private static final long MAX_LAG_ENTRIES = 2_000;
  private static final long CAUGHT_UP_LAG_ENTRIES = 64;

  private final Coordinator coordinator;
  private final ClusterAdmin cluster;
  private final GuardedClock clock;
  private final WarmUp warmUp;
  private volatile boolean hasCaughtUp;

  public QuorumHealthIndicator(
      Coordinator coordinator, ClusterAdmin cluster, GuardedClock clock, WarmUp warmUp) {
    this.coordinator = coordinator;
    this.cluster = cluster;
    this.clock = clock;
    this.warmUp = warmUp;
  }

  /** Readiness as a gauge value: 1 or 0. */
  public int ready() {
    return health().getStatus().equals(Status.UP) ? 1 : 0;
  }

  @Override
  public Health health() {
    Optional<LoadProgress> loading = coordinator.loadProgress();
    if (loading.isPresent()) {
      return Health.outOfService().withDetail("loadedPercent", loading.get().percent()).build();
    }
    Optional<String> divergence = coordinator.divergence();
    if (divergence.isPresent()) {
      return Health.down().withDetail("diverged", divergence.get()).build();
    }
    Optional<String> levelProblem = coordinator.formatLevelProblem();
    if (levelProblem.isPresent()) {
      return Health.outOfService().withDetail("upgrade", levelProblem.get()).build();
    }
    Replicator replicator = coordinator.replicator();
    Replicator.Leadership leadership = replicator.leadership();
    OptionalLong lag = cluster.lagEntries();
    if (!hasCaughtUp && isCaughtUp(lag, leadership)) {
      hasCaughtUp = true;
    }
    boolean ready =
        hasCaughtUp
            && !warmUp.isRunning()
            && coordinator.stallDetector().canServe()
            && isAtMost(lag, MAX_LAG_ENTRIES);
    return (ready ? Health.up() : Health.outOfService())
        .withDetail("leader", leadership.leaderId())
        .withDetail("term", leadership.term())
        .withDetail("applied", coordinator.appliedIndex())
        .withDetail("lag", lag.isPresent() ? lag.getAsLong() : "unknown")
        .withDetail("stalled", coordinator.stallDetector().isStalled())
        .withDetail("warmingUp", warmUp.isRunning())
        .withDetail("clockDifferenceMs", clock.skewMs())
        .build();
  }

  private boolean isCaughtUp(OptionalLong lag, Replicator.Leadership leadership) {
    return coordinator.isCaughtUp()
        && isAtMost(lag, CAUGHT_UP_LAG_ENTRIES)
        && coordinator.state().term() == leadership.term();
  }

  /** An unknown lag exceeds every limit. */
  private static boolean isAtMost(OptionalLong lag, long maxEntries) {
    return lag.isPresent() && lag.getAsLong() <= maxEntries;
  }
}
