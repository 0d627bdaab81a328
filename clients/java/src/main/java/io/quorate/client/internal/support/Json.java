package io.quorate.client.internal.support;

import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A minimal JSON parser and writer that uses maps, lists, strings, numbers and booleans. The parser
 * drops null values.
 *
 * <p>Source: RFC 8259.
 */
public final class Json {
  private final String text;
  private int position;

  private Json(String text) {
    this.text = text;
  }

  /**
   * Parses a JSON document.
   *
   * @throws IllegalArgumentException if the text is not valid JSON
   */
  public static Object read(String text) {
    var json = new Json(text);
    Object value = json.parseValue().orElse("");
    json.skipWhitespace();
    if (json.position != text.length()) {
      throw json.syntaxError();
    }
    return value;
  }

  public static Map<String, Object> object(Object value) {
    var object = new LinkedHashMap<String, Object>();
    if (value instanceof Map<?, ?> map) {
      map.forEach((name, fieldValue) -> object.put(name.toString(), fieldValue));
    }
    return object;
  }

  public static List<Map<String, Object>> objects(Object value) {
    return value instanceof List<?> list ? list.stream().map(Json::object).toList() : List.of();
  }

  public static List<String> strings(Object value) {
    return value instanceof List<?> list ? list.stream().map(Object::toString).toList() : List.of();
  }

  /** Decodes the {@code dataBase64} or {@code data} field. */
  public static Optional<byte[]> data(Map<?, ?> document) {
    if (document.get("dataBase64") instanceof String encoded) {
      return Optional.of(Base64.getDecoder().decode(encoded));
    }
    return document.get("data") instanceof String data
        ? Optional.of(data.getBytes(java.nio.charset.StandardCharsets.UTF_8))
        : Optional.empty();
  }

  private IllegalArgumentException syntaxError() {
    return new IllegalArgumentException("invalid JSON at offset " + position + ": " + text);
  }

  private void skipWhitespace() {
    while (position < text.length() && isWhitespace(text.charAt(position))) {
      position++;
    }
  }

  private static boolean isWhitespace(char c) {
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
  }

  private char next() {
    if (position == text.length()) {
      throw syntaxError();
    }
    return text.charAt(position++);
  }

  /** Skips whitespace, then consumes {@code expected} if it is the next character. */
  private boolean tryConsume(char expected) {
    skipWhitespace();
    if (position < text.length() && text.charAt(position) == expected) {
      position++;
      return true;
    }
    return false;
  }

  private void expect(char expected) {
    if (!tryConsume(expected)) {
      throw syntaxError();
    }
  }

  /** Parses a value. Returns empty for null. */
  private Optional<Object> parseValue() {
    skipWhitespace();
    char first = position < text.length() ? text.charAt(position) : ' ';
    return switch (first) {
      case '{' -> Optional.of(parseObject());
      case '[' -> Optional.of(parseArray());
      case '"' -> Optional.of(parseString());
      case 't' -> parseLiteral("true", Optional.of(true));
      case 'f' -> parseLiteral("false", Optional.of(false));
      case 'n' -> parseLiteral("null", Optional.empty());
      default -> Optional.of(parseNumber());
    };
  }

  private Optional<Object> parseLiteral(String literal, Optional<Object> value) {
    if (!text.startsWith(literal, position)) {
      throw syntaxError();
    }
    position += literal.length();
    return value;
  }

  private Map<String, Object> parseObject() {
    var fields = new LinkedHashMap<String, Object>();
    expect('{');
    if (tryConsume('}')) {
      return fields;
    }
    do {
      skipWhitespace();
      String name = parseString();
      expect(':');
      parseValue().ifPresent(value -> fields.put(name, value));
    } while (tryConsume(','));
    expect('}');
    return fields;
  }

  private List<Object> parseArray() {
    var elements = new ArrayList<Object>();
    expect('[');
    if (tryConsume(']')) {
      return elements;
    }
    do {
      parseValue().ifPresent(elements::add);
    } while (tryConsume(','));
    expect(']');
    return elements;
  }

  private String parseString() {
    expect('"');
    int start = position;
    while (position < text.length() && text.charAt(position) != '\\') {
      if (text.charAt(position++) == '"') {
        return text.substring(start, position - 1);
      }
    }
    var string = new StringBuilder().append(text, start, position);
    for (char c = next(); c != '"'; c = next()) {
      string.append(c == '\\' ? parseEscape() : c);
    }
    return string.toString();
  }

  private char parseEscape() {
    char c = next();
    return switch (c) {
      case 'b' -> '\b';
      case 'f' -> '\f';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'u' -> {
        if (position + 4 > text.length()) {
          throw syntaxError();
        }
        position += 4;
        yield (char) Integer.parseInt(text.substring(position - 4, position), 16);
      }
      default -> c;
    };
  }

  private Number parseNumber() {
    int start = position;
    boolean isInteger = true;
    while (position < text.length() && "+-.0123456789eE".indexOf(text.charAt(position)) >= 0) {
      isInteger &= "+.eE".indexOf(text.charAt(position)) < 0;
      position++;
    }
    String number = text.substring(start, position);
    try {
      return isInteger ? (Number) Long.valueOf(number) : Double.valueOf(number);
    } catch (NumberFormatException e) {
      throw syntaxError();
    }
  }

  public static String write(Object value) {
    var out = new StringBuilder();
    write(value, out);
    return out.toString();
  }

  private static void write(Object value, StringBuilder out) {
    switch (value) {
      case Map<?, ?> map -> {
        out.append('{');
        String separator = "";
        for (Map.Entry<?, ?> field : map.entrySet()) {
          out.append(separator);
          write(field.getKey().toString(), out);
          out.append(':');
          write(field.getValue(), out);
          separator = ",";
        }
        out.append('}');
      }
      case List<?> list -> {
        out.append('[');
        String separator = "";
        for (Object element : list) {
          out.append(separator);
          write(element, out);
          separator = ",";
        }
        out.append(']');
      }
      case Number number -> out.append(number);
      case Boolean flag -> out.append(flag);
      default -> writeString(value.toString(), out);
    }
  }

  private static void writeString(String string, StringBuilder out) {
    out.append('"');
    for (char c : string.toCharArray()) {
      if (c == '"' || c == '\\') {
        out.append('\\').append(c);
      } else if (c < ' ' || Character.isSurrogate(c)) {
        out.append(String.format("\\u%04x", (int) c));
      } else {
        out.append(c);
      }
    }
    out.append('"');
  }
}
