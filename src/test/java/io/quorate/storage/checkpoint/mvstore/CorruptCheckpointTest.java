package io.quorate.storage.checkpoint.mvstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.storage.checkpoint.CheckpointFailedException;
import io.quorate.storage.checkpoint.CheckpointStore.Base;
import io.quorate.storage.checkpoint.CheckpointUnreadableException;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.TestCheckpoints;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests checkpoint recovery after crashes, on full disks and from corrupt files. */
class CorruptCheckpointTest extends CheckpointStoreTestBase {
  @Test
  void discardsUncommittedDataAfterCrash() throws Exception {
    Path file = saveFirstCheckpoint();
    Files.write(file, new byte[12_345], StandardOpenOption.APPEND);
    Files.write(directory.resolve("checkpoint-2.mv"), new byte[5]);

    try (var store = open(FAST)) {
      assertThat(read(store, "tree")).hasSize(10_000);
      assertThat(directory.resolve("checkpoint-2.mv")).doesNotExist();
    }
  }

  @Test
  void findsCheckpointWithoutMarkerFile() throws Exception {
    Path file = saveFirstCheckpoint();
    byte[] committed = Files.readAllBytes(file);
    byte[] unfinished = unfinishedSave(file, Base.NEWEST);
    assertThat(unfinished.length).isGreaterThan(committed.length);

    for (int length : new int[] {committed.length, committed.length + 5_000, unfinished.length}) {
      Files.write(file, Arrays.copyOf(unfinished, length));
      if (length == committed.length) {
        Files.write(directory.resolve("checkpoint.current"), new byte[0]);
      } else {
        Files.delete(directory.resolve("checkpoint.current"));
      }
      try (var store = open(FAST)) {
        assertThat(store.latest().orElseThrow().index()).isEqualTo(1);
        assertThat(read(store, "tree")).hasSize(10_000);
        TestCheckpoints.save(
            store, meta(2), Base.NEWEST, edit -> edit.put("tree", bytes("a"), bytes("1")));
      }
      try (var store = open(FAST)) {
        assertThat(store.latest().orElseThrow().index()).isEqualTo(2);
        assertThat(read(store, "tree")).hasSize(10_001);
      }
    }
  }

  /** On a full disk, the partial file occupies space that blocked writes need. */
  @Test
  void deletesIncompleteFirstCheckpoint() throws Exception {
    Path file = directory.resolve("checkpoint-1.mv");
    byte[] unfinished = unfinishedSave(file, Base.EMPTY);

    for (int length : new int[] {0, 100, 8_192, 10_000, unfinished.length}) {
      Files.write(file, Arrays.copyOf(unfinished, length));
      try (var store = open(FAST)) {
        assertThat(store.latest()).isEmpty();
        assertThat(file).doesNotExist();
      }
    }
  }

  /** Returns the file contents that a kill in the middle of a save would leave. */
  private byte[] unfinishedSave(Path file, Base base) throws IOException {
    var contentsAtKill = new AtomicReference<byte[]>();
    try (var store = open(LOW_MEMORY)) {
      assertThatThrownBy(
              () ->
                  store.save(
                      base,
                      edit -> {
                        fill(edit, 2_000);
                        try {
                          contentsAtKill.set(Files.readAllBytes(file));
                        } catch (IOException e) {
                          throw new UncheckedIOException(e);
                        }
                        throw new IllegalStateException("killed");
                      }))
          .hasMessage("killed");
    }
    return Objects.requireNonNull(contentsAtKill.get());
  }

  @Test
  void corruptionErrorNamesFileAndRemedy() throws Exception {
    Path file = saveFirstCheckpoint();
    byte[] intact = Files.readAllBytes(file);
    var random = new Random(4711);
    int rejected = 0;

    for (int round = 0; round < 40; round++) {
      byte[] corrupted = intact.clone();
      int offset = 8_192 + random.nextInt(corrupted.length - 8_192);
      for (int i = offset; i < Math.min(offset + 64, corrupted.length); i++) {
        corrupted[i] ^= 0x55;
      }
      Files.write(file, corrupted);
      try (var store = open(FAST)) {
        assertThat(read(store, "tree")).hasSize(10_000); // the corruption hit only unused bytes
      } catch (CheckpointUnreadableException e) {
        assertThat(e)
            .hasMessageContaining(file.toString())
            .hasMessageContaining("start the member with an empty one");
        rejected++;
      }
    }
    assertThat(rejected).isGreaterThan(30);

    Files.write(file, Arrays.copyOf(intact, intact.length / 2));
    assertThatThrownBy(() -> open(FAST)).isInstanceOf(CheckpointUnreadableException.class);
  }

