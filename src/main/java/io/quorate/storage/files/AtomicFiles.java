package io.quorate.storage.files;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;

/**
 * Replaces files durably: write a temporary file, fsync it, rename it, and fsync the directory. A
 * crash leaves either the old or the new contents.
 */
public final class AtomicFiles {
  private static final int MAX_MOVE_ATTEMPTS = 100;
  private static final Duration MOVE_RETRY_INTERVAL = Duration.ofMillis(20);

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
    move(tempFile, file);
    DirectorySync.force(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  /**
   * Renames a file atomically, but not durably. Windows rejects that while a reader, such as a
   * virus scanner, has the old file open, so it is retried there for 2 s.
   */
  public static void move(Path source, Path target) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
        return;
      } catch (FileSystemException e) {
        if (FileSystemRules.isPosix(target)
            || e instanceof NoSuchFileException
            || attempt == MAX_MOVE_ATTEMPTS) {
          throw e;
        }
        LockSupport.parkNanos(MOVE_RETRY_INTERVAL.toNanos());
      }
    }
  }
}
