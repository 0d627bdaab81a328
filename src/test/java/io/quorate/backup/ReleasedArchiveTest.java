package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quorate.backup.ArchiveReader.RecoveryTarget;
import io.quorate.state.State;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads 2 archives that release eaeeaab6 wrote, each of 10 znodes and 10 keys: one in a directory,
 * and one in a bucket, for which encryption was switched on halfway.
 */
class ReleasedArchiveTest {
  private static final long LAST_ZXID = 20;

  @TempDir Path dir;
  private final SimulatedBucket bucket = new SimulatedBucket();

  @BeforeEach
  void unpack() throws IOException {
    try (var zip = new ZipInputStream(getClass().getResourceAsStream("/archives/eaeeaab6.zip"))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.getName().startsWith("bucket/")) {
          bucket.objects.put(entry.getName().substring("bucket/".length()), zip.readAllBytes());
        } else {
          Path file = dir.resolve(entry.getName());
          Files.createDirectories(file.getParent());
          Files.copy(zip, file);
        }
      }
    }
  }

  @Test
  void directoryIsRestoredToEveryPoint() throws IOException {
    assertComplete(ArchiveLocation.of(dir.resolve("directory").toString()), Encryption.NONE);
  }

  @Test
  void reencryptedBucketIsRestoredToEveryPoint() throws IOException {
    assertComplete(bucket, Encryption.load(dir.resolve("keys.json")));
  }

  private static void assertComplete(ArchiveLocation location, Encryption keys) throws IOException {
    for (long zxid = 0; zxid <= LAST_ZXID; zxid++) {
      State state = restore(location, new RecoveryTarget(zxid, Long.MAX_VALUE), keys);
      assertThat(state.zxid()).isEqualTo(zxid);
      assertThat(state.keys().keys().size()).isEqualTo(zxid / 2);
    }
    assertThat(restore(location, RecoveryTarget.NEWEST, keys).zxid()).isEqualTo(LAST_ZXID);
    ArchiveVerifier.Report report = ArchiveVerifier.verify(location, keys);
    assertThat(report.problems()).isEmpty();
    assertThat(report.spans()).map(ArchiveVerifier.Span::toZxid).containsExactly(LAST_ZXID);
  }

  private static State restore(ArchiveLocation location, RecoveryTarget target, Encryption keys)
      throws IOException {
    return ArchiveReader.recover(location, target, keys, warning -> fail(warning)).state();
  }
}
