package io.quorate.migration.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.EnsembleDigest;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Prerequisite;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the import and export of data directories against ZooKeeper's own writers and readers. */
class ZooKeeperDataDirectoryTest {
  private static final ZPath CONFIG = ZPath.of("/zookeeper/config");

  @TempDir Path dir;

  @Test
  void restoresTreeFromSnapshotAndLaterLogs() throws Exception {
    var server = writeDataDirectory(11);

    State state = ZooKeeperDataDirectory.read(dir, dir);

    assertThat(EnsembleDigest.of(state.tree())).isEqualTo(server.tree.getTreeDigest());
    assertThat(state.sessions().size()).isEqualTo(server.sessions.size());
    assertThat(state.zxid()).isEqualTo((5L + 65_536) << 32);
  }

  @Test
  void missingLogIsDetected() throws Exception {
    writeDataDirectory(12);
    Path log =
        dir.resolve("version-2/log.500000065"); // the first of the two logs after the snapshot

    assertThat(Files.deleteIfExists(log)).isTrue();
    Files.move(dir.resolve("version-2/log.5000000c9"), log);

    assertThatThrownBy(() -> ZooKeeperDataDirectory.read(dir, dir))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("gap in the ensemble's transactions between");
  }

  /** Simulates a power failure. A ZooKeeper server also falls back to the previous snapshot. */
  @ParameterizedTest
  @ValueSource(strings = {"zeros", "a byte", "half", "a length", "nothing"})
  void corruptSnapshotFallsBackToPreviousSnapshot(String corruption) throws Exception {
    var server = writeDataDirectory(16);
    Path intactSnapshot = dir.resolve("version-2/snapshot.500000064");
    byte[] bytes = Files.readAllBytes(intactSnapshot);
    switch (corruption) {
      case "zeros" -> Arrays.fill(bytes, bytes.length / 2, bytes.length, (byte) 0);
      case "a byte" -> bytes[bytes.length / 2] ^= 0x55;
      case "half" -> bytes = Arrays.copyOf(bytes, bytes.length / 2);
      case "a length" -> Arrays.fill(bytes, bytes.length / 2, bytes.length / 2 + 4, (byte) 0x7f);
      default -> bytes = new byte[0];
    }
    Files.write(dir.resolve("version-2/snapshot.500000065"), bytes);

    State state = ZooKeeperDataDirectory.read(dir, dir);

    assertThat(EnsembleDigest.of(state.tree())).isEqualTo(server.tree.getTreeDigest());
  }

  /** A ZooKeeper 3.4 server may never have taken a snapshot. */
  @Test
  void completeLogsSufficeWithoutSnapshot() throws Exception {
    var server = writeDataDirectory(17);
    Files.delete(dir.resolve("version-2/snapshot.500000064"));

    State state = ZooKeeperDataDirectory.read(dir, dir);

    assertThat(EnsembleDigest.of(state.tree())).isEqualTo(server.tree.getTreeDigest());
  }

  @Test
  void incompleteLogsWithoutSnapshotAreRejected() throws Exception {
    writeDataDirectory(18);
    Files.delete(dir.resolve("version-2/snapshot.500000064"));
    Files.delete(dir.resolve("version-2/log.500000001"));

    assertThatThrownBy(() -> ZooKeeperDataDirectory.read(dir, dir))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("no log begins with the first transaction");
  }

  /** Covers an ensemble that ran with a raised {@code jute.maxbuffer}. */
  @Test
  void importRaisesMaxDataSizeToLargestZnode() throws Exception {
    var server = new DataTreeRig(new Random(19));
    File versionDir = Files.createDirectories(dir.resolve("version-2")).toFile();
    server.tree.setData("/", new byte[3 << 20], 1, server.zxid(), 1);
    new FileSnap(versionDir)
        .serialize(
            server.tree,
            new ConcurrentHashMap<>(),
            new File(versionDir, "snapshot.500000000"),
            true);

    State state = ZooKeeperDataDirectory.read(dir, dir);

    assertThat(state.settings().maxDataBytes()).isEqualTo(3 << 20);
  }

