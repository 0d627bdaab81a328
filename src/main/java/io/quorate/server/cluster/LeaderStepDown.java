package io.quorate.server.cluster;

import io.quorate.consensus.Replicator;
import io.quorate.server.Coordinator;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of a member that cannot accept writes for a local reason, or will soon
 * be unable to. Such a leader keeps sending heartbeats, so no election would replace it. Confined
 * to the tick thread.
 */
public final class LeaderStepDown {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderStepDown.class);

  private static final long RETRY_MS = 3_000;

  /** A healthy leader under load can reach the limit of its log for a moment. */
  private static final long MAX_LOG_FULL_MS = 3_000;

  private final Coordinator coordinator;
  private final BooleanSupplier isCheckpointFailing;
  private final MemberStatusTable memberStatus;
  private CompletableFuture<?> transfer = CompletableFuture.completedFuture(true);
  private long lastAttemptMs = Long.MIN_VALUE / 2;
  private long logFullMs;

  public LeaderStepDown(
      Coordinator coordinator,
      BooleanSupplier isCheckpointFailing,
      MemberStatusTable memberStatus) {
    this.coordinator = coordinator;
    this.isCheckpointFailing = isCheckpointFailing;
    this.memberStatus = memberStatus;
  }

  /**
   * @param periodMs the scheduled time since the previous call
   */
  public void tick(long nowMs, long periodMs) {
    Replicator replicator = coordinator.replicator();
    logFullMs = replicator.isLogFull() ? logFullMs + periodMs : 0;
    boolean mayTransfer = transfer.isDone() && nowMs - lastAttemptMs >= RETRY_MS;
    if (!replicator.leadership().localLeader() || !mayTransfer) {
      return;
    }
    String reason = reasonNotToLead();
    if (reason != null) {
      memberStatus
          .rules()
          .successor(replicator.membership())
          .ifPresent(id -> transferTo(id, reason, nowMs));
    }
  }

  private void transferTo(int target, String reason, long nowMs) {
    lastAttemptMs = nowMs;
    transfer = coordinator.replicator().transferLeadership(target).toCompletableFuture();
    // Last, because the log may be on the disk that hangs.
    LOG.warn("Transferring leadership: target={}, reason={}", target, reason);
  }

  private @Nullable String reasonNotToLead() {
    if (coordinator.divergence().isPresent()) {
      return "this member has diverged"; // it would spread its state
    }
    if (!coordinator.stallDetector().canServe()) {
      return "this member is stalled";
    }
    if (!coordinator.replicator().headroom().hasReserve()) {
      return "this member is low on disk space";
    }
    if (isCheckpointFailing.getAsBoolean()) {
      return "this member cannot write a checkpoint";
    }
    return logFullMs >= MAX_LOG_FULL_MS ? "this member's log is waiting for a checkpoint" : null;
  }
}
