package io.quorate.protocol.http.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.cluster.StopIntent;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

class SafeToStopTest {
  private long nowMs;

  @Test
  void peerThatStoppedJustBeforeTheRequestIsAwaited() {
    assertThat(await(timeMs -> timeMs > 3_000 && timeMs < 60_000)).isTrue();
    assertThat(nowMs).isEqualTo(60_000);
  }

  @Test
  void healthyClusterWaitsOnlyForFailureDetection() {
    assertThat(await(timeMs -> false)).isTrue();
    assertThat(nowMs).isEqualTo(3_500);
  }

  @Test
  void waitFailsAfter10Minutes() {
    assertThat(await(timeMs -> true)).isFalse();
    assertThat(nowMs).isEqualTo(600_000);
  }

  private boolean await(LongPredicate isNeededAt) {
    return ClusterController.awaitNotNeeded(
        () -> isNeededAt.test(nowMs) ? StopIntent.WAITING : StopIntent.STOPPING,
        () -> false,
        ms -> nowMs += ms);
  }
}
