package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.InProcessCli;
import io.quorate.member.Member;
import io.quorate.migration.etcd.snapshot.EtcdImport;
import io.quorate.migration.etcd.snapshot.RecordedSnapshots;
import io.quorate.server.RestoredState;
import io.quorate.state.codec.CorruptCheckpointException;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.storage.checkpoint.CheckpointStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** {@code quorate restore} with etcd's files. */
class EtcdRestoreTest {
  @TempDir Path dir;

  @Test
  void snapshotKeepsRevisionsLeasesAndUsers() throws Exception {
    Path snapshot = RecordedSnapshots.copy(RecordedSnapshots.WITH_AUTH, dir.resolve("snapshot.db"));

    assertThat(run("restore", snapshot)).isZero();

    assertRestored(RecordedSnapshots.WITH_AUTH);
  }

  @Test
  void revisionBumpCompactsTheSnapshotsHistory() throws Exception {
    Path snapshot = RecordedSnapshots.copy(RecordedSnapshots.WITH_AUTH, dir.resolve("snapshot.db"));
    long revision =
        RecordedSnapshots.responses(RecordedSnapshots.WITH_AUTH).path("revision").asLong();

    new CommandLineMain().withRevisionBump(1_000).restore(snapshot, dir.resolve("new"), 1);

    try (CheckpointStore store = Member.openStore(dir.resolve("new"))) {
      KeySpace keys = RestoredState.load(store).state().keys();
      assertThat(keys.revision()).isEqualTo(revision + 1_000).isEqualTo(keys.compactRevision());
    }
  }

  @Test
  void gzippedSnapshotIsRestoredIntoAnExistingDirectory() throws Exception {
    Path snapshot = RecordedSnapshots.copy(RecordedSnapshots.WITH_AUTH, dir.resolve("snapshot.db"));
    try (var out = new GZIPOutputStream(Files.newOutputStream(dir.resolve("snapshot.gz")))) {
      Files.copy(snapshot, out);
    }
    Files.createDirectory(dir.resolve("new"));

    assertThat(run("restore", dir.resolve("snapshot.gz"))).isZero();

    assertRestored(RecordedSnapshots.WITH_AUTH);
  }

  @Test
  void dataDirectoryIsRestoredWithWarning() throws Exception {
    Path database = Files.createDirectories(dir.resolve("etcd/member/snap")).resolve("db");
    RecordedSnapshots.copy(RecordedSnapshots.MEMBER_DATABASE, database);

    assertThat(run("migrate", dir.resolve("etcd"))).isOne();
    assertThat(run("restore", dir.resolve("etcd"))).isZero();

    assertRestored(RecordedSnapshots.MEMBER_DATABASE);
    assertThat(EtcdImport.read(database, 1L << 30).warnings())
        .singleElement()
        .asString()
        .contains("may lag");
  }

  @Test
  void truncatedSnapshotWritesNothing() throws IOException {
    Path snapshot = RecordedSnapshots.copy(RecordedSnapshots.WITH_AUTH, dir.resolve("snapshot.db"));
    Files.write(snapshot, Arrays.copyOf(Files.readAllBytes(snapshot), 20_000));

    assertThat(run("restore", snapshot)).isOne();

    assertThat(dir.resolve("new")).doesNotExist();
  }

  @Test
  void restoreNamesTheMemberIdAndWarnsOfTheOldCluster() throws IOException {
    Path snapshot = RecordedSnapshots.copy(RecordedSnapshots.WITH_AUTH, dir.resolve("snapshot.db"));

    assertThat(new CommandLineMain().restore(snapshot, dir.resolve("new"), 3))
        .contains("--quorate.id=3", "2 clusters");
  }

  private int run(String command, Path source) {
    return InProcessCli.run(
        new CommandLineMain(),
        command,
        source.toString(),
        "--quorate.data-dir=" + dir.resolve("new"));
  }

  private void assertRestored(String name) throws IOException, CorruptCheckpointException {
    JsonNode etcd = RecordedSnapshots.responses(name);
    try (CheckpointStore store = Member.openStore(dir.resolve("new"))) {
      KeySpace keys = RestoredState.load(store).state().keys();
      assertThat(keys.revision()).isEqualTo(etcd.path("revision").asLong());
      assertThat(keys.compactRevision()).isEqualTo(etcd.path("compactRevision").asLong());
      assertThat(keys.eventCount()).isEqualTo(etcd.path("events").size());
      assertThat(keys.leases().size()).isEqualTo(etcd.path("leases").size());
      assertThat(keys.accounts().userNames()).hasSize(etcd.path("users").size());
    }
  }
}
