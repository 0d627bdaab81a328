package io.quorate.cli;

import io.quorate.cli.SubtreePlan.DesiredState;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.migration.etcd.snapshot.EtcdSnapshot;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.ZPath;
import io.quorate.storage.files.OwnerOnlyFiles;
import io.quorate.storage.files.TextFile;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * The input of {@code import}: a JSON Lines file written by {@code export}, by hand or by another
 * tool. The file is read twice. The first pass validates every line before anything is written.
 * Memory use depends on the number of znodes, not on their size.
 *
 * <p>Not thread-safe. {@link #close} deletes the temporary copy, if one was made.
 */
final class ExportFile implements Closeable {
  private static final JsonMapper STRICT =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private static final List<String> DATA_FIELDS =
      List.of("path", "data", "dataBase64", "secret", "restricted");
  private static final List<String> ORIGIN_FIELDS = List.of("acl", "restricted", "secret");
  private static final List<String> MODES = List.of("persistent", "container");

  /**
   * Matches the suffix of a sequential name. The leading zero distinguishes it from a Unix time in
   * seconds.
   */
  private static final Pattern SEQUENTIAL_NAME = Pattern.compile(".*(0\\d{9})");

  private final String name;
  private Path source;
  private boolean isTempFile;
  private boolean isConverted;
  private int flaggedKeyCount;
  private final String rootPath;

  private final Map<String, Entry> entries = new HashMap<>();
  private final Set<String> secrets = new HashSet<>();
  private int lineCount;

  /** The depths present in the file if any znode precedes its parent; otherwise empty. */
  private final TreeSet<Integer> depths = new TreeSet<>();

  /** Information about one znode, collected from the whole file. */
  private static final class Entry {
    /** Line number, or 0 for an ancestor that has no line of its own. */
    int line;

    int childCount;
    boolean hasDescendants;
    boolean hasAcl;
    int sequence;
    int maxSequenceSuffix = -1;
  }

  /** Receives znodes, parents first. */
  interface Visitor {
    void visit(String znode, DesiredState desired);
  }

  private interface LineHandler {
    void handle(int lineNumber, JsonNode line);
  }

  private ExportFile(String name, Path source, boolean isTempFile, String rootPath) {
    this.name = name;
    this.source = source;
    this.isTempFile = isTempFile;
    this.rootPath = rootPath;
  }

  /**
   * Opens and validates a file.
   *
   * @param name the file name, or "-" for standard input
   * @param rootPath the znode that the root of the export is imported as
   * @throws CliException if a line is invalid
   */
  static ExportFile open(String name, String rootPath) throws IOException {
    Path path = name.equals("-") ? null : ProcessArguments.path(name);
    if (path != null && EtcdSnapshot.isEtcdFormat(path)) {
      throw CliException.failed(
          "%s is an etcd snapshot; create a cluster from it: quorate restore %s --quorate.data-dir=DIRECTORY"
              .formatted(name, name));
    }
    ExportFile file =
        path != null && Files.isRegularFile(path)
            ? new ExportFile(name, path, false, rootPath)
            : new ExportFile(name, copyToTempFile(path), true, rootPath);
    try {
      if (ConsulExport.isConsulExport(file.source)) {
        file.convertFromConsul();
      }
      file.validate();
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
    return file;
  }

  private void convertFromConsul() throws IOException {
    Path original = source;
    boolean wasTempFile = isTempFile;
    source = Files.createTempFile("quorate", ".jsonl"); // readable only by its owner
    isTempFile = true;
    isConverted = true;
    try {
      var consul = new ConsulExport(name);
      consul.convert(original, source);
      flaggedKeyCount = consul.flaggedKeyCount();
    } finally {
      if (wasTempFile) {
        Files.delete(original);
      }
    }
  }

  /** Number of Consul keys whose flags were dropped. */
  int flaggedKeyCount() {
    return flaggedKeyCount;
  }

  /** Copies a pipe, which can be read only once, to a temporary file. Null means standard input. */
  private static Path copyToTempFile(@Nullable Path pipe) throws IOException {
    try (InputStream in = pipe == null ? System.in : Files.newInputStream(pipe)) {
      Path copy = Files.createTempFile("quorate", ".jsonl"); // readable only by its owner
      try (OutputStream out = OwnerOnlyFiles.overwrite(copy)) {
        in.transferTo(out);
      }
      return copy;
    }
  }

  @Override
  public void close() throws IOException {
    if (isTempFile) {
      Files.deleteIfExists(source);
    }
  }

  private void validate() throws IOException {
    boolean[] isOutOfOrder = new boolean[1];
    read(
        (lineNumber, line) -> {
          String znode = znodePath(lineNumber, line);
          validateFields(lineNumber, line);
          // An entry without a line means that a descendant came before this znode.
          isOutOfOrder[0] |= entries.containsKey(znode) && !contains(znode);
          Entry entry = entryFor(znode);
          if (entry.line > 0) {
            throw invalidLine(lineNumber, "repeats the path of line " + entry.line);
          }
          entry.line = lineNumber;
          entry.hasAcl = line.has("acl");
          if (line.path("secret").asBoolean(false)) {
            secrets.add(znode);
          }
          lineCount++;
          entry.sequence = line.path("sequence").asInt(0);
          depths.add(depth(znode));
          if (!znode.equals(rootPath)) {
            Entry parent = entryFor(RemoteZnode.parentPath(znode));
            parent.childCount++;
            markAncestors(znode);
            Matcher matcher = SEQUENTIAL_NAME.matcher(znode);
            if (matcher.matches()) {
              parent.maxSequenceSuffix =
                  Math.max(parent.maxSequenceSuffix, Integer.parseInt(matcher.group(1)));
            }
          }
        });
    if (lineCount == 0) {
      throw CliException.failed(name + " is empty; the export may have failed");
    }
    if (!isOutOfOrder[0]) {
      depths.clear();
    }
  }

  /** Returns the entry for {@code znode}, creating it and its ancestors' entries if absent. */
  private Entry entryFor(String znode) {
    for (String ancestor = znode;
        !entries.containsKey(ancestor);
        ancestor = RemoteZnode.parentPath(ancestor)) {
      entries.put(ancestor, new Entry());
    }
    return Objects.requireNonNull(entries.get(znode));
  }

  private void markAncestors(String znode) {
    for (String ancestor = RemoteZnode.parentPath(znode);
        !entryFor(ancestor).hasDescendants;
        ancestor = RemoteZnode.parentPath(ancestor)) {
      entryFor(ancestor).hasDescendants = true;
    }
  }

  /** Calls {@code visitor} for each znode. */
  void forEach(Visitor visitor) throws IOException {
    for (int depth : depths.isEmpty() ? List.of(-1) : depths) {
      read(
          (lineNumber, line) -> {
            String znode = znodePath(lineNumber, line);
            if (depth < 0 || depth(znode) == depth) {
              visitor.visit(znode, desiredState(lineNumber, line, znode));
            }
          });
    }
  }

  private void read(LineHandler handler) throws IOException {
    try (TextFile text = TextFile.open(source)) {
      for (String line = text.next(); line != null; line = text.next()) {
        if (!line.isBlank()) {
          int lineNumber = text.lineNumber();
          JsonNode document;
          try {
            document = STRICT.readTree(line);
          } catch (UnexpectedEndOfInputException e) {
            throw invalidLine(
                lineNumber,
                "has an incomplete JSON object: use \"jq -c .\" to write one object per line");
          } catch (JacksonException e) {
            String column =
                e.getLocation() == null ? "" : " at column " + e.getLocation().getColumnNr();
            throw invalidLine(
                lineNumber, "is not a single JSON object: " + CliJson.reason(e) + column);
          }
          handler.handle(lineNumber, document);
        }
      }
    }
  }

  private static int depth(String znode) {
    return znode.length() == 1 ? 0 : (int) znode.chars().filter(c -> c == '/').count();
  }

  private String znodePath(int lineNumber, JsonNode line) {
    if (!line.path("path").isString()) {
      throw invalidLine(lineNumber, "is not an export record: it has no \"path\" field");
    }
    String path = line.path("path").asString("").replaceFirst("^/", "").replaceFirst("/$", "");
    try {
      return path.isEmpty() ? rootPath : ZPath.of(RemoteZnode.childPath(rootPath, path)).toString();
    } catch (IllegalPathException e) {
      throw invalidLine(lineNumber, "has an invalid path: " + e.getMessage());
    }
  }

  private void validateFields(int lineNumber, JsonNode line) {
    if (line.has("children")) {
      throw invalidLine(
          lineNumber,
          "is a view=tree response; use \"quorate export\" to create a file for import");
    }
    for (String field : line.propertyNames()) {
      if (!DATA_FIELDS.contains(field) && !RemoteZnode.ATTRIBUTES.contains(field)) {
        throw invalidLine(lineNumber, "has the unknown field \"" + field + "\"");
      }
    }
    require(lineNumber, line, "contentType", line.path("contentType").isString(), "a string");
    require(lineNumber, line, "secret", line.path("secret").isBoolean(), "true or false");
    require(lineNumber, line, "restricted", line.path("restricted").isBoolean(), "true or false");
    if (line.path("secret").asBoolean(false) && !line.has("data") && !line.has("dataBase64")) {
      throw invalidLine(lineNumber, "has a masked secret instead of its value");
    }
    require(lineNumber, line, "acl", line.path("acl").isArray(), "an array");
    require(
        lineNumber,
        line,
        "mode",
        MODES.contains(line.path("mode").asString("")),
        "one of " + MODES);
    require(lineNumber, line, "ttl", line.path("ttl").isValueNode(), "a duration such as 30s");
    require(lineNumber, line, "sequence", line.path("sequence").canConvertToInt(), "a number");
    data(lineNumber, line);
  }

  private DesiredState desiredState(int lineNumber, JsonNode line, String znode) {
    ObjectNode origin = CliJson.MAPPER.createObjectNode();
    ORIGIN_FIELDS.stream().filter(line::has).forEach(name -> origin.set(name, line.get(name)));
    Map<String, JsonNode> attributes = RemoteZnode.attributes(line);
    // In a file, a TTL from 1000 up needs no unit, and is in milliseconds.
    String ttl = line.path("ttl").asString("");
    if (ttl.matches("0*[1-9]\\d{3,}")) {
      attributes.put("ttl", StringNode.valueOf(ttl + "ms"));
    }
    return new DesiredState(data(lineNumber, line), attributes, origin, !hasAclAtOrAbove(znode));
  }

  /** An export omits open ACLs, so below a line with an ACL, a line without one is open. */
  private boolean hasAclAtOrAbove(String znode) {
    String ancestor = znode;
    while (!entryFor(ancestor).hasAcl && !ancestor.equals(rootPath)) {
      ancestor = RemoteZnode.parentPath(ancestor);
    }
    return entryFor(ancestor).hasAcl;
  }

  /**
   * Returns the line's data, or null if it has none, in which case an existing znode keeps its
   * data.
   */
  private byte @Nullable [] data(int lineNumber, JsonNode line) {
    require(
        lineNumber,
        line,
        "data",
        line.path("data").isString(),
        "a string; quote other JSON values");
    require(lineNumber, line, "dataBase64", line.path("dataBase64").isString(), "a string");
    if (line.has("data") && line.has("dataBase64")) {
      throw invalidLine(lineNumber, "has both \"data\" and \"dataBase64\"");
    }
    if (!line.has("dataBase64")) {
      return line.has("data")
          ? line.path("data").asString("").getBytes(StandardCharsets.UTF_8)
          : null;
    }
    try {
      // Both alphabets of RFC 4648.
      String text = line.path("dataBase64").asString("").replace('-', '+').replace('_', '/');
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw invalidLine(lineNumber, "has \"dataBase64\" that is not Base64");
    }
  }

  private void require(
      int lineNumber, JsonNode line, String field, boolean isValid, String expected) {
    if (line.has(field) && !isValid) {
      throw invalidLine(lineNumber, "has \"" + field + "\" that is not " + expected);
    }
  }

  private CliException invalidLine(int lineNumber, String problem) {
    return CliException.failed(
        "line %d of %s %s; nothing was written".formatted(lineNumber, name, problem));
  }

  boolean contains(String znode) {
    Entry entry = entries.get(znode);
    return entry != null && entry.line > 0;
  }

  boolean hasDescendants(String znode) {
    Entry entry = entries.get(znode);
    return entry != null && entry.hasDescendants;
  }

  /** Names the line of {@code znode} for an error message. A Consul export has no such lines. */
  String origin(String znode) {
    return isConverted || !contains(znode)
        ? znode
        : "line %d of %s (%s)".formatted(entryFor(znode).line, name, znode);
  }

  /** The znodes that were secret in the exporting cluster. */
  Set<String> secrets() {
    return secrets;
  }

  int lineCount() {
    return lineCount;
  }

  /**
   * Returns the number for the next sequential child of {@code znode}, or 0 if it has had none.
   * Exports of older releases lack the counter, so it is then derived from the children's names.
   */
  int nextSequence(String znode) {
    Entry entry = entries.get(znode);
    return entry == null ? 0 : nextSequence(entry);
  }

  private static int nextSequence(Entry entry) {
    return entry.sequence > 0 ? entry.sequence : entry.maxSequenceSuffix + 1;
  }

  /** Returns the number of children of {@code znode} in the file. */
  int childCount(String znode) {
    Entry entry = entries.get(znode);
    return entry == null ? 0 : entry.childCount;
  }
}
