package io.quorate.server;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides, for every protocol and health check, whether this member can serve clients. A member is
 * stalled once it has been unable to sync its log, or to apply committed entries, for the stall
 * timeout. It then stops serving if the other voters form a majority, so that its clients fail
 * over. Otherwise its clients have no better member, and it only reports the stall.
 *
 * <p>Thread-safe. {@link #check} runs on the tick thread, since a stall can block the Raft thread.
 */
public final class StallDetector {
  private static final Logger LOG = LoggerFactory.getLogger(StallDetector.class);

  private final Supplier<CompletionStage<Void>> probe;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile long timeoutMs = 10_000;
  private volatile boolean stalled;
  private volatile boolean serving = true;

  // Confined to the tick thread.
  private CompletableFuture<Void> pendingProbe = CompletableFuture.completedFuture(null);
  private long probeSentAtMs;
  private long syncWaitMs;
  private long applyWaitMs;
  private long lastAppliedIndex;

  /**
   * The member's progress at one check.
   *
   * @param periodMs the scheduled time since the previous check. The elapsed time would include
   *     pauses of the whole process, which are not stalls.
   * @param isBehind whether the leader has committed entries after {@code appliedIndex}
   */
  record Sample(long nowMs, long periodMs, long appliedIndex, boolean isBehind) {}

  /**
   * @param probe see {@link io.quorate.consensus.Replicator#probe}
   */
  StallDetector(Supplier<CompletionStage<Void>> probe) {
    this.probe = probe;
  }

  public void setTimeout(Duration timeout) {
    timeoutMs = timeout.toMillis();
  }

  public boolean isStalled() {
    return stalled;
  }

  public boolean canServe() {
    return serving;
  }

  /** Adds a listener that runs whenever this member stops serving. It must not block. */
  public void addListener(Runnable onStoppedServing) {
    listeners.add(onStoppedServing);
  }

  /** Returns the error for a request that arrives while this member cannot serve. */
  public static NotAppliedException rejection() {
    return new NotAppliedException(
        NotAppliedException.Reason.STALLED,
        "this member is stalled: it cannot sync or apply the log. Use another member, and check"
            + " this member's disk");
  }

  /**
   * @param othersHadQuorumAt whether the other voters could commit at a given time or later. A
   *     blocked Raft thread receives no status reports, so the time is that of the pending probe.
   */
  void check(Sample sample, LongPredicate othersHadQuorumAt) {
    if (pendingProbe.isDone()) {
      pendingProbe = probe.get().toCompletableFuture();
      probeSentAtMs = sample.nowMs;
      syncWaitMs = 0;
    } else {
      syncWaitMs += sample.periodMs;
    }
    boolean isWaiting = sample.isBehind && sample.appliedIndex == lastAppliedIndex;
    applyWaitMs = isWaiting ? applyWaitMs + sample.periodMs : 0;
    lastAppliedIndex = sample.appliedIndex;

    boolean wasStalled = stalled;
    boolean wasServing = serving;
    stalled = Math.max(syncWaitMs, applyWaitMs) >= timeoutMs;
    serving = !stalled || !othersHadQuorumAt.test(probeSentAtMs);
    if (wasServing && !serving) {
      listeners.forEach(Runnable::run); // before logging, which may use the same disk
    }
    if (stalled && !wasStalled) {
      LOG.warn(
          "This member is stalled: syncWaitMs={}, applyWaitMs={}, serving={}. Check its disk",
          syncWaitMs,
          applyWaitMs,
          serving);
    } else if (wasStalled && !stalled) {
      LOG.info("This member is no longer stalled: applied={}", sample.appliedIndex);
    }
  }
}
