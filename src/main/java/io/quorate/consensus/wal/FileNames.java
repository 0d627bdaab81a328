package io.quorate.consensus.wal;

import java.io.IOException;

/**
 * Migrates the file names in the log directory. Releases up to format level 5 numbered segments,
 * spares and snapshots with the digits of the JVM's locale, such as Arabic or Persian ones.
 */
final class FileNames {
  private FileNames() {}

  /** Renames such files. After a crash, the next call renames the rest. */
  static void migrateToAsciiDigits(Disk disk) throws IOException {
    for (String name : disk.list()) {
      String migrated = withAsciiDigits(name);
      if (migrated.equals(name)) {
        continue;
      }
      if (disk.list().contains(migrated)) {
        throw new IOException(
            disk.describe(name)
                + " and "
                + migrated
                + " have the same number. "
                + CorruptLogException.REBUILD_ADVICE);
      }
      disk.rename(name, migrated);
      disk.syncDirectory();
    }
  }

  private static String withAsciiDigits(String name) {
    var result = new StringBuilder();
    name.codePoints()
        .map(c -> Character.isDigit(c) ? '0' + Character.digit(c, 10) : c)
        .forEach(result::appendCodePoint);
    return result.toString();
  }
}
