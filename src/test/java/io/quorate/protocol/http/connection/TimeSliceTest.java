package io.quorate.protocol.http.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TimeSliceTest {
  private static final long MS = 1_000_000;

  private long nowNanos = 10_000 * MS;

  @Test
  void fewThreadsOnlyYield() {
    assertThat(TimeSlice.pauseNanos(10 * MS, 2, 2)).isEqualTo(1);
  }

  /**
   * Other threads had the CPU meanwhile, so a client that waits for its writes must not be paused
   * as well.
   */
  @Test
  void waitTimeDoesNotCountTowardsSlice() {
    var slice = new TimeSlice();
    slice.bindToCurrentThread();
    var written = new CompletableFuture<Long>();
    Thread waiter = Thread.currentThread();
    Thread.startVirtualThread(
        () -> {
          await()
              .until(
                  () ->
                      written.getNumberOfDependents() > 0
                          && waiter.getState() != Thread.State.RUNNABLE);
          written.complete(System.nanoTime());
        });

    long writtenAtNanos = RequestThread.await(written);

    assertThat(slice.usedNanos()).isLessThanOrEqualTo(System.nanoTime() - writtenAtNanos);
  }

  @Test
  void pausesGrowOnlyWhileAThreadKeepsUsingUpSlices() {
    var pausesMs = new ArrayList<Long>();
    var slice = new TimeSlice(() -> nowNanos, nanos -> pausesMs.add(nanos / MS));

    whileOthersAreThrottled(
        4 * Runtime.getRuntime().availableProcessors(),
        () -> {
          useUp(slice);
          useUp(slice);
          slice.restart();
          useUp(slice);
          nowNanos += 1_000 * MS;
          useUp(slice);
        });

    assertThat(pausesMs).containsExactly(10L, 20L, 40L, 10L);
  }

  private void whileOthersAreThrottled(int count, Runnable action) {
    if (count == 0) {
      action.run();
    } else {
      useUp(new TimeSlice(() -> nowNanos, nanos -> whileOthersAreThrottled(count - 1, action)));
    }
  }

  private void useUp(TimeSlice slice) {
    nowNanos += 10 * MS;
    slice.throttle();
  }

  @Test
  void manyThreadsShareTwoThirdsOfCpu() {
    long pause = TimeSlice.pauseNanos(1 * MS, 100, 2);

    assertThat(100.0 * MS / (MS + pause) / 2).isBetween(0.6, 0.7);
    assertThat(TimeSlice.pauseNanos(10 * MS, 10_000, 2)).isEqualTo(1_000 * MS);
  }
}
