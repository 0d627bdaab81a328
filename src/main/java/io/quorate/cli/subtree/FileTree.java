package io.quorate.cli.subtree;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Maps a directory tree to records: a file becomes a znode with the file's bytes, and a directory
 * becomes a parent znode, with the value of its {@link #VALUE_FILE} if it has one. Symbolic links
 * are followed. The temporary files of editors and operating systems are ignored, and hidden files
 * are skipped unless they are requested.
 */
public final class FileTree {
  /** Holds the value of its directory's znode. Readers of Kubernetes volumes skip such a name. */
  static final String VALUE_FILE = "..value";

  private static final Pattern IGNORED_NAMES =
      Pattern.compile(
          ".*~|~\\$.*|#.*#|.*\\.sw[op]|.*___jb_(tmp|old)___|(eh)?thumbs\\.db|desktop\\.ini|icon\r"
              + "|__MACOSX|\\$RECYCLE\\.BIN|System Volume Information|lost\\+found|@eaDir"
              + "|\\.DS_Store|\\._.*|\\.#.*",
          Pattern.CASE_INSENSITIVE);

  /** The bookkeeping of Git, of {@code pull} and of a Kubernetes volume. */
  private static final List<String> RESERVED_GLOBS = List.of(".git*", ".quorate", "..*");

  private static final Pattern RESERVED_NAMES =
      Pattern.compile(
          RESERVED_GLOBS.stream()
              .map(glob -> glob.replace(".", "\\.").replace("*", ".*"))
              .collect(Collectors.joining("|")));

  private static final ObjectNode NO_FIELDS = CliJson.MAPPER.createObjectNode();
  private static final ObjectNode FOLDER = CliJson.MAPPER.createObjectNode().put("folder", true);
  private static final ObjectNode SKIP = CliJson.MAPPER.createObjectNode().put("skip", true);

  /** Larger than any cluster accepts for a znode. */
  private static final long MAX_FILE_BYTES = 64 << 20;

  private final boolean includesHidden;
  private final SubtreeRecords records;

  /** The existing spellings, keyed by the path with the last name in NFC. */
  private final Map<String, String> pathsByNfc = new HashMap<>();

  private final Set<String> seen = new HashSet<>();
  private final List<String> ignored = new ArrayList<>();

  /** The paths that have their file's spelling only because a sibling has the preferred one. */
  private final List<String> twins = new ArrayList<>();

  /** The znode paths of the skipped hidden files, and whether each has a reserved name. */
  private final Map<String, Boolean> hidden = new LinkedHashMap<>();

  /**
   * Real paths of the directories being traversed, outermost first, to detect symbolic link cycles.
   */
  private final List<Path> ancestors = new ArrayList<>();

  private final Set<Path> ephemeralFiles = new HashSet<>();
  private final List<String> ephemeral = new ArrayList<>();
  private int fileCount;

  private FileTree(Set<String> spellings, boolean includesHidden, SubtreeRecords records) {
    this.includesHidden = includesHidden;
    this.records = records;
    for (String path : spellings) {
      int nameIndex = path.lastIndexOf('/') + 1;
      String nfcPath = path.substring(0, nameIndex) + toNfc(path.substring(nameIndex));
      pathsByNfc.merge(nfcPath, path, (a, b) -> a.equals(nfcPath) ? a : b);
    }
  }

  /**
   * Adds a record for each file and directory to {@code records}.
   *
   * @param path the znode that {@code directory} maps to
   * @param spellings existing znode paths, whose Unicode form of each name is preserved
   */
  public static FileTree read(
      Path directory,
      String path,
      Set<String> spellings,
      boolean includesHidden,
      SubtreeRecords records)
      throws IOException {
    var tree = new FileTree(spellings, includesHidden, records);
    if (Files.isDirectory(directory)) {
      for (Path above = directory.toRealPath().getParent();
          above != null;
          above = above.getParent()) {
        tree.ephemeralFiles.addAll(PullManifest.ephemeralFiles(above));
      }
    }
    tree.add(directory, path);
    return tree;
  }

  /** Returns the names that no file could have written, and that are therefore never deleted. */
  public List<String> hiddenNames() {
    return includesHidden ? RESERVED_GLOBS : List.of(".*");
  }

  private boolean isSkippedAsHidden(String name) {
    return includesHidden ? RESERVED_NAMES.matcher(name).matches() : name.startsWith(".");
  }

  /** Returns the znode paths of the skipped hidden files; of a reserved one only if it exists. */
  public List<String> hidden(Set<String> existing) {
    return hidden.entrySet().stream()
        .filter(file -> !file.getValue() || existing.contains(file.getKey()))
        .map(Map.Entry::getKey)
        .toList();
  }

  public int fileCount() {
    return fileCount;
  }

  /** Returns the znode paths of the files that {@code pull} wrote for ephemeral znodes. */
  public List<String> ephemeral() {
    return ephemeral;
  }

  /** Returns the znode paths of the ignored editor and OS files. */
  public List<String> ignored() {
    return ignored;
  }

  /**
   * Rejects two files whose names differ only in Unicode normalization, unless each has its znode.
   *
   * @param existing the existing paths that are not in NFC, and their existing NFC forms
   */
  public void requireExistingTwins(Set<String> existing) {
    for (String twin : twins) {
      if (!existing.contains(twin)) {
        throw collision(twin);
      }
    }
  }

  private static CliException collision(String znode) {
    return CliException.failed("two file names map to " + znode + " after Unicode normalization");
  }

  private void add(Path file, String znode) throws IOException {
    if (!seen.add(znode)) {
      throw collision(znode);
    }
    if (Files.isDirectory(file)) {
      addDirectory(file, znode);
    } else {
      addValue(file, znode);
    }
  }

  private void addValue(Path file, String znode) throws IOException {
    if (Files.isRegularFile(file)) {
      fileCount++;
      if (Files.size(file) > MAX_FILE_BYTES) {
        throw CliException.failed(
            file + " has " + Files.size(file) + " bytes, which is too large for a znode");
      }
      records.add(znode, NO_FIELDS, Files.readAllBytes(file));
    } else if (Files.isDirectory(file)) {
      throw CliException.failed(file + " must be a file with the value of " + znode);
    } else if (Files.isSymbolicLink(file)) {
      throw CliException.failed(
          "%s is a symbolic link to %s, which does not exist"
              .formatted(file, Files.readSymbolicLink(file)));
    } else {
      Files.readAttributes(
          file, "*", LinkOption.NOFOLLOW_LINKS); // throws with the reason if the file is missing
      throw CliException.failed(file + " is neither a file nor a directory");
    }
  }

  private void addDirectory(Path directory, String znode) throws IOException {
    Path real = directory.toRealPath();
    if (ancestors.contains(real)) {
      throw CliException.failed(directory + " is a symbolic link to one of its parent directories");
    }
    List<Path> files;
    try (Stream<Path> entries = Files.list(directory)) {
      files = entries.sorted().toList();
    }
    ephemeralFiles.addAll(PullManifest.ephemeralFiles(real));
    var included = new LinkedHashMap<Path, String>();
    Path valueFile = null;
    for (Path file : files) {
      String name = ProcessArguments.fileName(file);
      String child = resolveChild(znode, name, files);
      if (name.equals(VALUE_FILE)) {
        valueFile = file;
      } else if (IGNORED_NAMES.matcher(name).matches()) {
        skip(child);
        ignored.add(child);
      } else if (ephemeralFiles.contains(real.resolve(file.getFileName()))) {
        skip(child);
        ephemeral.add(child);
      } else if (isSkippedAsHidden(name)) {
        skip(child);
        hidden.put(child, RESERVED_NAMES.matcher(name).matches());
      } else {
        included.put(file, child);
        if (!child.equals(preferredPath(znode, name))) {
          twins.add(child);
        }
      }
    }
    if (valueFile == null) {
      records.add(znode, ancestors.isEmpty() ? NO_FIELDS : FOLDER, null);
    } else {
      addValue(valueFile, znode);
    }
    ancestors.add(real);
    for (Map.Entry<Path, String> child : included.entrySet()) {
      add(child.getKey(), child.getValue());
    }
    ancestors.removeLast();
  }

  private void skip(String znode) throws IOException {
    try {
      records.add(ZPath.of(znode).toString(), SKIP, null);
    } catch (IllegalPathException e) {
      // No znode can have that name, so there is none to keep.
    }
  }

  /**
   * Returns the path of the child of {@code parent} for a file name. macOS decomposes characters
   * ("é" becomes "e" and a combining accent), which would otherwise create a second znode next to
   * the one created on other systems. Two spellings that both have a file stay apart.
   *
   * @param files all files of the directory
   */
  private String resolveChild(String parent, String name, List<Path> files) {
    String exactPath = RemoteZnode.childPath(parent, name);
    String preferred = preferredPath(parent, name);
    boolean staysApart =
        !preferred.equals(exactPath)
            && files.stream()
                .map(file -> RemoteZnode.childPath(parent, ProcessArguments.fileName(file)))
                .anyMatch(preferred::equals);
    return staysApart ? exactPath : preferred;
  }

  private String preferredPath(String parent, String name) {
    String nfcPath = RemoteZnode.childPath(parent, toNfc(name));
    return pathsByNfc.getOrDefault(nfcPath, nfcPath);
  }

  static String toNfc(String text) {
    return isAscii(text) ? text : Normalizer.normalize(text, Normalizer.Form.NFC);
  }

  private static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < 128);
  }
}
