package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.storage.encryption.EncryptedLines;
import io.quorate.storage.encryption.KeyException;
import io.quorate.testing.TestKeys;
import io.quorate.testing.WindowsFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditFilesTest {
  private static final String LINE = "{\"path\":\"/top-secret/größe\"}";

  @TempDir Path dir;

  @Test
  void linesSurviveRotationAndDecryptionExceptATornOne() throws IOException {
    TestKeys keys = TestKeys.create(dir);
    String encrypted = EncryptedLines.encrypt(LINE, keys.encryption().writeKey());
    Path plain = Files.writeString(dir.resolve("audit-2026-01-01.0.jsonl"), LINE + "\n");
    Path torn =
        Files.writeString(
            dir.resolve("audit-2026-01-01.1.jsonl"), encrypted + "\n" + encrypted.substring(0, 60));

    keys.rotate();
    new AuditFiles(dir).reencrypt(keys.encryption());
    assertThat(TestKeys.filesContaining(dir, "top-secret")).isEmpty();
    keys.retireOldKeys();
    new AuditFiles(dir).reencrypt(keys.decryptOnly());

    assertThat(Files.readAllLines(plain)).containsExactly(LINE);
    assertThat(Files.readAllLines(torn)).containsExactly(LINE);
  }

  @Test
  void fileIsRewrittenUnderWindowsRules() throws IOException {
    Files.writeString(dir.resolve("audit-2026-01-01.0.jsonl"), LINE + "\n");

    new AuditFiles(new WindowsFileSystem().wrap(dir)).reencrypt(TestKeys.create(dir).encryption());

    assertThat(TestKeys.filesContaining(dir, "top-secret")).isEmpty();
  }

  @Test
  void fileWithAMissingKeyIsKeptAndTheOthersAreRewritten() throws IOException {
    String foreign = EncryptedLines.encrypt(LINE, TestKeys.create(dir).encryption().writeKey());
    Path kept = Files.writeString(dir.resolve("audit-2026-01-01.0.jsonl"), foreign + "\n");
    Files.writeString(dir.resolve("audit-2026-01-02.0.jsonl"), LINE + "\n");

    assertThatThrownBy(() -> new AuditFiles(dir).reencrypt(TestKeys.create(dir).encryption()))
        .isInstanceOf(KeyException.class);

    assertThat(Files.readAllLines(kept)).containsExactly(foreign);
    assertThat(TestKeys.filesContaining(dir, "top-secret")).isEmpty();
  }
}
