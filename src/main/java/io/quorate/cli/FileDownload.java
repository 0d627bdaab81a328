package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * Downloads a backup or an export into a file that only its owner can access. An existing file is
 * replaced only after the download is on disk and verified.
 */
final class FileDownload {
  /** The member writes the whole file before it responds. */
  static final Duration TIMEOUT = Duration.ofMinutes(30);

  private static final int BUFFER_BYTES = 1 << 20;

  private final Path file;
  private final Path partFile;

  /** Checks a downloaded file and returns what it learned about it. */
  @FunctionalInterface
  interface Verifier<T> {
    T verify(Path file) throws IOException;
  }

  FileDownload(Path file) {
    this.file = file;
    partFile = file.resolveSibling(file.getFileName() + ".part");
  }

  /** Fails now if the file cannot be created, for a request that has side effects. */
  void requireWritable() throws IOException {
    createPartFile().close();
    Files.delete(partFile);
  }

  <T> T save(CliClient.Response download, Printer printer, Verifier<T> verifier)
      throws IOException {
    String sizeHeader = download.header("Quorate-Backup-Bytes");
    long size = sizeHeader.isEmpty() ? 0 : Long.parseLong(sizeHeader);
    try (InputStream in = download.raw().stream();
        FileChannel channel = createPartFile();
        OutputStream out = Channels.newOutputStream(channel)) {
      var buffer = new byte[BUFFER_BYTES];
      long copied = 0;
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        out.write(buffer, 0, read);
        copied += read;
        if (size > 0) {
          printer.progress(copied, size, "bytes");
        }
      }
      channel.force(true);
    }
    T result = verifier.verify(partFile);
    try {
      AtomicFiles.rename(partFile, file);
    } catch (IOException e) {
      // Some network file systems rename the file but cannot sync its directory.
      if (!Files.notExists(partFile) || e instanceof NoSuchFileException) {
        throw e;
      }
    }
    return result;
  }

  /** Describes a failure of {@link #save}, and names the partial file if one remains. */
  String describe(IOException failure) {
    return CliException.reason(failure)
        + (Files.exists(partFile) ? "; " + partFile + " can be deleted" : "");
  }

  private FileChannel createPartFile() throws IOException {
    Files.deleteIfExists(partFile);
    return OwnerOnlyFiles.open(partFile, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }
}
