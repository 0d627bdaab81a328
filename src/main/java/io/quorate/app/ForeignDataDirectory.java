package io.quorate.app;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Rejects a data directory that belongs to etcd or ZooKeeper. A member would create an empty store
 * beside their files and report it as healthy, and clients would conclude that all data was
 * deleted. Nothing is written.
 */
final class ForeignDataDirectory {
  private ForeignDataDirectory() {}

  /**
   * Checks the directory and its direct subdirectories, because a volume is often mounted one level
   * above the data. A directory that a member has already used is accepted.
   *
   * @throws StartupException with the commands that migrate the data
   */
  static void reject(Path dataDir) {
    if (isOwn(dataDir)) {
      return;
    }
    for (Path directory : selfAndSubdirectories(dataDir)) {
      if (isEtcdMember(directory) || isEtcdMember(directory.resolve("member"))) {
        throw new StartupException(
            "The data directory %s holds etcd's data, in %s. Nothing was changed."
                .formatted(dataDir, directory),
            "Run \"etcdctl snapshot save snapshot.db\" against etcd, then \"quorate restore"
                + " snapshot.db --quorate.data-dir=NEW\", and start this member on NEW. To migrate"
                + " without stopping etcd, start it on an empty directory: see"
                + " docs/operating/from-etcd.md.",
            null);
      }
      if (holdsZooKeeperFiles(directory.resolve("version-2"))
          || directory.endsWith("version-2") && holdsZooKeeperFiles(directory)) {
        throw new StartupException(
            "The data directory %s holds ZooKeeper's data, in %s. Nothing was changed."
                .formatted(dataDir, directory),
            ("Stop ZooKeeper, run \"quorate migrate %s --quorate.data-dir=NEW\", and start this"
                    + " member on NEW. To migrate without stopping ZooKeeper, start it on an empty"
                    + " directory: see docs/operating/from-zookeeper.md.")
                .formatted(directory),
            null);
      }
    }
  }

  /** Whether a member or a restore has used the directory. */
  private static boolean isOwn(Path dataDir) {
    return Files.isRegularFile(dataDir.resolve("boot"));
  }

  private static boolean isEtcdMember(Path directory) {
    return Files.isRegularFile(directory.resolve("snap/db"))
        || entries(directory.resolve("wal")).stream()
            .anyMatch(file -> name(file).matches("\\p{XDigit}{16}-\\p{XDigit}{16}\\.wal"));
  }

  private static boolean holdsZooKeeperFiles(Path directory) {
    return entries(directory).stream()
        .anyMatch(file -> name(file).matches("(snapshot|log)\\.\\p{XDigit}+(\\.\\w+)?"));
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  private static List<Path> selfAndSubdirectories(Path directory) {
    return Stream.concat(
            Stream.of(directory), entries(directory).stream().filter(Files::isDirectory))
        .toList();
  }

  /** Empty if the directory cannot be listed; opening the member reports an unusable one. */
  private static List<Path> entries(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of();
    }
  }
}
