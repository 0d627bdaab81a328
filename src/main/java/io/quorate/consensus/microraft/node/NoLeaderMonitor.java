package io.quorate.consensus.microraft.node;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Produces a warning when no leader has been known for 3 election timeouts, and repeats it once a
 * minute.
 *
 * <p>Confined to the Raft thread.
 */
public final class NoLeaderMonitor {
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final String REPLACED_REMEDY =
      "If voters were replaced in this member's absence, update its quorate.members and restart it.";
  private static final String UNJOINED_REMEDY =
      ", because this member has no data and belongs to no cluster yet. An existing cluster must add"
          + " it. A new one needs all voters running with the same quorate.members, and"
          + " quorate.bootstrap=true on the one with the lowest ID";

  private final BooleanSupplier hasJoinedCluster;
  private final long warnAfterNanos;
  private long lastLeaderSeenNanos;
  private long lastWarningNanos;
  private boolean warned;

  public NoLeaderMonitor(
      Duration electionTimeout, long nowNanos, BooleanSupplier hasJoinedCluster) {
    this.hasJoinedCluster = hasJoinedCluster;
    warnAfterNanos = 3 * electionTimeout.toNanos();
    lastLeaderSeenNanos = nowNanos;
  }

  /**
   * Returns the warning to log, if one is due.
   *
   * @param leaderId 0 if no leader is known
   * @param unreachableVoters evaluated only when a warning is due
   */
  public Optional<String> check(
      long nowNanos, int leaderId, Supplier<List<String>> unreachableVoters) {
    if (leaderId != 0) {
      lastLeaderSeenNanos = nowNanos;
      warned = false;
      return Optional.empty();
    }
    long leaderlessNanos = nowNanos - lastLeaderSeenNanos;
    if (leaderlessNanos < warnAfterNanos
        || (warned && nowNanos - lastWarningNanos < WARNING_INTERVAL_NANOS)) {
      return Optional.empty();
    }
    warned = true;
    lastWarningNanos = nowNanos;
    return Optional.of(
        "No leader for "
            + TimeUnit.NANOSECONDS.toSeconds(leaderlessNanos)
            + " s: writes and linearizable reads are rejected"
            + explain(unreachableVoters.get()));
  }

  private String explain(List<String> unreachable) {
    String notHeardFrom = unreachable.isEmpty() ? "" : ". Voters not heard from: " + unreachable;
    if (!hasJoinedCluster.getAsBoolean()) {
      return UNJOINED_REMEDY + notHeardFrom;
    }
    return unreachable.isEmpty()
        ? ", although all voters are reachable. If this persists, their cluster may not include"
            + " this member. "
            + REPLACED_REMEDY
            + " If it was removed, stop it"
        : " until a majority of the voters can reach each other. "
            + REPLACED_REMEDY
            + " If this member was removed, stop it"
            + notHeardFrom;
  }
}
