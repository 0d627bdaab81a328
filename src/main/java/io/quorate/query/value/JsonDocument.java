package io.quorate.query.value;

import java.io.StringWriter;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * A JSON object or array. It is stored as text, because a parsed tree could take 50 times the
 * memory.
 */
public record JsonDocument(String text) {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /**
   * Parses a JSON value into a document, Long, Double, String or Boolean. Returns null for JSON
   * null and for invalid JSON.
   */
  public static @Nullable Object parse(String text) {
    String trimmed = text.strip();
    if (trimmed.isEmpty()) {
      return null;
    }
    return switch (trimmed.charAt(0)) {
      case '{', '[', '"' -> read(trimmed);
      case 't', 'f' ->
          trimmed.equals("true") ? (Object) true : trimmed.equals("false") ? false : null;
      default -> isNumber(trimmed) ? SqlValues.parseNumber(trimmed) : null;
    };
  }

  /** JSON numbers have no plus sign and no leading zeros, so {@code 007} is not a number. */
  private static boolean isNumber(String text) {
    int first = text.charAt(0) == '-' ? 1 : 0;
    return isDigitAt(text, first) && !(text.charAt(first) == '0' && isDigitAt(text, first + 1));
  }

  private static boolean isDigitAt(String text, int index) {
    return index < text.length() && Character.isDigit(text.charAt(index));
  }

  private static @Nullable Object read(String text) {
    try (JsonParser in = JSON.createParser(text)) {
      JsonToken first = in.nextToken();
      Object value = first == JsonToken.VALUE_STRING ? in.getString() : new JsonDocument(text);
      in.skipChildren();
      return in.nextToken() == null ? value : null;
    } catch (JacksonException e) {
      return null;
    }
  }

  /**
   * Returns a field of an object, or an element of an array by its 0-based index.
   *
   * @param asText whether to return an integer as its digits, which a Long may not hold
   * @return null if it does not exist
   */
  public @Nullable Object get(Object key, boolean asText) {
    try (JsonParser in = JSON.createParser(text)) {
      if (in.nextToken() == JsonToken.START_OBJECT) {
        String fieldName = key.toString();
        while (in.nextToken() == JsonToken.PROPERTY_NAME) {
          boolean found = in.currentName().equals(fieldName);
          in.nextToken();
          if (found) {
            return value(in, asText);
          }
          in.skipChildren();
        }
        return null;
      }
      long remaining = key instanceof Long index ? index : -1;
      while (in.nextToken() != JsonToken.END_ARRAY) {
        if (remaining-- == 0) {
          return value(in, asText);
        }
        in.skipChildren();
      }
      return null;
    }
  }

  private static @Nullable Object value(JsonParser in, boolean asText) {
    return switch (in.currentToken()) {
      case VALUE_STRING -> in.getString();
      case VALUE_NUMBER_INT -> asText ? in.getString() : SqlValues.parseNumber(in.getString());
      case VALUE_NUMBER_FLOAT -> SqlValues.parseNumber(in.getString());
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      case START_OBJECT, START_ARRAY -> {
        var part = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(part)) {
          out.copyCurrentStructure(in);
        }
        yield new JsonDocument(part.toString());
      }
      default -> null;
    };
  }
}
