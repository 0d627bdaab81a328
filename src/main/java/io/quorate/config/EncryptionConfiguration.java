package io.quorate.config;

import java.nio.file.Path;
import java.util.Optional;

/**
 * Settings of encryption at rest.
 *
 * @param decrypt whether the keys are used only for reading, to switch encryption off
 */
public record EncryptionConfiguration(Path keyFile, boolean decrypt) {
  static Optional<EncryptionConfiguration> from(ConfigValues values) {
    boolean decrypt = values.get(ConfigKeys.ENCRYPTION_DECRYPT);
    Optional<Path> keyFile = values.get(ConfigKeys.ENCRYPTION_KEY_FILE);
    if (keyFile.isPresent() && keyFile.get().startsWith(values.get(ConfigKeys.DATA_DIR))) {
      throw values.invalid(
          ConfigKeys.ENCRYPTION_KEY_FILE,
          "a file outside quorate.data-dir, so that a copy of the data does not include its key");
    }
    return keyFile.map(file -> new EncryptionConfiguration(file, decrypt));
  }
}
