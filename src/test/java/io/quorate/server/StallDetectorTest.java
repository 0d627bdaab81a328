package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
  private CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);
  private final StallDetector detector = new StallDetector(() -> sync);
  private long nowMs;
  private long applied;
  private boolean isBehind;
  private long othersLastSeenMs = Long.MAX_VALUE;

  @Test
  void hungDiskStopsServingAtTimeoutUntilItRecovers() {
    var notifications = new AtomicInteger();
    detector.addListener(notifications::incrementAndGet);
    hangDisk();

    elapse(9);
    assertThat(detector.canServe()).isTrue();
    elapse(1);
    assertThat(detector.canServe()).isFalse();
    elapse(60);
    assertThat(notifications).hasValue(1);

    sync.complete(null);
    elapse(1);
    assertThat(detector.canServe()).isTrue();
    assertThat(detector.isStalled()).isFalse();
  }

  @Test
  void laggingMemberServesOnlyWhileItApplies() {
    isBehind = true;
    for (int i = 0; i < 5; i++) {
      applied++;
      elapse(10);
      assertThat(detector.canServe()).isTrue();
    }

    elapse(1);

    assertThat(detector.canServe()).isFalse();
  }

  @Test
  void idleMemberIsNotStalled() {
    elapse(60);

    assertThat(detector.isStalled()).isFalse();
  }

  @Test
  void stallIsOnlyReportedIfOthersHaveNoQuorum() {
    othersLastSeenMs = Long.MIN_VALUE;
    hangDisk();

    elapse(10);

    assertThat(detector.isStalled()).isTrue();
    assertThat(detector.canServe()).isTrue();
  }

  @Test
  void blockedRaftThreadStopsServingAlthoughNoReportsArrive() {
    hangDisk();
    othersLastSeenMs = nowMs;

    elapse(60);

    assertThat(detector.canServe()).isFalse();
  }

  @Test
  void processPauseIsNotAStall() {
    hangDisk();

    nowMs += 60_000;
    elapse(1);

    assertThat(detector.isStalled()).isFalse();
  }

  private void hangDisk() {
    sync = new CompletableFuture<>();
    elapse(1);
  }

  private void elapse(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nowMs += 1_000;
      detector.check(
          new StallDetector.Sample(nowMs, 1_000, applied, isBehind),
          timeMs -> timeMs <= othersLastSeenMs);
    }
  }
}
