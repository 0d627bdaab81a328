package io.quorate.server.rules;

import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Parses strict JSON (RFC 8259) without duplicate fields. */
final class JsonValueParser {
  /** Field names are not canonicalized, so that no shared table retains them. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES).build();

  private final JsonParser parser;
  private final TreeBuilder builder;

  private JsonValueParser(JsonParser parser, TreeBuilder builder) {
    this.parser = parser;
    this.builder = builder;
  }

  static Document parse(String text, TreeBuilder builder) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
      return new JsonValueParser(parser, builder).readDocument();
    } catch (JacksonException e) {
      TokenStreamLocation location = e.getLocation();
      throw location == null
          ? SyntaxHints.JSON.error(e.getOriginalMessage(), 0, 0)
          : SyntaxHints.JSON.error(
              e.getOriginalMessage(), location.getLineNr(), location.getColumnNr());
    }
  }

  private Document readDocument() {
    if (parser.nextToken() == null) {
      throw new ViolationException(1, "not valid JSON: the value is empty");
    }
    int line = line();
    JsonNode root = read(0);
    if (parser.nextToken() != null) {
      throw new ViolationException(line(), "not valid JSON: expected the end of the text");
    }
    return new Document(root, line);
  }

  private JsonNode read(int depth) {
    if (parser.currentToken().isStructStart()) {
      builder.countCollection(depth, line());
    } else {
      builder.count(depth, line());
    }
    return switch (parser.currentToken()) {
      case START_OBJECT -> readObject(depth);
      case START_ARRAY -> readArray(depth);
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> TreeBuilder.number(parser.getString(), line());
      case VALUE_TRUE, VALUE_FALSE -> TreeBuilder.NODES.booleanNode(parser.getBooleanValue());
      case VALUE_NULL -> TreeBuilder.NODES.nullNode();
      default -> TreeBuilder.NODES.stringNode(parser.getString());
    };
  }

  private JsonNode readObject(int depth) {
    ObjectNode object = TreeBuilder.object();
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String name = parser.currentName();
      int line = line();
      if (object.has(name)) {
        throw TreeBuilder.duplicateField(line);
      }
      parser.nextToken();
      builder.put(object, name, read(depth + 1), line);
    }
    return object;
  }

  private JsonNode readArray(int depth) {
    ArrayNode array = TreeBuilder.array();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      int line = line();
      builder.add(array, read(depth + 1), line);
    }
    return array;
  }

  private int line() {
    return parser.currentTokenLocation().getLineNr();
  }
}
