package io.quorate.cli.subtree;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.subtree.SubtreeSnapshot.Entry;
import io.quorate.cli.subtree.SubtreeSnapshot.Kind;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.DirectorySync;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One update of a directory from a snapshot, the inverse of {@link FileTree}.
 *
 * <p>All names are validated and all contents staged before the first file is replaced, so a
 * conflict or a full disk changes nothing. No symbolic link below the directory is followed.
 */
public final class DirectoryUpdate {
  private static final int MAX_NAME_BYTES = 255;

  private final PullManifest manifest;
  private final FileStager stager;
  private final Path directory;
  private final boolean isPosix;

  /** By name in the manifest, parents first. */
  private final Map<String, Entry> wanted = new LinkedHashMap<>();

  /** What an earlier update wrote and the snapshot no longer has, parents first. */
  private final TreeSet<Path> obsolete = new TreeSet<>();

  private final TreeSet<Path> newDirectories = new TreeSet<>();
  private final Map<Path, Path> stagedByTarget = new LinkedHashMap<>();

  /** The numbers of files, without directories. */
  public record Result(int written, int deleted) {}

  private DirectoryUpdate(PullManifest manifest, FileStager stager) {
    this.manifest = manifest;
    this.stager = stager;
    directory = manifest.directory();
    isPosix = directory.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  public static Result apply(PullManifest manifest, FileStager stager, SubtreeSnapshot snapshot)
      throws IOException {
    var update = new DirectoryUpdate(manifest, stager);
    Path staging = manifest.createStaging();
    try {
      update.findWanted(snapshot);
      update.requireRemainingFile(snapshot.root().path());
      update.findObsolete();
      update.stageChanges(staging);
      return update.commit();
    } finally {
      manifest.deleteStaging();
    }
  }

  private void findWanted(SubtreeSnapshot snapshot) {
    if (snapshot.root().data().length > 0) {
      want(FileTree.VALUE_FILE, snapshot.root());
    }
    boolean ignoresCase =
        Files.exists(directory.resolve(PullManifest.NAME.toUpperCase(Locale.ROOT)));
    var pathsByFoldedName = new HashMap<String, String>();
    for (Entry entry : snapshot.entries()) {
      Path file = resolve(entry.name());
      if (isValueFile(entry.name().toLowerCase(Locale.ROOT))) {
        throw CliException.failed(
            "%s has the name that pull reserves for the value of a folder; rename the znode"
                .formatted(entry.path()));
      }
      String folded = Normalizer.normalize(entry.name(), Normalizer.Form.NFC);
      String other = pathsByFoldedName.put(folded.toLowerCase(Locale.ROOT), entry.path());
      if (ignoresCase && other != null) {
        throw CliException.failed(
            "%s and %s are the same file here; rename one".formatted(other, entry.path()));
      }
      boolean hasValue = entry.data().length > 0;
      boolean isDirectory =
          switch (entry.kind()) {
            case FOLDER, RECREATED_FOLDER -> true;
            case EMPTIED_FOLDER -> !manifest.names().contains(entry.name());
            // Only apply gives an empty folder its content type.
            case VALUE -> !hasValue && Files.isDirectory(file);
          };
      want(entry.name() + (isDirectory ? "/" : ""), entry);
      // Without a file, apply would turn an empty value into an empty folder.
      boolean isValue = entry.kind() == Kind.VALUE || entry.kind() == Kind.RECREATED_FOLDER;
      if (isDirectory && (hasValue || isValue)) {
        want(entry.name() + "/" + FileTree.VALUE_FILE, entry);
      }
    }
  }

  private void want(String name, Entry entry) {
    Path file = resolve(name);
    if (Files.isSymbolicLink(file)) {
      throw CliException.failed(
          file + " is a symbolic link, which pull does not follow; remove it");
    }
    wanted.put(name, entry);
  }

  private static boolean isValueFile(String name) {
    return ("/" + name).endsWith("/" + FileTree.VALUE_FILE);
  }

  private static boolean belongsToFolder(String name) {
    return name.endsWith("/") || isValueFile(name);
  }

  private Path resolve(String name) {
    Path file = directory;
    for (String segment : name.split("/")) {
      Path element;
      try {
        element =
            Path.of(ProcessArguments.requireDecoded("the file name " + name, segment))
                .getFileName();
      } catch (InvalidPathException e) {
        element = null;
      }
      if (element == null
          || segment.matches(isPosix ? "\\.{0,2}" : ".*[\\\\:].*|.*[. ]|")
          || segment.equalsIgnoreCase(PullManifest.NAME)
          || segment.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
        throw CliException.failed(
            "the name %s is reserved, too long or invalid in %s; rename the znode"
                .formatted(name, directory));
      }
      file = file.resolve(element);
    }
    return file;
  }

  private void requireRemainingFile(String root) {
    if (wanted.keySet().stream().allMatch(DirectoryUpdate::belongsToFolder)
        && !manifest.names().stream().allMatch(DirectoryUpdate::belongsToFolder)) {
      throw CliException.failed(
          "%s is empty, so every file would be deleted; delete them and %s if that is intended"
              .formatted(root, directory.resolve(PullManifest.NAME)));
    }
  }

  private void findObsolete() throws IOException {
    for (String name : manifest.names()) {
      Path file = resolve(name);
      if (!wanted.containsKey(name)
          && (name.endsWith("/") ? Files.isDirectory(file) : Files.isRegularFile(file))
          && file.toRealPath().equals(file)) {
        obsolete.add(file);
      }
    }
  }

  private void stageChanges(Path staging) throws IOException {
    for (Map.Entry<String, Entry> named : wanted.entrySet()) {
      Entry entry = named.getValue();
      Path file = resolve(named.getKey());
      boolean isDirectory = named.getKey().endsWith("/");
      boolean exists = isDirectory ? Files.isDirectory(file) : Files.isRegularFile(file);
      if (!exists) {
        requireReplaceable(file, entry);
      }
      if (exists
          && manifest.names().contains(named.getKey())
          && (isDirectory || stager.isCurrent(file, entry))) {
        continue;
      }
      if (Files.isDirectory(parent(file)) && !Files.isWritable(parent(file))) {
        throw CliException.failed(parent(file) + ": permission denied");
      }
      if (isDirectory) {
        newDirectories.add(file);
      } else {
        Path staged = staging.resolve(Integer.toString(stagedByTarget.size()));
        stager.stage(staged, file, exists ? file : formerFile(file), entry);
        stagedByTarget.put(file, staged);
      }
    }
  }

  /** Returns the file that had the value before its znode gained or lost children, if any. */
  private @Nullable Path formerFile(Path file) {
    Path former =
        file.endsWith(FileTree.VALUE_FILE) ? parent(file) : file.resolve(FileTree.VALUE_FILE);
    return obsolete.contains(former) && Files.isRegularFile(former) ? former : null;
  }

  /** A file can become a directory, or the reverse, only if no file of another writer is lost. */
  private void requireReplaceable(Path file, Entry entry) throws IOException {
    if (Files.exists(file, NOFOLLOW_LINKS)) {
      try (Stream<Path> contents = Files.walk(file)) {
        for (Path existing : contents.toList()) {
          if (!obsolete.contains(existing)) {
            throw CliException.failed(
                "%s would replace %s, which pull did not write; move it"
                    .formatted(entry.path(), existing));
          }
        }
      }
    }
  }

  private Result commit() throws IOException {
    Set<String> ephemeral =
        wanted.keySet().stream()
            .filter(name -> Objects.requireNonNull(wanted.get(name)).isEphemeral())
            .collect(Collectors.toSet());
    var changed = new HashSet<>(stagedByTarget.keySet());
    changed.addAll(obsolete);
    changed.addAll(newDirectories);
    if (!changed.isEmpty()) {
      manifest.beginUpdate(wanted.keySet(), ephemeral);
    }
    int deletedCount = (int) obsolete.stream().filter(Files::isRegularFile).count();
    for (Path file : obsolete.descendingSet()) {
      try {
        Files.deleteIfExists(file);
      } catch (DirectoryNotEmptyException e) {
        // It has files of another writer.
      }
    }
    for (Path newDirectory : newDirectories) {
      Files.createDirectories(newDirectory);
    }
    for (Map.Entry<Path, Path> staged : stagedByTarget.entrySet()) {
      AtomicFiles.move(staged.getValue(), staged.getKey());
    }
    for (Path parent :
        changed.stream()
            .map(DirectoryUpdate::parent)
            .distinct()
            .filter(Files::isDirectory)
            .toList()) {
      DirectorySync.force(parent);
    }
    manifest.finishUpdate(wanted.keySet(), ephemeral);
    return new Result(stagedByTarget.size(), deletedCount);
  }

  private static Path parent(Path file) {
    return Objects.requireNonNull(file.getParent());
  }
}
