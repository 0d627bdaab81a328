package io.quorate.server.limit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LiveHeapMonitorTest {
  private long nowMs;
  private long usedBytes = 95;
  private long liveBytes = 95;
  private long collections;

  private final LiveHeapMonitor monitor =
      new LiveHeapMonitor(
          new HeapSize(100, 0),
          () -> nowMs,
          new LiveHeapMonitor.Jvm() {
            @Override
            protected long usedBytes() {
              return usedBytes;
            }

            @Override
            long collectionCount() {
              return collections;
            }

            @Override
            void collect() {
              usedBytes = liveBytes;
            }
          });

  @Test
  void garbageDoesNotExhaustTheHeap() {
    liveBytes = 50;
    monitor.poll();
    assertThat(monitor.poll()).isFalse();
    assertThat(usedBytes).as("no forced GC yet").isEqualTo(95);

    collections += LiveHeapMonitor.COLLECTIONS_BEFORE_CHECK;
    assertThat(monitor.poll()).isFalse();
  }

  @Test
  void exhaustedHeapRecoversAfterADeleteWithoutFurtherAllocation() {
    monitor.poll();
    collections += LiveHeapMonitor.COLLECTIONS_BEFORE_CHECK;
    assertThat(monitor.poll()).isTrue();

    liveBytes = 50;
    assertThat(monitor.poll()).isTrue();
    nowMs += LiveHeapMonitor.MIN_CHECK_INTERVAL_MS;
    assertThat(monitor.poll()).isFalse();
  }
}
