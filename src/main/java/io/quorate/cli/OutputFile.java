package io.quorate.cli;

import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A file that a command writes as {@code FILE.part} and then renames, so that a failure leaves the
 * previous contents.
 */
record OutputFile(Path file) {
  Path part() {
    return file.resolveSibling(file.getFileName() + ".part");
  }

  /** Creates an empty partial file that only its owner can access. */
  FileChannel createPart() throws IOException {
    discard();
    return OwnerOnlyFiles.open(part(), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  /** Replaces the file with the partial file, which must be on disk. */
  void commit() throws IOException {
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
    Files.deleteIfExists(part());
  }
}
