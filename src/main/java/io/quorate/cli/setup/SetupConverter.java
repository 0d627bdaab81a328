package io.quorate.cli.setup;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.setup.YamlValue.Field;
import io.quorate.storage.files.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.yaml.snakeyaml.nodes.Tag;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts one setup file to the body of {@code POST /setup}. It rejects only what the JSON would
 * no longer show. Outside a schema, a scalar stays text, so that {@code match: 007} keeps its
 * digits. Not thread-safe.
 */
final class SetupConverter {
  /** Reads JSON without rounding, so that a whole number such as 1e25 stays exact. */
  static final ObjectReader EXACT_JSON =
      CliJson.MAPPER
          .reader()
          .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

  /** Above a cluster's limits. Ends the expansion of an exponential alias. */
  private static final int MAX_VALUES = 2_000_000;

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /** The position of a value in the file. */
  private enum Part {
    FILE,
    ENTRY,
    RULES,
    SCHEMA,
    OTHER;

    Part child(String field) {
      return switch (this) {
        case FILE -> ENTRY;
        case ENTRY -> field.equals("rules") ? RULES : OTHER;
        case RULES -> field.equals("schema") ? SCHEMA : OTHER;
        case SCHEMA, OTHER -> this;
      };
    }
  }

  private final Map<String, JsonNode> schemaFiles = new HashMap<>();
  private int valueCount;

  private SetupConverter() {}

  static JsonNode convert(YamlValue document) {
    for (Field entry : document.fields()) {
      if (entry.name().startsWith("x-")) {
        throw entry
            .key()
            .error(
                "a top-level x- key that only holds anchors is not supported; put each anchor at"
                    + " its first use, as in \"grants: &staff {...}\"");
      }
    }
    return new SetupConverter().convert(document, Part.FILE, 0);
  }

  private JsonNode convert(YamlValue value, Part part, int depth) {
    if (depth > YamlParser.MAX_DEPTH || ++valueCount > MAX_VALUES) {
      throw value.error("this value is too large, or contains itself");
    } else if (value.isMapping()) {
      return convertMapping(value, part, depth);
    } else if (value.isList()) {
      ArrayNode array = JSON.arrayNode();
      value.elements().forEach(element -> array.add(convert(element, part, depth + 1)));
      return array;
    } else if (value.hasTag(Tag.NULL)) {
      return JSON.nullNode();
    }
    String text = checkedText(value, part);
    return part == Part.SCHEMA ? typedScalar(value) : JSON.stringNode(text);
  }

  private JsonNode convertMapping(YamlValue mapping, Part part, int depth) {
    ObjectNode object = JSON.objectNode();
    for (Field field : mapping.fields()) {
      String name = checkedText(field.key(), part);
      boolean isSchemaFile = part == Part.RULES && name.equals("schemaFile");
      JsonNode value =
          isSchemaFile
              ? schemaFile(field.value())
              : convert(field.value(), part.child(name), depth + 1);
      if (object.replace(isSchemaFile ? "schema" : name, value) != null) {
        throw field.key().error("a rule has either schema or schemaFile");
      }
    }
    return object;
  }

  private static String checkedText(YamlValue scalar, Part part) {
    String text = scalar.text();
    Optional<String> lookAlike =
        part == Part.SCHEMA ? LookAlikes.findAround(text) : LookAlikes.find(text);
    if (scalar.isUnquoted() && lookAlike.isPresent()) {
      throw scalar.error(lookAlike.get());
    }
    return text;
  }

  /** As in YAML 1.2, {@code yes} and {@code no} are strings. */
  private static JsonNode typedScalar(YamlValue scalar) {
    String text = scalar.text();
    if (scalar.hasTag(Tag.BOOL) && text.matches("(?i)true|false")) {
      return JSON.booleanNode(Boolean.parseBoolean(text));
    } else if (scalar.hasTag(Tag.INT) || scalar.hasTag(Tag.FLOAT)) {
      try {
        return EXACT_JSON.readTree(text);
      } catch (JacksonException e) {
        throw scalar.error("write this number as in JSON, or put it in quotes");
      }
    }
    return JSON.stringNode(text);
  }

  private JsonNode schemaFile(YamlValue name) {
    if (name.hasTag(Tag.NULL)) {
      throw name.error("a value is missing");
    }
    return schemaFiles.computeIfAbsent(checkedText(name, Part.OTHER), text -> readJson(name));
  }

  private static JsonNode readJson(YamlValue name) {
    try (InputStream in = Files.newInputStream(name.file().resolveSibling(name.text()))) {
      JsonNode content = EXACT_JSON.readTree(TextFile.read(in));
      if (content.isMissingNode()) {
        throw name.error(name.text() + " is empty; expected a JSON Schema");
      }
      return content;
    } catch (JacksonException e) {
      String line = e.getLocation() == null ? "" : ":" + e.getLocation().getLineNr();
      throw name.error(name.text() + line + ": not valid JSON: " + CliJson.reason(e));
    } catch (IOException e) {
      throw name.error(name.text() + " cannot be read: " + CliException.reason(e));
    } catch (InvalidPathException e) {
      throw name.error("not a valid file name");
    }
  }
}
