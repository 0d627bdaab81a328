package io.quorate.storage.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Syncs directories. Without that, a crash can lose directory entries even if the files are
 * durable.
 */
public final class DirectorySync {
  private DirectorySync() {}

  /**
   * Blocks until all file creations, renames and deletions in {@code directory} are durable. On
   * Windows it does nothing, because Java cannot open a directory there.
   */
  public static void force(Path directory) throws IOException {
    if (!FileSystemRules.isPosix(directory)) {
      return;
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
