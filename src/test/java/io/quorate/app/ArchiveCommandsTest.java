package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.InProcessCli;
import io.quorate.member.Member;
import io.quorate.server.RestoredState;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.storage.checkpoint.CheckpointStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The offline commands, on an archive of 10 znodes and 10 keys that ends at revision 11. */
class ArchiveCommandsTest {
  @TempDir Path dir;
  private Path archive;
  private Path dataDir;

  @BeforeEach
  void unpack() throws IOException {
    archive = Files.createDirectory(dir.resolve("archive"));
    dataDir = dir.resolve("new");
    try (var zip = new ZipInputStream(getClass().getResourceAsStream("/archives/eaeeaab6.zip"))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.getName().startsWith("directory/")) {
          Files.copy(zip, archive.resolve(Path.of(entry.getName()).getFileName()));
        }
      }
    }
  }

  @Test
  void restoreReportsKeysAndRevision() throws Exception {
    assertThat(new CommandLineMain().restoreFromArchive(archive.toString(), null, dataDir, 1))
        .contains("up to zxid 0x14", "10 keys, up to revision 11");

    assertThat(restoredKeys().revision()).isBetween(1_000_000_000L, 99_999_999_999_999L);
  }

  @Test
  void restoreAndRecoverAddTheRevisionBump() throws Exception {
    assertThat(restore("--bump-revision=1000")).isZero();
    assertThat(restoredKeys().revision()).isEqualTo(1_011);
    assertThat(restoredKeys().compactRevision()).isEqualTo(1_011);

    assertThat(run("recover", "--yes", "--bump-revision=5", "--data-dir=" + dataDir)).isZero();
    assertThat(restoredKeys().revision()).isEqualTo(1_016);
    assertThat(restoredKeys().keys().size()).isEqualTo(10);
  }

  @Test
  void revisionBumpOutOfRangeCreatesNothing() {
    assertThat(restore("--bump-revision=0")).isOne();
    assertThat(restore("--bump-revision=10000000000000001")).isOne();

    assertThat(dataDir).doesNotExist();
  }

  @Test
  void corruptChangesFailRestoreAndVerification() throws IOException {
    assertThat(run("backup", "--verify", archive.toString())).isZero();

    flipBit(file(".changes"));

    assertThat(run("backup", "--verify", archive.toString())).isOne();
    assertThat(restore("--id=1")).isOne();
    assertThat(dataDir).doesNotExist();
  }

  @Test
  void backupFileIsVerified() throws IOException {
    assertThat(run("backup", "--verify", file(".backup").toString())).isZero();

    flipBit(file(".backup"));

    assertThat(run("backup", "--verify", file(".backup").toString())).isOne();
    assertThat(run("backup", "--verify", dir.resolve("absent").toString())).isOne();
  }

  private Path file(String suffix) throws IOException {
    try (Stream<Path> files = Files.list(archive)) {
      return files.filter(file -> file.toString().endsWith(suffix)).findFirst().orElseThrow();
    }
  }

  private static void flipBit(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
  }

  private int restore(String option) {
    return run("restore", archive.toString(), option, "--data-dir=" + dataDir);
  }

  private static int run(String... arguments) {
    return InProcessCli.run(new CommandLineMain(), arguments);
  }

  private KeySpace restoredKeys() throws Exception {
    try (CheckpointStore store = Member.openStore(dataDir)) {
      return RestoredState.load(store).state().keys();
    }
  }
}
