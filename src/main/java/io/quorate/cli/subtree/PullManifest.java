package io.quorate.cli.subtree;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.LockedFile;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Records durably which files of a directory {@code pull} wrote, and whether the application has
 * reloaded them. An open manifest locks the directory. Not thread-safe.
 *
 * <p>An application that runs as another user may read the directory recursively, so the manifest
 * and the lock are as readable as a new file. Only the staging directory is private.
 */
public final class PullManifest implements Closeable {
  /** The subdirectory for the manifest and staged files. {@link FileTree} skips it. */
  static final String NAME = ".quorate";

  private static final String FILE_NAME = "manifest.json";
  private static final String MODE = "unix:mode";
  private static final int PERMISSION_BITS = 07777;
  private static final int SHARED_WRITE = 0022;
  private static final int EXECUTE_AND_SPECIAL = 07111;

  private final Path directory;
  private final Path home;
  private final Path file;
  private final Path staging;
  private final String root;
  private final LockedFile lock;
  private final Set<String> names = new TreeSet<>();
  private final Set<String> ephemeralNames = new TreeSet<>();
  private boolean isReloadPending;

  /** The mode of the manifest and the lock; empty if they stay private. */
  private OptionalInt fileMode = OptionalInt.empty();

  /** Creates {@code target} if necessary, for the subtree at {@code root}. */
  public PullManifest(Path target, String root) throws IOException {
    if (Files.exists(target) && !Files.isDirectory(target)) {
      throw CliException.failed(target + " is not a directory");
    }
    this.root = root;
    directory = Files.createDirectories(target).toRealPath();
    home = directory.resolve(NAME);
    file = home.resolve(FILE_NAME);
    staging = home.resolve("staging");
    ensureHome();
    lock =
        LockedFile.tryLock(home, "lock")
            .orElseThrow(
                () -> CliException.failed("another quorate pull is using " + target + "; stop it"));
    try {
      load();
      resetHome();
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  private static void requireNoFileOrLink(Path path) {
    if (Files.isSymbolicLink(path) || Files.isRegularFile(path)) {
      throw CliException.failed(path + " is a file or a symbolic link; remove it");
    }
  }

  private void ensureHome() throws IOException {
    requireNoFileOrLink(home);
    if (!Files.isDirectory(home)) {
      OwnerOnlyFiles.ensureDirectory(home);
    }
  }

  /** Deletes what a crash has left staged, and applies the umask or default ACL to the rest. */
  private void resetHome() throws IOException {
    deleteStaging();
    if (!home.getFileSystem().supportedFileAttributeViews().contains("unix")) {
      return;
    }
    Path probe = Files.createDirectory(staging); // Java cannot read the umask
    int mode = (int) Files.getAttribute(probe, MODE) & PERMISSION_BITS & ~SHARED_WRITE;
    boolean ownsHome = Files.getOwner(probe).equals(Files.getOwner(home));
    Files.delete(probe);
    fileMode = OptionalInt.of(mode & ~EXECUTE_AND_SPECIAL);
    if (ownsHome) {
      trySetMode(home, mode);
      makeReadable(home.resolve("lock"));
      makeReadable(file);
    }
  }

  private void makeReadable(Path path) throws IOException {
    if (fileMode.isPresent() && Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
      trySetMode(path, fileMode.getAsInt());
    }
  }

  private static void trySetMode(Path path, int mode) throws IOException {
    try {
      if (((int) Files.getAttribute(path, MODE) & PERMISSION_BITS) != mode) {
        Files.setAttribute(path, MODE, mode);
      }
    } catch (FileSystemException notPermitted) {
      // The file belongs to another user, or the mount options fix all modes.
    }
  }

  private void load() throws IOException {
    if (Files.notExists(file)) {
      return;
    }
    JsonNode document = read(file);
    document.path("names").forEach(name -> names.add(name.asString()));
    document.path("ephemeral").forEach(name -> ephemeralNames.add(name.asString()));
    isReloadPending = document.path("reloadPending").asBoolean(true);
    String source = document.path("path").asString("");
    if (!source.equals(root)) {
      throw CliException.failed(
          "%s has the files of %s; use another directory, or delete %s"
              .formatted(directory, source, home));
    }
  }

  private static JsonNode read(Path file) throws IOException {
    try {
      JsonNode document = CliJson.MAPPER.readTree(Files.readAllBytes(file));
      document.required("names").forEach(JsonNode::asString);
      return document;
    } catch (JacksonException e) {
      throw CliException.failed(file + " is damaged; delete it, and any obsolete files");
    }
  }

  /** Returns the files that a pull into {@code directory} has written for ephemeral znodes. */
  static List<Path> ephemeralFiles(Path directory) throws IOException {
    Path manifest = directory.resolve(NAME).resolve(FILE_NAME);
    return Files.isReadable(manifest)
        ? read(manifest)
            .path("ephemeral")
            .valueStream()
            .map(name -> directory.resolve(name.asString("")))
            .toList()
        : List.of();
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
  Path createStaging() throws IOException {
    Files.createDirectories(directory);
    ensureHome();
    resetHome();
    OwnerOnlyFiles.ensureDirectory(staging);
    return staging;
  }

  void deleteStaging() throws IOException {
    requireNoFileOrLink(home);
    requireNoFileOrLink(staging);
    if (Files.isDirectory(staging)) {
      try (Stream<Path> files = Files.list(staging)) {
        for (Path staged : files.toList()) {
          Files.delete(staged);
        }
      }
      Files.delete(staging);
    }
  }

  /** Must precede the first change, so that a crash loses neither a name nor the reload. */
  void beginUpdate(Set<String> newNames, Set<String> ephemeral) throws IOException {
    ephemeralNames.addAll(ephemeral);
    names.addAll(newNames);
    isReloadPending = true;
    save();
  }

  void finishUpdate(Set<String> newNames, Set<String> ephemeral) throws IOException {
    if (names.retainAll(newNames) || !ephemeralNames.equals(ephemeral)) {
      ephemeralNames.clear();
      ephemeralNames.addAll(ephemeral);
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
    var document =
        Map.of(
            "path",
            root,
            "names",
            names,
            "ephemeral",
            ephemeralNames,
            "reloadPending",
            isReloadPending);
    Path temp = home.resolve("manifest.tmp");
    AtomicFiles.replace(
        file,
        temp,
        channel -> {
          makeReadable(temp);
          Channels.newOutputStream(channel).write(CliJson.MAPPER.writeValueAsBytes(document));
        });
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
