package io.quorate.storage.files;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;

/**
 * Creates files and directories that only their owner can access, because they contain data,
 * session secrets and password hashes. On a file system without POSIX permissions, its defaults
 * apply.
 */
public final class OwnerOnlyFiles {
  /** A directory at the root of many volumes, which only root can read or move. */
  public static final String LOST_AND_FOUND = "lost+found";

  private static final Set<PosixFilePermission> OTHERS =
      EnumSet.of(
          PosixFilePermission.OTHERS_READ,
          PosixFilePermission.OTHERS_WRITE,
          PosixFilePermission.OTHERS_EXECUTE);

  private OwnerOnlyFiles() {}

  /** Opens a file. If this call creates it, its mode is 0600. */
  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, Set.of(options), permissionAttributes(file, "rw-------"));
  }

  /** Creates or truncates a file with mode 0600. A pipe or a device keeps its mode. */
  public static OutputStream overwrite(Path file) throws IOException {
    if (FileSystemRules.isPosix(file) && Files.isRegularFile(file)) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }
    return Channels.newOutputStream(
        open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE));
  }

  /**
   * Creates a directory and its parents with mode 0700. If the directory exists, removes the
   * permissions for "others", provided that this process is allowed to.
   */
  public static void ensureDirectory(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory, permissionAttributes(directory, "rwx------"));
    } else if (FileSystemRules.isPosix(directory)) {
      Set<PosixFilePermission> permissions =
          EnumSet.copyOf(Files.getPosixFilePermissions(directory));
      if (permissions.removeAll(OTHERS)) {
        try {
          Files.setPosixFilePermissions(directory, permissions);
        } catch (IOException notPermitted) {
          // A volume's root directory may belong to another user. Leave its permissions unchanged.
        }
      }
    }
  }

  private static FileAttribute<?>[] permissionAttributes(Path path, String permissions) {
    return FileSystemRules.isPosix(path)
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }
}
