package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Downloads a backup or an export into a file that only its owner can access. An existing file is
 * replaced only after the download is on disk and verified.
 */
final class FileDownload {
  /** The member writes the whole file before it responds. */
  static final Duration TIMEOUT = Duration.ofMinutes(30);

  private static final int BUFFER_BYTES = 1 << 20;

  private final OutputFile output;

  /** Checks a downloaded file and returns what it learned about it. */
  @FunctionalInterface
  interface Verifier<T> {
    T verify(Path file) throws IOException;
  }

  FileDownload(Path file) {
    output = new OutputFile(file);
  }

  /** Fails now if the file cannot be created, for a request that has side effects. */
  void requireWritable() throws IOException {
    output.createPart().close();
    output.discard();
  }

  <T> T save(CliClient.Response download, Printer printer, Verifier<T> verifier)
      throws IOException {
    String sizeHeader = download.header("Quorate-Backup-Bytes");
    long size = sizeHeader.isEmpty() ? 0 : Long.parseLong(sizeHeader);
    try (InputStream in = download.raw().stream();
        FileChannel channel = output.createPart();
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
    T result = verifier.verify(output.part());
    output.commit();
    return result;
  }

  /** Describes a failure of {@link #save}, and names the partial file if one remains. */
  String describe(IOException failure) {
    return CliException.reason(failure)
        + (Files.exists(output.part()) ? "; " + output.part() + " can be deleted" : "");
  }
}
