package io.quorate.backup;

import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.storage.encryption.DecryptionException;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.files.DiskSpace;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * The content of a backup or snapshot that may be compressed with gzip or zip. etcd's format needs
 * random access, so the content goes to a temporary file, which {@link #close} deletes.
 */
public final class DecompressedFile implements Closeable {
  /** Twice the largest database that etcd recommends. */
  public static final long MAX_BYTES = 16L << 30;

  private static final long DISK_RESERVE_BYTES = 64L << 20;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int READ_BUFFER_BYTES = 1 << 20;
  private static final String GZIP = "1f8b";
  private static final String ZIP = "504b0304";
  private static final String TAR = "7573746172";
  private static final String EXPORT =
      HexFormat.of().formatHex("{\"path\"".getBytes(StandardCharsets.US_ASCII));
  private static final int TAR_MAGIC_OFFSET = 257;

  /** Compression formats by their magic number. */
  private static final Map<String, String> FORMATS =
      Map.of(
          GZIP,
          "gzip",
          ZIP,
          "zip",
          "28b52ffd",
          "zstd",
          "fd377a585a00",
          "xz",
          "425a68",
          "bzip2",
          "04224d18",
          "lz4");

  private final Path source;
  private final Path content;

  private DecompressedFile(Path source, Path content) {
    this.source = source;
    this.content = content;
  }

  /**
   * Decompresses {@code source} if necessary. A pipe is passed on unread.
   *
   * @param dataDir the future data directory, whose file system takes the temporary file
   * @throws IOException with a message for the operator
   */
  public static DecompressedFile open(Path source, Path dataDir, long maxBytes) throws IOException {
    String header = Files.isRegularFile(source) ? headerOf(source) : "";
    if (!header.startsWith(GZIP) && !header.startsWith(ZIP)) {
      rejectUnsupported(source, header);
      return new DecompressedFile(source, source);
    }
    Path directory = dataDir.toAbsolutePath();
    while (!Files.isDirectory(directory)) {
      directory = directory.resolve("..").normalize();
    }
    var file = new DecompressedFile(source, Files.createTempFile(directory, "restore-", ".tmp"));
    file.content.toFile().deleteOnExit();
    try {
      file.decompress(
          header, Math.clamp(DiskSpace.usableBytes(directory) - DISK_RESERVE_BYTES, 0, maxBytes));
      rejectUnsupported(source, headerOf(file.content));
      return file;
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /** Like {@link #open(Path, Path, long)}, in the directory for temporary files. */
  static DecompressedFile open(Path source) throws IOException {
    return open(source, Path.of(System.getProperty("java.io.tmpdir")), MAX_BYTES);
  }

  /**
   * Passes the decrypted content of a backup to {@code decoder}.
   *
   * @throws CorruptSnapshotException with a message for the operator, if the content is damaged
   */
  <T> T decode(Encryption encryption, ArchiveFile.Decoder<T> decoder) throws IOException {
    try (InputStream in =
        new BufferedInputStream(Files.newInputStream(content), READ_BUFFER_BYTES)) {
      return decoder.decode(encryption.read(in, source.toString()));
    } catch (CorruptSnapshotException | DecryptionException e) {
      throw new CorruptSnapshotException(source + " is truncated or corrupt: " + e.getMessage());
    }
  }

  public Path path() {
    return content;
  }

  @Override
  public void close() throws IOException {
    if (!content.equals(source)) {
      Files.deleteIfExists(content);
    }
  }

  /** Returns the first bytes in hexadecimal. */
  private static String headerOf(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return HexFormat.of().formatHex(in.readNBytes(TAR_MAGIC_OFFSET + TAR.length() / 2));
    }
  }

  private static void rejectUnsupported(Path source, String header) throws IOException {
    if (header.startsWith(TAR, 2 * TAR_MAGIC_OFFSET)) {
      throw new IOException(source + " is a tar archive; extract the snapshot from it first");
    }
    if (header.startsWith(EXPORT)) {
      throw new IOException(source + " is an export, not a backup; load it with quorate import");
    }
    for (Map.Entry<String, String> format : FORMATS.entrySet()) {
      if (header.startsWith(format.getKey())) {
        throw new IOException(
            source + " holds data compressed with " + format.getValue() + "; decompress it first");
      }
    }
  }

  private void decompress(String header, long maxBytes) throws IOException {
    try {
      if (header.startsWith(ZIP)) {
        unzip(maxBytes);
      } else {
        try (InputStream raw = Files.newInputStream(source);
            InputStream in = new GZIPInputStream(raw, BUFFER_BYTES)) {
          copy(in, maxBytes);
        }
      }
    } catch (ZipException | EOFException e) {
      throw new IOException(
          "%s cannot be decompressed: %s; nothing was written"
              .formatted(source, e instanceof EOFException ? "it is truncated" : e.getMessage()),
          e);
    }
  }

  private void unzip(long maxBytes) throws IOException {
    try (var zip = new ZipFile(source.toFile())) {
      List<? extends ZipEntry> files = zip.stream().filter(entry -> !entry.isDirectory()).toList();
      if (files.size() != 1) {
        throw new IOException(
            source + " is a zip archive of " + files.size() + " files; unzip the snapshot first");
      }
      var checksum = new CRC32(); // ZipFile does not verify it
      copy(new CheckedInputStream(zip.getInputStream(files.getFirst()), checksum), maxBytes);
      if (checksum.getValue() != files.getFirst().getCrc()) {
        throw new ZipException("its checksum does not match");
      }
    }
  }

  private void copy(InputStream in, long maxBytes) throws IOException {
    try (OutputStream out = Files.newOutputStream(content)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      long totalBytes = 0;
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        totalBytes += count;
        if (totalBytes > maxBytes) {
          throw new IOException(
              ("%s decompresses to more than %d MB, the size limit or the free space in %s;"
                      + " decompress it elsewhere first")
                  .formatted(source, maxBytes >> 20, content.getParent()));
        }
        out.write(buffer, 0, count);
      }
    }
  }
}
