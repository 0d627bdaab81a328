package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.KeyException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The key file option of the commands that read or write encrypted files; a picocli mixin. */
final class KeyFileOption {
  private static final String VARIABLE = "QUORATE_ENCRYPTION_KEY_FILE";

  @Option(
      names = {"--quorate.encryption.key-file", "--key-file"},
      paramLabel = "FILE",
      description = "Key file for encryption at rest (env: " + VARIABLE + ").")
  @Nullable Path file;

  /** Loads the key file, or returns {@link Encryption#NONE} if none is specified. */
  Encryption load() {
    String variable = System.getenv().getOrDefault(VARIABLE, "");
    if (file == null && variable.isBlank()) {
      return Encryption.NONE;
    }
    try {
      return Encryption.load(file == null ? ProcessArguments.path(variable) : file);
    } catch (KeyException e) {
      throw CliException.of(e);
    }
  }
}
