package io.quorate.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Blocks the fsyncs of running members, using a {@link PreloadLibrary}. Thread-safe. */
final class HungDisks {
  private final Path dir;
  private final Path library;

  HungDisks(Path dir) throws IOException, InterruptedException {
    this.dir = dir;
    this.library = PreloadLibrary.compile("hung-disk", dir);
  }

  /** Returns the environment with which the member must be started. */
  Map<String, String> environment(int id) {
    return Map.of("LD_PRELOAD", library.toString(), "HUNG_DISK_FILE", flag(id).toString());
  }

  void hang(int id) {
    try {
      Files.createFile(flag(id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void resume(int id) {
    try {
      Files.deleteIfExists(flag(id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path flag(int id) {
    return dir.resolve("hung" + id);
  }
}
