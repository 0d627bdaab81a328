package io.quorate.backup;

import static io.quorate.testing.TestKeys.filesContaining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.backup.ArchiveReader.RecoveryTarget;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.KeyException;
import io.quorate.testing.TestKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptedArchiveTest {
  static final String MARKER = "top-secret";
  private static final long PENDING_BYTES = 1 << 20;

  @TempDir Path dir;

  private static void writeForHours(ArchivedMember member, int hours) throws Exception {
    for (int i = 0; i < 2 * hours; i++) {
      member.clock.nowMs += ArchivedMember.BACKUP_INTERVAL.toMillis() / 2;
      member.write("/" + MARKER + i, MARKER + member.clock.nowMs);
      member.flushTwice();
    }
  }

  /** Flushes without any write until the archive reports only {@code keyId}. */
  private static void awaitKey(ArchivedMember member, long keyId) throws IOException {
    for (int i = 0; i < 6; i++) {
      member.flush();
    }
    assertThat(member.status.keyIds().orElseThrow().values()).containsOnly(keyId);
  }

  private static void assertRestoresEveryPoint(ArchivedMember member) throws IOException {
    for (long zxid : member.digests.keySet()) {
      assertThat(member.restore(new RecoveryTarget(zxid, Long.MAX_VALUE)).tree().digest())
          .isEqualTo(member.digests.get(zxid));
    }
  }

  /** Checks that an archive of any store survives encryption, rotation and decryption. */
  static void checkKeyLifecycle(ArchivedMember member, TestKeys keys, Path storage, int hours)
      throws Exception {
    writeForHours(member, hours);
    assertThat(filesContaining(storage, MARKER)).isNotEmpty();

    member.encryption = keys.encryption();
    member.restart(1);
    awaitKey(member, keys.encryption().writeKeyId());
    writeForHours(member, 1);
    assertThat(filesContaining(storage, MARKER)).isEmpty();

    awaitKey(member, keys.rotate());
    keys.retireOldKeys();
    writeForHours(member, 1);
    assertRestoresEveryPoint(member);

    member.encryption = keys.decryptOnly();
    member.restart(1);
    awaitKey(member, EncryptionKey.PLAIN_TEXT);
    member.encryption = Encryption.NONE;
    assertRestoresEveryPoint(member);
    assertThat(member.status.damagedFiles() + member.status.gaps()).isZero();
  }

  @Test
  void everyPointSurvivesEncryptionRotationAndDecryption() throws Exception {
    try (var member = new ArchivedMember(dir, PENDING_BYTES)) {
      checkKeyLifecycle(member, TestKeys.create(dir), member.directory(), 10);
    }
  }

  private ArchivedMember encryptedMember() throws IOException {
    var member = new ArchivedMember(dir, PENDING_BYTES);
    member.encryption = TestKeys.create(dir).encryption();
    member.restart(0);
    return member;
  }

  private static List<Path> files(ArchivedMember member, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(member.directory())) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }

  @Test
  void tornChangesFileRestoresUpToItsLastSync() throws Exception {
    try (var member = encryptedMember()) {
      writeForHours(member, 1);
      long synced = member.state().zxid();
      member.write("/torn", "x");
      member.flush();
      Path changes = files(member, ".changes").getLast();
      byte[] bytes = Files.readAllBytes(changes);
      Files.write(changes, Arrays.copyOf(bytes, bytes.length - 10));

      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(synced);
    }
  }

  @Test
  void corruptBackupIsKeptAndDoesNotStopTheRotation() throws Exception {
    TestKeys keys = TestKeys.create(dir);
    long oldKey = keys.encryption().writeKeyId();
    try (var member = new ArchivedMember(dir, PENDING_BYTES)) {
      member.encryption = keys.encryption();
      member.restart(0);
      writeForHours(member, 2);
      Path backup = files(member, ".backup").getLast();
      byte[] bytes = Files.readAllBytes(backup);
      bytes[bytes.length / 2] ^= 1;
      Files.write(backup, bytes);

      keys.rotate();
      member.flushTwice();

      assertThat(member.status.keyIds().orElseThrow().values()).containsOnlyOnce(oldKey);
      assertThat(backup).hasBinaryContent(bytes);
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
    }
  }

  @Test
  void missingKeyFailsARestoreButNotArchiving() throws Exception {
    try (var member = encryptedMember()) {
      writeForHours(member, 1);
      member.encryption = TestKeys.create(dir).encryption();

      assertThatThrownBy(() -> member.restore(RecoveryTarget.NEWEST))
          .isInstanceOf(KeyException.class);

      member.restart(1);
      writeForHours(member, 1);
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
    }
  }

  @Test
  void backupIsServedEncryptedAndExportDecrypted() throws Exception {
    try (var member = encryptedMember()) {
      member.write("/a", MARKER);
      var backups = new BackupService(dir, member.encryption);
      byte[] content = new byte[200_000];
      try (BackupService.Backup backup = backups.create(member.state(), "a-cluster");
          BackupService.Backup export = backups.create(member.state(), out -> out.write(content))) {
        byte[] served = backup.openStream().readAllBytes();

        assertThat(served).hasSize((int) backup.sizeBytes()).asString().doesNotContain(MARKER);
        var plaintext = member.encryption.read(new ByteArrayInputStream(served), "backup");
        assertThat(BackupFile.read(plaintext).state().zxid()).isEqualTo(member.state().zxid());
        assertThat(export.openStream()).hasBinaryContent(content);
        assertThat(export.sizeBytes()).isEqualTo(content.length);
      }
    }
  }
}
