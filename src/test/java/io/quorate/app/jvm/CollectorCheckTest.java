package io.quorate.app.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CollectorCheckTest {
  @Test
  void parallelGcIsReportedAsUnsupported() {
    assertThat(CollectorCheck.warningFor(List.of("PS MarkSweep", "PS Scavenge"), 256 << 20))
        .get()
        .asString()
        .contains("not supported", "-XX:+UseG1GC");
  }

  @Test
  void serialGcIsReportedOnlyForALargeHeap() {
    List<String> serial = List.of("Copy", "MarkSweepCompact");

    assertThat(CollectorCheck.warningFor(serial, 1024 << 20)).isEmpty();
    assertThat(CollectorCheck.warningFor(serial, 1025 << 20)).isPresent();
    assertThat(CollectorCheck.warningFor(List.of("G1 Old Generation"), 8L << 30)).isEmpty();
  }
}
