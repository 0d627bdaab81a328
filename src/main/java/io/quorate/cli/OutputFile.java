package io.quorate.cli;

import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A file that a command writes as {@code FILE.part} and then renames, so that a failure leaves the
 * previous contents. Of two commands that write the same file at once, the earlier one fails. Not
 * thread-safe.
 */
final class OutputFile {
  private static final int MAX_SYMBOLIC_LINKS = 40;

  private final Path file;

  /** The identity of the partial file from {@link #createPart}, if the file system has one. */
  private @Nullable Object partKey;

  OutputFile(Path file) {
    this.file = file;
  }

  /**
   * Returns the file at the end of the symbolic links of {@code path}, which may not exist yet.
   *
   * @return empty for a pipe, a device or a file descriptor such as {@code /dev/stdout}, whose
   *     reader would not see a renamed file
   */
  static Optional<OutputFile> following(Path path) throws IOException {
    if (Files.exists(path) && !Files.isRegularFile(path)) {
      return Optional.empty();
    }
    Path file = path.toAbsolutePath();
    for (int i = 0; i < MAX_SYMBOLIC_LINKS; i++) {
      Path directory = file.resolveSibling("").toRealPath();
      if (directory.startsWith("/proc") || directory.startsWith("/dev/fd")) {
        return Optional.empty();
      }
      if (!Files.isSymbolicLink(file)) {
        return Optional.of(new OutputFile(file));
      }
      file = directory.resolve(Files.readSymbolicLink(file));
    }
    throw new IOException("too many levels of symbolic links");
  }

  Path part() {
    return file.resolveSibling(file.getFileName() + ".part");
  }

  /** Creates an empty partial file that only its owner can access. */
  FileChannel createPart() throws IOException {
    Files.deleteIfExists(part());
    FileChannel channel =
        OwnerOnlyFiles.open(part(), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    partKey = currentPartKey();
    return channel;
  }

  /** Replaces the file with the partial file, which must be on disk. */
  void commit() throws IOException {
    if (isSuperseded()) {
      throw new IOException("another command has replaced " + part());
    }
    try {
      AtomicFiles.rename(part(), file);
    } catch (IOException e) {
      // Some network file systems rename the file but cannot sync its directory.
      if (!Files.notExists(part()) || e instanceof NoSuchFileException) {
        throw e;
      }
    }
  }

  void discard() throws IOException {
    if (!isSuperseded()) {
      Files.deleteIfExists(part());
    }
  }

  private boolean isSuperseded() throws IOException {
    return partKey != null && !partKey.equals(currentPartKey());
  }

  private @Nullable Object currentPartKey() throws IOException {
    try {
      return Files.readAttributes(part(), BasicFileAttributes.class).fileKey();
    } catch (NoSuchFileException e) {
      return null;
    }
  }
}
