package io.quorate.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Builds libraries that inject faults into a member process with {@code LD_PRELOAD}. Requires
 * {@code cc}.
 */
final class PreloadLibrary {
  private PreloadLibrary() {}

  /** Compiles the resource {@code /cluster/NAME.c} into {@code dir}, and returns the library. */
  static Path compile(String name, Path dir) throws IOException, InterruptedException {
    Path source = dir.resolve(name + ".c");
    Path library = dir.resolve(name + ".so");
    try (InputStream code = PreloadLibrary.class.getResourceAsStream("/cluster/" + name + ".c")) {
      Files.copy(Objects.requireNonNull(code), source);
    }
    var compiler =
        new ProcessBuilder(
            "cc", "-shared", "-fPIC", "-o", library.toString(), source.toString(), "-ldl");
    if (compiler.redirectError(ProcessBuilder.Redirect.INHERIT).start().waitFor() != 0) {
      throw new IOException("failed to compile " + source);
    }
    return library;
  }
}
