package io.quorate.state.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.tree.Bytes;
import org.junit.jupiter.api.Test;

class CoverageTest {
  @Test
  void mergedGapsForgetNoDeletionAndSpareOtherPrefixes() {
    int count = 10 * Coverage.MAX_GAPS;
    Coverage coverage = Coverage.NONE;

    for (int i = 1; i <= count; i++) {
      coverage = coverage.withGap(new Coverage.Mark(Bytes.utf8("/jobs/" + i + "/"), i, i, i));
    }

    assertThat(coverage.gaps()).hasSizeLessThanOrEqualTo(Coverage.MAX_GAPS);
    for (int i = 1; i <= count; i++) {
      assertThat(coverage.isCompleteAfter(Bytes.utf8("/jobs/" + i + "/"), i - 1)).isFalse();
    }
    assertThat(coverage.isCompleteAfter(Bytes.utf8("/config/"), 0)).isTrue();
    assertThat(coverage.isCompleteAfter(Bytes.utf8("/"), count)).isTrue();
  }

  @Test
  void laterRuleAboveAScopeDoesNotShortenItsCoverage() {
    Coverage coverage =
        Coverage.NONE
            .withStart(new Coverage.Mark(Bytes.utf8("/config/"), 5, 5, 5))
            .withStart(new Coverage.Mark(Bytes.utf8("/"), 9, 9, 9));

    assertThat(coverage.isCompleteAfter(Bytes.utf8("/config/"), 5)).isTrue();
    assertThat(coverage.isCompleteAfter(Bytes.utf8("/"), 5)).isFalse();
  }
}
