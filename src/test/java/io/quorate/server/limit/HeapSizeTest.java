package io.quorate.server.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapSizeTest {
  /** The expected sizes are those that {@code -Xlog:gc+init} prints. */
  @ParameterizedTest
  @CsvSource({"256, 256", "1000, 256", "1024, 512", "3000, 1024", "8192, 4096"})
  void shenandoahRegionFollowsTheHeap(long heapMegabytes, int regionKilobytes) {
    int regionBytes =
        HeapSize.regionBytes(
            heapMegabytes << 20,
            name -> name.equals("UseShenandoahGC") ? Optional.of("true") : Optional.empty());

    assertThat(regionBytes).isEqualTo(regionKilobytes << 10);
  }

  @ParameterizedTest
  @CsvSource({
    "256, 90000, 128",
    "256, 140000, 256",
    "256, 270000, 512",
    "512, 270000, 512",
    "1024, 102400, 100",
    "1024, 530000, 1024",
    "0, 102400, 100"
  })
  void arrayIsChargedItsShareOfRegions(int regionKilobytes, int length, long kilobytes) {
    long bytes = HeapUsage.arrayBytes(length, new HeapSize(1 << 30, regionKilobytes << 10));

    assertThat(Math.ceilDiv(bytes, 1_024)).isEqualTo(kilobytes);
  }
}
