package io.quorate.storage.checkpoint.mvstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.stream.IntStream;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ParallelScanTest {
  private static final int ENTRIES = 1_001;

  private Path file;
  private MVStore store;
  private MVMap<byte[], byte[]> map;
  private long sizeBytes;

  /** The large values are adjacent, so that one range exceeds its buffer. */
  private static int valueBytes(int entry) {
    return entry >= 500 && entry < 520 ? 300_000 : entry;
  }

  @BeforeEach
  void fill(@TempDir Path directory) {
    file = directory.resolve("map.mv");
    open();
    for (int i = 0; i < ENTRIES; i++) {
      map.put(ByteBuffer.allocate(4).putInt(i).array(), new byte[valueBytes(i)]);
      sizeBytes += valueBytes(i);
    }
    store.close();
    open();
  }

  private void open() {
    store =
        new MVStore.Builder().fileName(file.toString()).autoCommitDisabled().cacheSize(1).open();
    map =
        store.openMap(
            "map",
            new MVMap.Builder<byte[], byte[]>()
                .keyType(ExactBytesType.INSTANCE)
                .valueType(ExactBytesType.INSTANCE));
  }

  @AfterEach
  void close() {
    store.closeImmediately();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3, 8})
  void everyEntryIsVisitedOnceInKeyOrder(int threads) throws IOException {
    var keys = new ArrayList<Integer>();

    long count =
        ParallelScan.scan(
            map,
            sizeBytes,
            threads,
            (key, value) -> {
              keys.add(ByteBuffer.wrap(key).getInt());
              assertThat(value).hasSize(valueBytes(keys.getLast()));
            });

    assertThat(count).isEqualTo(ENTRIES);
    assertThat(keys).isEqualTo(IntStream.range(0, ENTRIES).boxed().toList());
  }

  @Test
  void failureOfTheVisitorLeavesTheMapReadable() throws IOException {
    var failure = new IOException("checksum mismatch");

    assertThatThrownBy(
            () ->
                ParallelScan.scan(
                    map,
                    sizeBytes,
                    3,
                    (key, value) -> {
                      throw failure;
                    }))
        .isSameAs(failure);

    assertThat(ParallelScan.scan(map, sizeBytes, 3, (key, value) -> {})).isEqualTo(ENTRIES);
  }

  @Test
  void corruptPageFailsAsOnTheCallingThread() throws IOException {
    Files.write(file, new byte[(int) Files.size(file)]);

    assertThatThrownBy(() -> ParallelScan.scan(map, sizeBytes, 3, (key, value) -> {}))
        .isInstanceOf(MVStoreException.class);
  }
}
