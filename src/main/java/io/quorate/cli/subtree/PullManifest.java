package io.quorate.cli.subtree;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.LockedFile;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Records durably which files of a directory {@code pull} wrote, and whether the application has
 * reloaded them. An open manifest locks the directory. Not thread-safe.
 */
public final class PullManifest implements Closeable {
  /** The subdirectory for the manifest and staged files. It is hidden, so apply ignores it. */
  static final String NAME = ".quorate";

  private final Path directory;
  private final Path home;
  private final Path file;
  private final String root;
  private final LockedFile lock;
  private final Set<String> names = new TreeSet<>();
  private boolean isReloadPending;

  /** Creates {@code target} if necessary, for the subtree at {@code root}. */
  public PullManifest(Path target, String root) throws IOException {
    if (Files.exists(target) && !Files.isDirectory(target)) {
      throw CliException.failed(target + " is not a directory");
    }
    this.root = root;
    directory = Files.createDirectories(target).toRealPath();
    home = directory.resolve(NAME);
    file = home.resolve("manifest.json");
    ensurePrivateDirectory(home);
    lock =
        LockedFile.tryLock(home, "lock")
            .orElseThrow(
                () -> CliException.failed("another quorate pull is using " + target + "; stop it"));
    try {
      load();
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  private static void ensurePrivateDirectory(Path path) throws IOException {
    if (Files.isSymbolicLink(path) || Files.isRegularFile(path)) {
      throw CliException.failed(path + " is a file or a symbolic link; remove it");
    }
    OwnerOnlyFiles.ensureDirectory(path);
  }

  private void load() throws IOException {
    if (Files.notExists(file)) {
      return;
    }
    JsonNode document;
    try {
      document = CliJson.MAPPER.readTree(Files.readAllBytes(file));
      document.required("names").forEach(name -> names.add(name.asString()));
    } catch (JacksonException e) {
      throw CliException.failed(file + " is damaged; delete it, and any obsolete files");
    }
    isReloadPending = document.path("reloadPending").asBoolean(true);
    String source = document.path("path").asString("");
    if (!source.equals(root)) {
      throw CliException.failed(
          "%s has the files of %s; use another directory, or delete %s"
              .formatted(directory, source, home));
    }
  }

  /** Returns the real path of the directory. */
  Path directory() {
    return directory;
  }

  /** Returns relative paths. That of a directory ends with a slash. */
  Set<String> names() {
    return Collections.unmodifiableSet(names);
  }

  /** Returns an empty directory on the same file system, which only this user can enter. */
  Path clearStaging() throws IOException {
    Path staging = home.resolve("staging");
    Files.createDirectories(directory);
    ensurePrivateDirectory(home);
    ensurePrivateDirectory(staging);
    try (Stream<Path> files = Files.list(staging)) {
      for (Path staged : files.toList()) {
        Files.delete(staged);
      }
    }
    Files.delete(staging); // a recursive chmod or setfacl may have opened it to other users
    ensurePrivateDirectory(staging);
    return staging;
  }

  /** Must precede the first change, so that a crash loses neither a name nor the reload. */
  void beginUpdate(Set<String> newNames) throws IOException {
    names.addAll(newNames);
    isReloadPending = true;
    save();
  }

  void finishUpdate(Set<String> newNames) throws IOException {
    if (names.retainAll(newNames)) {
      save();
    }
  }

  public boolean isReloadPending() {
    return isReloadPending;
  }

  public void finishReload() throws IOException {
    isReloadPending = false;
    save();
  }

  private void save() throws IOException {
    var document = Map.of("path", root, "names", names, "reloadPending", isReloadPending);
    AtomicFiles.replace(
        file, home.resolve("manifest.tmp"), CliJson.MAPPER.writeValueAsBytes(document));
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
