package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.State;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.ClusterFixture;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The backups and archives of every release hold all that its cluster had. */
class ReleasedBackupTest {
  @ParameterizedTest
  @MethodSource("io.quorate.testing.ClusterFixture#withBackups")
  void backupAndArchiveAreComplete(ClusterFixture fixture) throws IOException {
    assertComplete(fixture, "quorate.backup", "archive", Encryption.NONE);
  }

  @ParameterizedTest
  @MethodSource("io.quorate.testing.ClusterFixture#withEncryption")
  void encryptedBackupAndArchiveAreComplete(ClusterFixture fixture) throws IOException {
    Encryption encryption = Encryption.load(fixture.keyFile());

    assertComplete(fixture, "encrypted.backup", "encrypted-archive", encryption);
  }

  private static void assertComplete(
      ClusterFixture fixture, String backupName, String archiveName, Encryption encryption)
      throws IOException {
    Path backup = fixture.directory().resolve(backupName);
    String archive = fixture.directory().resolve(archiveName).toString();

    State downloaded;
    try (InputStream file = Files.newInputStream(backup)) {
      downloaded = BackupFile.read(encryption.read(file, backupName)).state();
    }
    State replayed =
        ArchiveReader.recover(
                archive, ArchiveReader.RecoveryTarget.NEWEST, encryption, Assertions::fail)
            .state();

    fixture.assertMatches(downloaded);
    fixture.assertMatches(replayed);
    assertThat(downloaded.level()).isEqualTo(fixture.level());
    assertThat(replayed.level()).isEqualTo(fixture.level());
    assertThat(replayed.zxid()).isEqualTo(downloaded.zxid());
    assertThat(replayed.digest()).isEqualTo(downloaded.digest());
    assertThat(replayed.metadataDigest()).isEqualTo(downloaded.metadataDigest());
  }
}
