package io.quorate.testing;

import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.KeyFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A key file for encryption at rest, and the keys that a member has loaded from it. */
public record TestKeys(Path file, Encryption encryption) {
  /** Creates a key file in {@code directory}. */
  public static TestKeys create(Path directory) {
    try {
      Path file = Files.createTempDirectory(directory, "keys").resolve("keys.json");
      KeyFile.generate().create(file);
      return new TestKeys(file, Encryption.load(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Adds a primary key, reloads the file and returns the key's ID. */
  public long rotate() {
    try {
      KeyFile.read(file).rotate().replace(file);
      encryption.reload(Set.of());
      return encryption.writeKeyId();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Removes all keys but the primary one from the file, and reloads it. */
  public void retireOldKeys() throws IOException {
    KeyFile keys = KeyFile.read(file);
    for (long id : keys.ids()) {
      keys = id == keys.primary().id() ? keys : keys.without(id);
    }
    keys.replace(file);
    encryption.reload(Set.of());
  }

  /** Changes one character of the first key in the file, and keeps its ID. */
  public void corruptKeyMaterial() throws IOException {
    var json = new StringBuilder(Files.readString(file));
    int position = json.indexOf("\"", json.indexOf(":", json.indexOf("\"value\""))) + 30;
    json.setCharAt(position, json.charAt(position) == 'A' ? 'B' : 'A');
    Files.writeString(file, json);
  }

  /** Loads the keys as a member does that switches encryption off. */
  public Encryption decryptOnly() throws IOException {
    return Encryption.load(file, true);
  }

  /** Returns the files below {@code root}, relative to it, that contain {@code marker}. */
  public static List<String> filesContaining(Path root, String marker) throws IOException {
    var found = new ArrayList<String>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).contains(marker)) {
          found.add(root.relativize(file).toString());
        }
      }
    }
    return found;
  }
}
