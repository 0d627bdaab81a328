package io.quorate.cli;

import io.quorate.backup.BackupFile;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.storage.encryption.DecryptingInputStream;
import io.quorate.storage.encryption.FileCipher;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The description of a downloaded and verified backup.
 *
 * @param keyId the key that the backup is encrypted with; null if it is in plain text
 */
record BackupSummary(String zxid, String clusterId, @Nullable Long keyId) {
  /**
   * Verifies a download. An encrypted one is verified by its checksums, so that a backup job needs
   * no key; the member has decrypted and verified it before sending it.
   *
   * @param in the downloaded file; must support {@code mark}
   */
  static BackupSummary verify(InputStream in, CliClient.Response download, CliClient client)
      throws IOException {
    in.mark(Long.BYTES);
    boolean isEncrypted = FileCipher.isEncrypted(in.readNBytes(Long.BYTES));
    in.reset();
    if (!isEncrypted) {
      BackupFile.Origin origin = BackupFile.verify(in);
      return new BackupSummary("0x" + Long.toHexString(origin.zxid()), origin.clusterId(), null);
    }
    long keyId = DecryptingInputStream.verifyChecksums(in);
    String clusterId =
        client.send(Request.of("GET", "/cluster")).json().path("clusterId").asString("");
    return new BackupSummary(download.header("Quorate-Zxid"), clusterId, keyId);
  }

  void print(CliCommand command, Path file) throws IOException {
    long bytes = Files.size(file);
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("zxid", zxid);
    document.put("bytes", bytes);
    document.put("clusterId", clusterId);
    if (keyId != null) {
      document.put("encryptionKey", keyId);
    }
    command.print(
        document,
        "%s contains the state up to zxid %s, %d bytes%s"
            .formatted(file, zxid, bytes, keyId == null ? "" : ", encrypted with key " + keyId));
  }
}
