package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MissingWriteDetectorTest {
  private final MissingWriteDetector detector = new MissingWriteDetector();

  @Test
  void secondCheckConfirmsButARetryDoesNot() {
    assertThat(detector.onCheck(9, 5, 0)).isFalse();
    assertThat(detector.onCheck(9, 5, 10_000)).isFalse();
    assertThat(detector.onCheck(9, 5, 60_000)).isTrue();
  }

  @Test
  void checkOfAnAppliedZxidResetsTheDetection() {
    assertThat(detector.onCheck(9, 5, 0)).isFalse();
    assertThat(detector.onCheck(5, 5, 60_000)).isFalse();
    assertThat(detector.onCheck(9, 5, 120_000)).isFalse();
  }
}
