package io.quorate.storage.checkpoint.mvstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckpointFileTest {
  private static final int SMALL_ENTRIES = 5_000;
  private static final int LARGE_ENTRIES = 20;

  @ParameterizedTest
  @CsvSource({"4, 100000", "100000, 4"})
  void largeEntriesAfterSmallOnesCountAsUnsaved(int keyBytes, int valueBytes, @TempDir Path dir)
      throws IOException {
    try (var file = CheckpointFile.create(dir.resolve("file"), new CheckpointThrottle(1L << 40))) {
      for (int i = 0; i < SMALL_ENTRIES; i++) {
        file.put("map", key(i, Integer.BYTES), new byte[10]);
      }
      file.flush();

      for (int i = 1; i <= LARGE_ENTRIES; i++) {
        file.put("map", key(SMALL_ENTRIES + i, keyBytes), new byte[valueBytes]);

        assertThat(file.unsavedBytes()).isGreaterThanOrEqualTo((long) i * (keyBytes + valueBytes));
      }
    }
  }

  private static byte[] key(int number, int length) {
    return ByteBuffer.allocate(length).putInt(number).array();
  }
}
