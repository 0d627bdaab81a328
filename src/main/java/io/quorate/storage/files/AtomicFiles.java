package io.quorate.storage.files;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/**
 * Replaces files durably: write a temporary file, fsync it, rename it, and fsync the directory. A
 * crash leaves either the old or the new contents.
 */
public final class AtomicFiles {
  private AtomicFiles() {}

  /** Writes a file sequentially from its start, flushes its buffers, and leaves the file open. */
  @FunctionalInterface
  public interface Contents {
    void writeTo(FileChannel channel) throws IOException;
  }

  public static void replace(Path file, Path tempFile, byte[] contents) throws IOException {
    replace(file, tempFile, channel -> Channels.newOutputStream(channel).write(contents));
  }

  /**
   * Creates or replaces {@code file}, with mode 0600.
   *
   * @param tempFile in the same directory; deleted on failure. An existing one is overwritten in
   *     place, so a caller can reserve disk space with it
   */
  public static void replace(Path file, Path tempFile, Contents contents) throws IOException {
    try {
      try (FileChannel channel =
          OwnerOnlyFiles.open(tempFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        contents.writeTo(channel);
        channel.truncate(channel.position());
        channel.force(true);
      }
      rename(tempFile, file);
    } catch (IOException | RuntimeException e) {
      try {
        Files.deleteIfExists(tempFile);
      } catch (IOException deleteFailure) {
        e.addSuppressed(deleteFailure);
      }
      throw e;
    }
  }

  /** Durably renames a file whose contents are already durable. */
  public static void rename(Path tempFile, Path file) throws IOException {
    Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
    DirectorySync.force(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }
}
