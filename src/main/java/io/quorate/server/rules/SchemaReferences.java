package io.quorate.server.rules;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Handles the JSON Pointers in a schema's references. */
final class SchemaReferences {
  /** The first digit of a name that does not survive a conversion to {@code int}. */
  private static final Pattern NUMERIC_NAME =
      Pattern.compile("/(?=(?:0\\d++|\\d{10,}+)(?:/|$))(\\d)");

  private static final Set<String> VALUE_KEYWORDS = Set.of("const", "enum");
  private static final Set<String> MAP_KEYWORDS =
      Set.of(
          "properties",
          "patternProperties",
          "$defs",
          "definitions",
          "dependencies",
          "dependentSchemas");

  private SchemaReferences() {}

  /** Percent-encodes names such as {@code 007}, which the library would look up as {@code 7}. */
  static void escapeNumericNames(JsonNode schema) {
    if (!(schema instanceof ObjectNode object)) {
      schema.forEach(SchemaReferences::escapeNumericNames);
      return;
    }
    String[] parts = object.path("$ref").stringValue("").split("#", 2);
    if (parts.length == 2) {
      object.put("$ref", parts[0] + "#" + NUMERIC_NAME.matcher(parts[1]).replaceAll("/%3$1"));
    }
    for (Map.Entry<String, JsonNode> field : object.properties()) {
      if (MAP_KEYWORDS.contains(field.getKey())) {
        field.getValue().forEach(SchemaReferences::escapeNumericNames);
      } else if (!VALUE_KEYWORDS.contains(field.getKey())) {
        escapeNumericNames(field.getValue());
      }
    }
  }

  /** Returns the JSON Pointer of a reference that consists of a fragment. */
  static String pointerOf(String reference) {
    return URLDecoder.decode(reference.substring(1).replace("+", "%2B"), StandardCharsets.UTF_8);
  }
}
