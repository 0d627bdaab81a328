package io.quorate.member;

import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Persists the fact that this member's state has diverged from the leader's, so that it survives
 * restarts. The marker is the file {@code diverged}, which contains the reason. It is cleared only
 * by emptying the data directory.
 */
final class DivergenceMarker {
  private final Path file;

  DivergenceMarker(Path dataDir) {
    file = dataDir.resolve("diverged");
  }

  /** Returns the reason for the divergence, or empty if there is no marker. */
  Optional<String> read() throws IOException {
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }

  void write(String reason) {
    try (FileChannel channel =
        OwnerOnlyFiles.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      channel.write(StandardCharsets.UTF_8.encode(reason + "\n"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