  @Test
  void corruptLogRecordIsNotTreatedAsEndOfLog() throws Exception {
    writeDataDirectory(14);
    Path log = dir.resolve("version-2/log.5000000c9"); // the newest
    byte[] bytes = Files.readAllBytes(log);
    bytes[60] ^= 1;
    Files.write(log, bytes);

    assertThatThrownBy(() -> ZooKeeperDataDirectory.read(dir, dir))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("is corrupt after zxid 0x5000000c8");
  }

  @Test
  void directoryWithoutLogsRequiresLogDir() throws Exception {
    writeDataDirectory(15);
    Path logs = Files.createDirectories(dir.resolve("logs/version-2"));
    for (String log : List.of("log.500000001", "log.500000065", "log.5000000c9")) {
      Files.move(dir.resolve("version-2").resolve(log), logs.resolve(log));
    }

    assertThatThrownBy(() -> ZooKeeperDataDirectory.read(dir, null))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("name the server's dataLogDir");
    assertThat(ZooKeeperDataDirectory.read(dir, dir.resolve("logs")).tree().size()).isPositive();
  }

  /** Old logs remain in {@code dataDir} after an operator sets a separate {@code dataLogDir}. */
  @Test
  void directoryWithStaleLogsRequiresLogDir() throws Exception {
    writeDataDirectory(20);
    Path logs = Files.createDirectories(dir.resolve("logs/version-2"));
    for (String log : List.of("log.500000001", "log.500000065", "log.5000000c9")) {
      Files.copy(dir.resolve("version-2").resolve(log), logs.resolve(log));
    }
    Files.delete(dir.resolve("version-2/log.500000065"));
    Files.delete(dir.resolve("version-2/log.5000000c9"));
    Path snapshot = dir.resolve("version-2/snapshot.500000064");
    Files.copy(snapshot, dir.resolve("version-2/snapshot.500000070"));

    assertThatThrownBy(() -> ZooKeeperDataDirectory.read(dir, null))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("ends before the newest snapshot", "name the server's dataLogDir");
    Files.delete(dir.resolve("version-2/snapshot.500000070"));
    assertThat(ZooKeeperDataDirectory.read(dir, dir.resolve("logs")).tree().size()).isPositive();
  }

  @Test
  void zooKeeperLoadsExportedData() throws Exception {
    var server = writeDataDirectory(13);
    State state = ZooKeeperDataDirectory.read(dir, dir);
    Path target = Files.createDirectory(dir.resolve("back"));
    Path archive = target.resolve("export.tar");
    try (OutputStream out = Files.newOutputStream(archive)) {
      ZooKeeperExport.write(state, out);
    }

    Prerequisite.UNIX_TOOLS.assume();
    var tar = new ProcessBuilder("tar", "-xf", archive.toString(), "-C", target.toString());
    assertThat(tar.inheritIO().start().waitFor()).isZero();
    var database = new ZKDatabase(new FileTxnSnapLog(target.toFile(), target.toFile()));
    long zxid = database.loadDataBase();

    assertThat(zxid).isEqualTo(state.zxid());
    assertThat(database.getDataTree().getTreeDigest()).isEqualTo(server.tree.getTreeDigest());
    assertThat(database.getSessionWithTimeOuts()).hasSize(server.sessions.size());
    assertThat(database.getDataTree().getNodeCount()).isEqualTo(state.tree().size() + 1);
    assertThat(Files.readString(target.resolve("version-2/currentEpoch"))).isEqualTo("65541");
    assertThat(state.find(CONFIG)).isNotNull();
  }

  /** Commits 300 transactions, and writes a snapshot after the first 100 and 3 logs of 100 each. */
  private DataTreeRig writeDataDirectory(long seed) throws IOException {
    var server = new DataTreeRig(new Random(seed));
    File versionDir = Files.createDirectories(dir.resolve("version-2")).toFile();
    for (int i = 0; i < 100; i++) {
      server.commitRandomTransaction();
    }
    new FileSnap(versionDir)
        .serialize(
            server.tree,
            new ConcurrentHashMap<>(server.sessions),
            new File(versionDir, "snapshot.500000064"),
            true);
    for (int i = 0; i < 200; i++) {
      server.commitRandomTransaction();
    }
    var log = new FileTxnLog(versionDir);
    for (int i = 0; i < server.loggedRequests.size(); i++) {
      if (i % 100 == 0) {
        log.rollLog();
      }
      Request request = server.loggedRequests.get(i);
      log.append(request);
    }
    log.commit();
    log.close();
    return server;
  }
}
