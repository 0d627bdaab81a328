package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.tree.ZPath;
import java.net.URI;
import org.junit.jupiter.api.Test;

class StreamMergerTest {
  private final Mirror copyingKeys =
      Mirror.initial(URI.create("http://source"), ZPath.ROOT, ZPath.ROOT, "")
          .withPosition("0x5")
          .withKeyPhase(Mirror.KeyPhase.COPYING);
  private final StreamMerger merger = new StreamMerger(copyingKeys);

  @Test
  void loadedKeysAreNotAlignedWhileTheZnodesAreBehind() {
    merger.advanceZnodeWatermark(5);

    merger.onKeyProgress(9);

    assertThat(merger.areKeysAligned(copyingKeys)).isFalse();
    merger.advanceZnodeWatermark(9);
    assertThat(merger.areKeysAligned(copyingKeys)).isTrue();
  }

  @Test
  void loadedKeysAreNotAlignedWhileTheZnodesAreAhead() {
    merger.advanceZnodeWatermark(5);

    merger.onKeyProgress(3);

    assertThat(merger.areKeysAligned(copyingKeys)).isFalse();
    merger.onKeyProgress(5);
    assertThat(merger.areKeysAligned(copyingKeys)).isTrue();
  }
}
