package io.quorate.server.cluster;

import io.quorate.consensus.Replicator;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader, raises the cluster's {@link FormatLevel} as far as {@link QuorumRules#targetLevel}
 * allows. On every member, logs the remedy while the level stays below the minimum. Confined to the
 * tick thread.
 */
public final class LevelRaiser {
  private static final Logger LOG = LoggerFactory.getLogger(LevelRaiser.class);

  /** Long enough for the leader to get the members' reports. */
  private static final long FIRST_WARNING_MS = 2 * MemberStatusTable.MAX_REPORT_AGE_MS;

  private static final long WARNING_PERIOD_MS = 60_000;

  private final Coordinator coordinator;
  private final QuorumRules rules;
  private final Clock clock;
  private CompletableFuture<?> raise = CompletableFuture.completedFuture(true);
  private long nextWarningAtMs = Long.MAX_VALUE;

  public LevelRaiser(Coordinator coordinator, QuorumRules rules, Clock clock) {
    this.coordinator = coordinator;
    this.rules = rules;
    this.clock = clock;
  }

  public void tick() {
    State state = coordinator.state();
    if (state.level() < FormatLevel.NEWEST) {
      maybeRaise(state);
      maybeWarn();
    }
  }

  private void maybeRaise(State state) {
    Replicator.Leadership leadership = coordinator.replicator().leadership();
    // A leader that is still replaying its log would take an existing cluster for a new one.
    boolean hasReplayedLog = state.term() == leadership.term();
    boolean isActingLeader = leadership.localLeader() && coordinator.divergence().isEmpty();
    if (!isActingLeader || !hasReplayedLog || !raise.isDone()) {
      return;
    }
    int target = rules.targetLevel(coordinator.replicator().membership(), state);
    if (target > state.level()) {
      // The result is discarded because it references a state.
      raise =
          coordinator
              .submit(Submission.of(Author.CLUSTER, new Command.RaiseLevel(target)))
              .thenRun(() -> {});
    }
  }

  private void maybeWarn() {
    Optional<String> problem = coordinator.formatLevelProblem();
    if (problem.isEmpty()) {
      return;
    }
    long nowMs = clock.monotonicMs();
    if (nextWarningAtMs == Long.MAX_VALUE) {
      nextWarningAtMs = nowMs + FIRST_WARNING_MS;
    } else if (nowMs >= nextWarningAtMs) {
      nextWarningAtMs = nowMs + WARNING_PERIOD_MS;
      LOG.error(
          "Not serving clients: olderMembers={}; {}",
          rules.reachableOlderMembers(coordinator.replicator().membership()),
          problem.get());
    }
  }
}
