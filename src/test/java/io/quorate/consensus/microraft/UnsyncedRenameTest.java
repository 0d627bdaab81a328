package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.wal.LogMetrics;
import io.quorate.consensus.wal.WriteAheadLog;
import io.quorate.storage.checkpoint.CheckpointFailedException;
import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.checkpoint.mvstore.MvCheckpointStore;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A rename or a write must not be relied on until it is synced. */
class UnsyncedRenameTest {
  private static final String FIRST_CHECKPOINT = "checkpoint-1.mv";

  private final SimDisk disk = new SimDisk(new Random(1), nanos -> {});

  @Test
  void repeatedRollbackSyncsTheMarkerBeforeTruncating() {
    try (var files = new SimFileSystem(disk, "test");
        var store = open(files)) {
      save(store, 1);
      disk.failsSyncAfterRename = true;
      assertThatThrownBy(() -> save(store, 2)).isInstanceOf(CheckpointFailedException.class);

      assertThat(store.latest().orElseThrow().index()).isEqualTo(1);
    }

    assertThat(latestIndex(disk.durableCopy())).isEqualTo(1);
  }

  @Test
  void markerOfAKilledProcessIsSyncedAtStartup() {
    try (var files = new SimFileSystem(disk, "test");
        var store = open(files)) {
      save(store, 1);
      disk.failsSyncAfterRename = true;
      assertThatThrownBy(() -> save(store, 2)).isInstanceOf(CheckpointFailedException.class);
    }

    long afterRestart = latestIndex(disk);

    assertThat(latestIndex(disk.durableCopy())).isEqualTo(afterRestart);
  }

  @Test
  void firstCheckpointOfAKilledProcessIsSyncedAtStartup() throws IOException {
    var killed = new SimDisk(new Random(1), nanos -> {});
    try (var files = new SimFileSystem(disk, "test");
        var store = open(files);
        var unsynced = killed.create(FIRST_CHECKPOINT)) {
      save(store, 1);
      unsynced.write(ByteBuffer.wrap(Files.readAllBytes(files.getPath(FIRST_CHECKPOINT))), 0);
    }

    assertThat(latestIndex(killed)).isEqualTo(1);

    assertThat(latestIndex(killed.durableCopy())).isEqualTo(1);
  }

  @Test
  void firstEncryptedCheckpointWithATornHeaderIsDiscarded(@TempDir Path keys) throws IOException {
    Encryption encryption = TestKeys.create(keys).encryption();
    try (var files = new SimFileSystem(disk, "test")) {
      try (var store = open(files, encryption)) {
        save(store, 1);
      }
      disk.delete("checkpoint.current");
      disk.truncate(FIRST_CHECKPOINT, 8192 + 512); // longer than a header in plain text

      try (var store = open(files, encryption)) {
        assertThat(store.latest()).isEmpty();
      }
    }
  }

  @Test
  void segmentOfAKilledProcessIsSyncedAtStartup() throws IOException {
    disk.failsSyncAfterRename = true;
    assertThatThrownBy(() -> openLog(disk)).isInstanceOf(IOException.class);

    try (var log = openLog(disk)) {
      log.append(1, 1, new byte[] {1});
      log.flush();
    }

    try (var log = openLog(disk.durableCopy())) {
      assertThat(log.lastIndex()).isEqualTo(1);
    }
  }

  private static WriteAheadLog openLog(SimDisk source) throws IOException {
    return WriteAheadLog.open(
        source, new WriteAheadLog.Options(4096, 0, 0), task -> {}, LogMetrics.NONE);
  }

  private static long latestIndex(SimDisk source) {
    try (var files = new SimFileSystem(source, "test");
        var store = open(files)) {
      return store.latest().orElseThrow().index();
    }
  }

  private static CheckpointStore open(SimFileSystem files) {
    return open(files, Encryption.NONE);
  }

  private static CheckpointStore open(SimFileSystem files, Encryption encryption) {
    return MvCheckpointStore.open(files.getPath(""), MvCheckpointStore.Limits.DEFAULT, encryption);
  }

  private static void save(CheckpointStore store, long index) {
    store.save(
        CheckpointStore.Base.NEWEST,
        edit -> new CheckpointStore.Meta(index, new byte[0], new TreeMap<>()));
  }
}
