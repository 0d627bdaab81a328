package io.quorate.cluster;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Map;

/** Shifts the wall clocks of running members, using a library injected with {@code LD_PRELOAD}. */
final class SkewedClocks {
  private final Path dir;
  private final Path library;

  SkewedClocks(Path dir, int members) throws IOException, InterruptedException {
    this.dir = dir;
    this.library = PreloadLibrary.compile("skewed-clock", dir);
    for (int id = 1; id <= members; id++) {
      setOffset(id, 0);
    }
  }

  Map<String, String> environment(int id) {
    return Map.of("LD_PRELOAD", library.toString(), "SKEWED_CLOCK_FILE", file(id).toString());
  }

  void setOffset(int id, long seconds) {
    try (var file = new RandomAccessFile(file(id).toFile(), "rw")) {
      boolean swap = ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN;
      file.writeLong(swap ? Long.reverseBytes(seconds) : seconds);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path file(int id) {
    return dir.resolve("clock" + id);
  }
}
