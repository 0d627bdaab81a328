package io.quorate.storage.checkpoint.mvstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.storage.checkpoint.CheckpointStore.Base;
import io.quorate.storage.checkpoint.CheckpointStore.Edit;
import io.quorate.storage.checkpoint.CheckpointUnreadableException;
import io.quorate.storage.checkpoint.mvstore.MvCheckpointStore.Limits;
import io.quorate.testing.TestCheckpoints;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MvCheckpointStoreTest extends CheckpointStoreTestBase {
  @Test
  void checkpointSurvivesReopen() {
    try (var store = open(FAST)) {
      assertThat(store.latest()).isEmpty();
      TestCheckpoints.save(
          store, meta(7), Base.EMPTY, edit -> edit.put("tree", bytes("/a"), bytes("1")));
    }

    try (var store = open(FAST)) {
      var meta = store.latest().orElseThrow();
      assertThat(meta.index()).isEqualTo(7);
      assertThat(meta.logMeta()).isEqualTo(bytes("log 7"));
      assertThat(meta.header().get("cluster")).isEqualTo(bytes("c"));
      assertThat(read(store, "tree")).isEqualTo(Map.of("/a", "1"));
      assertThat(read(store, "none")).isEmpty();
    }
  }

  @Test
  void incrementalSaveUpdatesLatestCheckpoint() {
    try (var store = open(FAST)) {
      TestCheckpoints.save(
          store,
          meta(1),
          Base.EMPTY,
          edit -> {
            edit.put("tree", bytes("a"), bytes("1"));
            edit.put("tree", bytes("b"), bytes("2"));
            edit.put("sessions", bytes("s"), bytes("3"));
          });

      TestCheckpoints.save(
          store,
          meta(2),
          Base.NEWEST,
          edit -> {
            edit.put("tree", bytes("a"), bytes("one"));
            edit.remove("tree", bytes("b"));
            edit.remove("tree", bytes("never there"));
            edit.clear("sessions");
          });
    }

    try (var store = open(FAST)) {
      assertThat(store.latest().orElseThrow().index()).isEqualTo(2);
      assertThat(read(store, "tree")).isEqualTo(Map.of("a", "one"));
      assertThat(read(store, "sessions")).isEmpty();
    }
  }

  @Test
  void abortedSaveKeepsPreviousCheckpoint() {
    try (var store = open(LOW_MEMORY)) {
      TestCheckpoints.save(
          store, meta(1), Base.EMPTY, edit -> edit.put("tree", bytes("a"), bytes("1")));

      for (var base : Base.values()) {
        assertThatThrownBy(
                () ->
                    TestCheckpoints.save(
                        store,
                        meta(2),
                        base,
                        edit -> {
                          edit.clear("tree");
                          for (int i = 0; i < 20_000; i++) {
                            edit.put("tree", bytes("k" + i), bytes("v"));
                          }
                          throw new IllegalStateException("aborted");
                        }))
            .isInstanceOf(IllegalStateException.class);
        assertThat(store.latest().orElseThrow().index()).isEqualTo(1);
        assertThat(read(store, "tree")).isEqualTo(Map.of("a", "1"));
      }
    }
  }

  @Test
  @Tag("campaign")
  void randomEditsUnderTightMemoryLimitMatchModel() {
    long seed = Long.getLong("quorate.seed", new Random().nextLong() & 0xffff_ffffL);
    System.out.println("MvCheckpointStoreTest seed " + seed + " (-Dquorate.seed=)");
    var random = new Random(seed);
    var model = new TreeMap<String, String>();
    try (var store = open(LOW_MEMORY)) {
      for (int index = 1; index <= 30; index++) {
        int edits = random.nextInt(10) == 0 ? 20_000 : random.nextInt(500);
        TestCheckpoints.save(
            store,
            meta(index),
            Base.NEWEST,
            edit -> {
              for (int i = 0; i < edits; i++) {
                String key = "key" + random.nextInt(10_000);
                if (random.nextInt(3) == 0) {
                  edit.remove("tree", bytes(key));
                  model.remove(key);
                } else {
                  String value = "value" + random.nextLong();
                  edit.put("tree", bytes(key), bytes(value));
                  model.put(key, value);
                }
              }
            });
        assertThat(read(store, "tree")).isEqualTo(model);
      }
    }
    try (var store = open(FAST)) {
      assertThat(read(store, "tree")).isEqualTo(model);
    }
  }

  /**
   * If the values stayed in one page, each update would rewrite all of them and exhaust heap and
   * disk.
   */
  @Test
  void growingValuesCauseLittleWriteAmplification() throws IOException {
    int count = 40;
    byte[] large = new byte[100_000];
    try (var file =
        CheckpointFile.create(directory.resolve("file"), new CheckpointThrottle(10L << 30))) {
      for (int i = 0; i < count; i++) {
        file.put("tree", bytes("n" + i), bytes("small"));
      }
      file.flush();

      for (int i = 0; i < count; i++) {
        file.put("tree", bytes("n" + i), large);
        file.flush();
      }

      assertThat(file.lengthBytes()).isLessThan(4L * count * large.length);
    }
  }

  /**
   * Large values are written in chunks, because MVStore would otherwise need 4 times the memory.
   */
  @Test
  void multiMegabyteValuesRoundTrip() throws IOException {
    var random = new Random(1);
    var values = new TreeMap<String, byte[]>();
    for (int i = 0; i < 4; i++) {
      values.put("large" + i, new byte[(4 << 20) * i + i]);
      random.nextBytes(values.get("large" + i));
    }
    try (var store = open(LOW_MEMORY)) {
      TestCheckpoints.save(
          store,
          meta(1),
          Base.EMPTY,
          edit -> values.forEach((key, value) -> edit.put("history", bytes(key), value)));
    }
    values.put("large3", bytes("small now"));
    values.remove("large2");
    try (var store = open(LOW_MEMORY)) {
      TestCheckpoints.save(
          store,
          meta(2),
          Base.NEWEST,
          edit -> {
            edit.remove("history", bytes("large2"));
            edit.put("history", bytes("large3"), values.get("large3"));
          });
    }
    try (var store = open(LOW_MEMORY)) {
      store.compact();
    }

    try (var store = open(FAST)) {
      var read = new TreeMap<String, byte[]>();
      store.read("history", (key, value) -> read.put(new String(key, UTF_8), value));
      assertThat(read).hasSize(3).containsAllEntriesOf(values);
      TestCheckpoints.save(store, meta(3), Base.NEWEST, edit -> edit.clear("history"));
      assertThat(read(store, "history")).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 1000000", "1000000, 1"})
  void largeEntriesAreNotCompactedAtEveryCheckpoint(int keyBytes, int valueBytes) {
    try (var store = open(LOW_MEMORY)) {
      var fileNames = new HashSet<String>();
      for (char name = 'a'; name <= 'p'; name++) {
        byte[] key = bytes(String.valueOf(name).repeat(keyBytes));
        TestCheckpoints.save(
            store, meta(name), Base.NEWEST, edit -> edit.put("tree", key, new byte[valueBytes]));
        store.compact();
        Collections.addAll(fileNames, directory.toFile().list((dir, file) -> file.endsWith(".mv")));
      }

      assertThat(fileNames).hasSizeBetween(1, 4);
    }
  }

  @Test
  @Tag("campaign")
  void fileSizeStaysWithinTwiceLiveBytes() {
    byte[] value = new byte[1_000];
    try (var store = open(FAST)) {
      for (int index = 1; index <= 60; index++) {
        int from = index * 7_919;
        TestCheckpoints.save(
            store,
            meta(index),
            Base.NEWEST,
            edit -> {
              for (int i = 0; i < 1_000; i++) {
                int number = (from + i) % 5_000;
                edit.put("tree", ByteBuffer.allocate(4).putInt(number).array(), value);
              }
            });
        assertThat(store.sizeBytes()).isLessThan(2 * 5_000 * 1_100 + (5 << 20));
      }
    }
  }

  @Test
  void replacingMostEntriesDoesNotDoubleFileSize() {
    byte[] value = new byte[10_000];
    try (var store = open(LOW_MEMORY)) {
      TestCheckpoints.save(store, meta(1), Base.EMPTY, edit -> replace(edit, 0, value));
      long initialSize = store.sizeBytes();

      assertThatThrownBy(
              () ->
                  TestCheckpoints.save(
                      store,
                      meta(2),
                      Base.NEWEST,
                      edit -> {
                        replace(edit, 1, value);
                        throw new IllegalStateException("aborted");
                      }))
          .hasMessage("aborted");
      assertThat(store.sizeBytes()).as("the aborted save leaves no data").isEqualTo(initialSize);
      assertThat(read(store, "tree")).hasSize(1_500).containsKey("0-0");

      for (int index = 3; index < 6; index++) {
        int generation = index;
        TestCheckpoints.save(
            store, meta(index), Base.NEWEST, edit -> replace(edit, generation, value));
        assertThat(store.sizeBytes()).isLessThan(initialSize * 5 / 4);
        assertThat(read(store, "tree")).hasSize(1_500).containsKey(generation + "-7");
      }
    }
    try (var store = open(FAST)) {
      assertThat(read(store, "tree")).hasSize(1_500).containsKey("5-1499");
    }
  }

  /** Models the turnover of a full history: removes all old entries, then adds as many new ones. */
  private static void replace(Edit edit, int generation, byte[] value) {
    for (int oldGeneration = 0; oldGeneration < generation; oldGeneration++) {
      for (int i = 0; i < 1_500; i++) {
        edit.remove("tree", bytes(oldGeneration + "-" + i));
      }
    }
    for (int i = 0; i < 1_500; i++) {
      edit.put("tree", bytes(generation + "-" + i), value);
    }
  }

  @Test
  void rejectsSecondOpenOfSameDirectory() {
    try (var first = open(FAST)) {
      assertThatThrownBy(() -> open(FAST))
          .isInstanceOf(CheckpointUnreadableException.class)
          .hasMessageContaining(directory.toString())
          .hasMessageContaining("in use");
      assertThat(first.latest()).isEmpty();
    }
  }

  @Test
  void saveRespectsRateLimit() {
    try (var store = open(new Limits(4L << 20, 1L << 20))) {
      long start = System.nanoTime();

      TestCheckpoints.save(store, meta(1), Base.EMPTY, edit -> fill(edit, 4_000));

      assertThat(System.nanoTime() - start).isGreaterThan(900_000_000L);
    }
  }
}
