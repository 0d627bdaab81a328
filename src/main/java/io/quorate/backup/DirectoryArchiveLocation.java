package io.quorate.backup;

import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A directory that holds member archives, each in {@code CLUSTER/member-N}. */
record DirectoryArchiveLocation(Path archive) implements ArchiveLocation {
  @Override
  public ArchiveStore open(String clusterId, int member, Path dataDir) throws IOException {
    return DirectoryArchiveStore.open(archive, clusterId, member, dataDir);
  }

  @Override
  public List<MemberSource> sources() throws IOException {
    var directories = new ArrayList<Path>(List.of(archive));
    for (Path cluster : subdirectories(archive)) {
      directories.add(cluster);
      directories.addAll(subdirectories(cluster));
    }
    var sources = new ArrayList<MemberSource>();
    for (Path directory : directories) {
      var store = DirectoryArchiveStore.openReadOnly(directory);
      if (!store.list().isEmpty()) {
        String cluster = String.valueOf(directory.toAbsolutePath().getParent());
        sources.add(new MemberSource(store, cluster));
      }
    }
    return sources;
  }

  private static List<Path> subdirectories(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(Files::isDirectory)
          .filter(entry -> !entry.endsWith(OwnerOnlyFiles.LOST_AND_FOUND))
          .sorted()
          .toList();
    }
  }

  @Override
  public String toString() {
    return archive.toString();
  }

  @Override
  public void close() {}
}
