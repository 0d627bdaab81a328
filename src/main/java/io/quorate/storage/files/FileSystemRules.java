package io.quorate.storage.files;

import java.nio.file.Path;

/** Distinguishes the file systems of Linux and macOS from that of Windows. */
final class FileSystemRules {
  private FileSystemRules() {}

  /** Whether there are file modes, directories can be synced, and open files can be replaced. */
  static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
