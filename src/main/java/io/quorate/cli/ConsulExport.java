package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ControlCharacters;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.ZPath;
import io.quorate.storage.files.TextFile;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts the output of {@code consul kv export}, a JSON array of keys with Base64 values, to the
 * JSON Lines format that {@link ExportFile} reads. Holds one value in memory at a time. Field names
 * are case-insensitive, so the response of Consul's {@code /v1/kv/?recurse} is accepted too.
 */
final class ConsulExport {
  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .disable(
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS) // entries are parsed one at a time
          .build();

  private static final Set<String> FIELDS =
      Set.of(
          "key",
          "value",
          "flags",
          "namespace",
          "partition",
          "createindex",
          "modifyindex",
          "lockindex",
          "session");

  private final String fileName;

  /** For each converted path, the number of the entry that supplied its value. */
  private final Map<String, Integer> entryByPath = new HashMap<>();

  private final Set<String> folders = new LinkedHashSet<>();
  private @Nullable String namespace;
  private int entryNumber;
  private int flaggedKeyCount;

  /**
   * @param fileName used in error messages
   */
  ConsulExport(String fileName) {
    this.fileName = fileName;
  }

  /** Whether {@code file} begins with a JSON array, which a Quorate export never does. */
  static boolean isConsulExport(Path file) throws IOException {
    try (TextFile text = TextFile.open(file)) {
      String line = text.next();
      while (line != null && line.isBlank()) {
        line = text.next();
      }
      return line != null && line.stripLeading().startsWith("[");
    }
  }

  /** Number of converted keys that had Consul flags, which a znode cannot store. */
  int flaggedKeyCount() {
    return flaggedKeyCount;
  }

  /**
   * @throws CliException if an entry is invalid
   */
  void convert(Path from, Path to) throws IOException {
    try (TextFile text = TextFile.open(from);
        JsonParser parser = MAPPER.createParser(text.reader());
        BufferedWriter out = Files.newBufferedWriter(to)) {
      parser.nextToken();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        entryNumber++;
        convert(normalizeFields(MAPPER.readTree(parser)), out);
      }
      if (parser.nextToken() != null) {
        throw importError(
            fileName + " has trailing content after its JSON array; import one export at a time");
      }
      for (String folder : folders) {
        if (!entryByPath.containsKey(folder)) {
          write(Map.of("path", folder, "contentType", FolderType.CONTENT_TYPE), out);
        }
      }
    } catch (JacksonIOException e) {
      throw e.getCause();
    } catch (UnexpectedEndOfInputException e) {
      throw importError(fileName + " is truncated: its JSON array is not closed; export it again");
    } catch (JacksonException e) {
      String line = e.getLocation() == null ? "" : "line " + e.getLocation().getLineNr() + " of ";
      throw importError(line + fileName + " is not valid JSON: " + CliJson.reason(e));
    }
    if (entryNumber == 0) {
      throw importError(
          fileName + " has no keys; check the prefix and the token of consul kv export");
    }
  }

  private JsonNode normalizeFields(JsonNode entry) {
    var fields = MAPPER.createObjectNode();
    for (var field : entry.properties()) {
      String lower = field.getKey().toLowerCase(Locale.ROOT);
      if (fields.replace(lower, field.getValue()) != null) {
        throw invalidEntry("has the duplicate field \"" + lower + "\"");
      }
    }
    if (!fields.path("key").isString() || !fields.has("value")) {
      throw invalidEntry(
          "lacks the \"key\" or \"value\" field of consul kv export; convert an array of znodes to"
              + " JSON Lines with \"jq -c '.[]'\"");
    }
    for (String field : fields.propertyNames()) {
      if (!FIELDS.contains(field)) {
        throw invalidEntry("has the unknown field \"" + field + "\"");
      }
    }
    return fields;
  }

  private void convert(JsonNode entry, BufferedWriter out) throws IOException {
    requireOneNamespace(entry);
    String key = entry.path("key").asString("");
    String path = toPath(key);
    String value = base64Value(key, entry.path("value"));
    JsonNode flags = entry.path("flags");
    flaggedKeyCount +=
        flags.isMissingNode() || flags.isNull() || flags.asString("").equals("0") ? 0 : 1;
    if (key.endsWith("/") && value.isEmpty()) {
      folders.add(path);
      return;
    }
    Integer earlier = entryByPath.putIfAbsent(path, entryNumber);
    if (earlier != null) {
      throw invalidEntry(
          "(%s) maps to the same znode as entry %d; remove one".formatted(quoted(key), earlier));
    }
    write(Map.of("path", path, "dataBase64", value), out);
  }

  private void requireOneNamespace(JsonNode entry) {
    String entryNamespace =
        entry.path("partition").asString("") + "/" + entry.path("namespace").asString("");
    if (namespace != null && !namespace.equals(entryNamespace)) {
      throw invalidEntry(
          "belongs to a different namespace or partition; export and import each separately");
    }
    namespace = entryNamespace;
  }

  private String toPath(String key) {
    String path = "/" + key.replaceFirst("^/", "").replaceFirst("/\\z", "");
    try {
      return ZPath.of(path).toString();
    } catch (IllegalPathException e) {
      throw invalidEntry(
          "(%s) is not a valid znode path: %s; rename the key in the file"
              .formatted(quoted(key), e.getMessage()));
    }
  }

  private String base64Value(String key, JsonNode value) {
    if (value.isNull()) {
      return "";
    }
    try {
      if (value.isString()) {
        String text = value.stringValue().replaceAll("[\r\n]", ""); // Consul ignores them too
        Base64.getDecoder().decode(text);
        // Require padding, or many plain words would be accepted as Base64.
        if (text.length() % 4 == 0) {
          return text;
        }
      }
    } catch (IllegalArgumentException e) {
      // Rejected below.
    }
    throw invalidEntry("(%s) has a \"value\" that is not Base64".formatted(quoted(key)));
  }

  private static void write(Map<String, String> line, BufferedWriter out) throws IOException {
    out.write(CliJson.MAPPER.writeValueAsString(line));
    out.write('\n');
  }

  private static String quoted(String key) {
    return '"' + ControlCharacters.escapeLine(key) + '"';
  }

  private CliException invalidEntry(String problem) {
    return importError("entry %d of %s %s".formatted(entryNumber, fileName, problem));
  }

  private static CliException importError(String reason) {
    return CliException.failed(reason + "; nothing was written");
  }
}
