package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DecompressedFileTest {
  private static final byte[] CONTENT = new byte[1 << 20];

  @TempDir Path dir;

  @Test
  void contentOfTheLargestSizeIsReadAndThenDeleted() throws IOException {
    for (byte[] bytes : List.of(CONTENT, gzip(CONTENT), zip("snapshots/", "../snapshot"))) {
      try (DecompressedFile file = open(bytes)) {
        assertThat(Files.readAllBytes(file.path())).isEqualTo(CONTENT);
      }
      assertThat(dir.toFile().list()).containsExactly("source");
    }
  }

  @Test
  void contentAboveTheLimitIsRejected() throws IOException {
    assertRejected(gzip(new byte[CONTENT.length + 1]), "more than 1 MB");
  }

  @Test
  void corruptArchiveIsRejected() throws IOException {
    byte[] flipped = zip("snapshot");
    flipped[1_000]++;

    assertRejected(flipped, "checksum");
    assertRejected(Arrays.copyOf(zip("snapshot"), 100), "cannot be decompressed");
    assertRejected(Arrays.copyOf(gzip(CONTENT), 100), "truncated");
  }

  @Test
  void unsupportedArchiveIsNamed() throws IOException {
    assertRejected(zip("first", "second"), "zip archive of 2 files");
    assertRejected(HexFormat.of().parseHex("28b52ffd00"), "zstd; decompress it first");
    assertRejected(
        gzip(("x".repeat(257) + "ustar").getBytes(StandardCharsets.UTF_8)), "tar archive");
  }

  private void assertRejected(byte[] bytes, String message) {
    assertThatThrownBy(() -> open(bytes)).hasMessageContaining(message);
    assertThat(dir.toFile().list()).containsExactly("source");
  }

  private DecompressedFile open(byte[] bytes) throws IOException {
    return DecompressedFile.open(
        Files.write(dir.resolve("source"), bytes), dir.resolve("new/data"), CONTENT.length);
  }

  private static byte[] gzip(byte[] content) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(bytes)) {
      out.write(content);
    }
    return bytes.toByteArray();
  }

  private static byte[] zip(String... names) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var out = new ZipOutputStream(bytes)) {
      out.setLevel(Deflater.NO_COMPRESSION);
      for (String name : names) {
        out.putNextEntry(new ZipEntry(name));
        out.write(name.endsWith("/") ? new byte[0] : CONTENT);
      }
    }
    return bytes.toByteArray();
  }
}
