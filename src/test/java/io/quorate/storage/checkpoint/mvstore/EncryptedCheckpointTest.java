package io.quorate.storage.checkpoint.mvstore;

import static io.quorate.testing.TestKeys.filesContaining;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.checkpoint.CheckpointStore.Base;
import io.quorate.storage.checkpoint.CheckpointStore.Meta;
import io.quorate.storage.checkpoint.CheckpointUnreadableException;
import io.quorate.storage.checkpoint.mvstore.MvCheckpointStore.Limits;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptedCheckpointTest {
  private static final String MARKER = "top-secret";
  private static final Limits LIMITS = new Limits(10L << 30, 64 << 10);

  @TempDir Path directory;
  private final Map<String, String> expected = new TreeMap<>();
  private TestKeys keys;

  @BeforeEach
  void createKeys(@TempDir Path keyDirectory) {
    keys = TestKeys.create(keyDirectory);
  }

  private CheckpointStore open(Encryption encryption) {
    return MvCheckpointStore.open(directory, LIMITS, encryption);
  }

  /** Overwrites half of the previous save's entries, which leaves garbage in the file. */
  private void save(CheckpointStore store, int index) {
    store.save(
        Base.NEWEST,
        edit -> {
          for (int i = 200 * index; i < 200 * index + 400; i++) {
            String value = (MARKER + index).repeat(i % 200 == 0 ? 30_000 : 20);
            expected.put(MARKER + i, value);
            edit.put("map", (MARKER + i).getBytes(UTF_8), value.getBytes(UTF_8));
          }
          return new Meta(index, MARKER.getBytes(UTF_8), new TreeMap<>());
        });
  }

  private void assertRestores(Encryption encryption, long index) {
    try (CheckpointStore store = open(encryption)) {
      var found = new TreeMap<String, String>();
      store.read(
          "map", (key, value) -> found.put(new String(key, UTF_8), new String(value, UTF_8)));
      assertThat(found).isEqualTo(expected);
      assertThat(store.latest().orElseThrow().index()).isEqualTo(index);
    }
  }

  private Path file() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".mv")).findAny().orElseThrow();
    }
  }

  @Test
  void firstSaveWithAKeyLeavesNoPlainText() throws IOException {
    try (CheckpointStore store = open(Encryption.NONE)) {
      save(store, 1);
    }
    assertThat(filesContaining(directory, MARKER)).isNotEmpty();

    for (int index = 2; index <= 4; index++) {
      try (CheckpointStore store = open(keys.encryption())) {
        save(store, index);
      }
      assertThat(filesContaining(directory, MARKER)).isEmpty();
    }

    assertRestores(keys.encryption(), 4);
  }

  @Test
  void compactionMovesAnIdleCheckpointToTheNewKeyOrToPlainText() throws IOException {
    try (CheckpointStore store = open(keys.encryption())) {
      save(store, 1);
      keys.rotate();
      store.compact();
    }
    keys.retireOldKeys();
    assertRestores(keys.encryption(), 1);
    assertThatThrownBy(() -> open(Encryption.NONE))
        .hasMessageContaining("quorate.encryption.key-file is not set");

    try (CheckpointStore store = open(keys.decryptOnly())) {
      store.compact();
    }

    assertRestores(Encryption.NONE, 1);
  }

  @Test
  @Tag("campaign")
  void saveThatIsTornAnywhereLeavesThePreviousCheckpoint() throws IOException {
    Path marker = directory.resolve("checkpoint.current");
    try (CheckpointStore store = open(keys.encryption())) {
      save(store, 1);
    }
    byte[] committedMarker = Files.readAllBytes(marker);
    int committedBytes = (int) Files.size(file());
    var committed = new TreeMap<>(expected);
    try (CheckpointStore store = open(keys.encryption())) {
      save(store, 2);
    }
    byte[] complete = Files.readAllBytes(file());
    expected.clear();
    expected.putAll(committed);

    for (int length = committedBytes; length < complete.length; length += 150_001) {
      Files.write(file(), Arrays.copyOf(complete, length));
      Files.write(marker, committedMarker);
      assertRestores(keys.encryption(), 1);

      Files.write(file(), Arrays.copyOf(complete, length));
      Files.delete(marker);
      assertRestores(keys.encryption(), 1);
    }
  }

  @Test
  void modifiedLastBlockIsNotReportedAsAnOlderCheckpoint() throws IOException {
    try (CheckpointStore store = open(keys.encryption())) {
      save(store, 1);
      save(store, 2);
    }
    byte[] bytes = Files.readAllBytes(file());
    bytes[bytes.length - 1] ^= 1;
    Files.write(file(), bytes);

    assertThatThrownBy(() -> open(keys.encryption()))
        .isInstanceOf(CheckpointUnreadableException.class)
        .hasMessageContaining("failed authentication");
  }

  @Test
  void modifiedBlockIsRejected() throws IOException {
    try (CheckpointStore store = open(keys.encryption())) {
      save(store, 1);
    }
    byte[] bytes = Files.readAllBytes(file());
    bytes[bytes.length / 2] ^= 1;
    Files.write(file(), bytes);

    assertThatThrownBy(() -> assertRestores(keys.encryption(), 1))
        .isInstanceOf(CheckpointUnreadableException.class)
        .hasMessageContaining("failed authentication");
  }
}
