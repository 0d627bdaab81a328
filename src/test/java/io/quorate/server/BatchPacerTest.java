package io.quorate.server;

import static io.quorate.server.BatchPacer.BATCH_INTERVAL_NANOS;
import static io.quorate.server.BatchPacer.BURST_BATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

class BatchPacerTest {
  private final BatchPacer pacer = new BatchPacer();
  private final ArrayDeque<InFlightBatch> inFlight = new ArrayDeque<>();

  @Test
  void batchesBeyondTheBurstAreSpacedByTheInterval() {
    for (int i = 0; i < BURST_BATCHES; i++) {
      assertThat(start(0)).isZero();
    }

    assertThat(start(0)).isEqualTo(BATCH_INTERVAL_NANOS);
    assertThat(start(BATCH_INTERVAL_NANOS)).isEqualTo(BATCH_INTERVAL_NANOS);
    assertThat(start(3 * BATCH_INTERVAL_NANOS)).isZero();
  }

  @Test
  void batchNeverWaitsWhenNoneIsInFlight() {
    for (int i = 0; i < 2 * BURST_BATCHES; i++) {
      assertThat(start(0)).isZero();
      inFlight.clear();
    }
  }

  private long start(long nowNanos) {
    long delayNanos = pacer.onStart(inFlight, new FairWriteQueue(), nowNanos);
    inFlight.add(new InFlightBatch(1, inFlight.size()));
    return delayNanos;
  }
}