  /**
   * Models a file owned by root. Its data is intact, so the error must not advise moving it aside.
   */
  @Test
  void inaccessibleCheckpointIsNotReportedAsCorrupt() throws Exception {
    Path file = saveFirstCheckpoint();
    Files.delete(file);
    Files.createDirectory(file);

    assertThatThrownBy(() -> open(FAST))
        .isInstanceOf(CheckpointUnreadableException.class)
        .hasMessageContaining("Grant the user")
        .hasMessageNotContaining("start the member with an empty one");
  }

  @Test
  @Requires(Prerequisite.MOUNT)
  void saveOnFullDiskKeepsPreviousCheckpointAndCanBeRetried() throws Exception {
    Path mount = directory.resolve("small");
    Files.createDirectories(mount);
    assertThat(run("mount", "-t", "tmpfs", "-o", "size=6m", "tmpfs", mount.toString())).isZero();
    try (var store = MvCheckpointStore.open(mount.resolve("checkpoint"), FAST)) {
      TestCheckpoints.save(
          store, meta(1), Base.EMPTY, edit -> edit.put("tree", bytes("a"), bytes("1")));
      Path ballast = mount.resolve("ballast");

      for (var base : Base.values()) {
        Files.write(ballast, new byte[5 << 20]);
        assertThatThrownBy(
                () -> TestCheckpoints.save(store, meta(2), base, edit -> fill(edit, 2_000)))
            .isInstanceOf(CheckpointFailedException.class)
            .hasMessageContaining("No space left")
            .hasMessageContaining("index 1 is intact");
        assertThat(store.latest().orElseThrow().index()).isEqualTo(1);
        assertThat(read(store, "tree")).isEqualTo(Map.of("a", "1"));
        Files.delete(ballast);
      }

      TestCheckpoints.save(store, meta(3), Base.EMPTY, edit -> fill(edit, 2_000));
      assertThat(read(store, "tree")).hasSize(2_000);
    } finally {
      run("umount", mount.toString());
    }
  }

  @Test
  void saveIsRolledBackWhenMarkerUpdateFails() throws Exception {
    try (var store = open(FAST)) {
      TestCheckpoints.save(
          store, meta(1), Base.EMPTY, edit -> edit.put("tree", bytes("a"), bytes("1")));
      Path obstacle = directory.resolve("checkpoint.current.next");
      Files.createDirectories(obstacle.resolve("full"));

      for (var base : Base.values()) {
        assertThatThrownBy(
                () ->
                    TestCheckpoints.save(
                        store, meta(2), base, edit -> edit.put("tree", bytes("b"), bytes("2"))))
            .isInstanceOf(CheckpointFailedException.class)
            .hasMessageContaining("index 1 is intact");
        assertThat(store.latest().orElseThrow().index()).isEqualTo(1);
        assertThat(read(store, "tree")).isEqualTo(Map.of("a", "1"));
      }

      Files.delete(obstacle.resolve("full"));
      Files.delete(obstacle);
      TestCheckpoints.save(
          store, meta(3), Base.NEWEST, edit -> edit.put("tree", bytes("c"), bytes("3")));
      assertThat(read(store, "tree")).isEqualTo(Map.of("a", "1", "c", "3"));
    }
  }

  private Path saveFirstCheckpoint() {
    try (var store = open(FAST)) {
      TestCheckpoints.save(
          store,
          meta(1),
          Base.EMPTY,
          edit -> {
            for (int i = 0; i < 10_000; i++) {
              edit.put("tree", bytes("key" + i), bytes("value" + i));
            }
          });
    }
    return directory.resolve("checkpoint-1.mv");
  }

  private static int run(String... command) throws Exception {
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
  }
}
