package io.quorate.protocol.http.exchange;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Typed accessors for the fields of a JSON request object. A field of the wrong type is rejected
 * with a 400 response.
 */
public final class JsonFields {
  private JsonFields() {}

  /** Parses a body. An empty body is an empty object. */
  public static JsonNode parse(byte[] body) {
    return body.length == 0 ? Json.MAPPER.createObjectNode() : Json.parse(body);
  }

  /**
   * Removes the null fields of an object and returns it. Many serializers write null for an unset
   * field.
   */
  public static JsonNode dropNulls(JsonNode json) {
    if (json instanceof ObjectNode object) {
      object.removeNulls();
    }
    return json;
  }

  public static void requireObject(JsonNode object, String description, Set<String> allowed) {
    if (!object.isObject()) {
      throw Problem.badArguments(description + " must be a JSON object");
    }
    for (String name : object.propertyNames()) {
      if (!allowed.contains(name)) {
        throw Problem.badArguments(
            "unknown field \""
                + name
                + "\"; expected one of: "
                + String.join(", ", allowed.stream().sorted().toList()));
      }
    }
  }

  public static String text(JsonNode object, String name, String defaultValue) {
    JsonNode value = object.path(name);
    if (value.isMissingNode() || value.isNull()) {
      return defaultValue;
    }
    if (!value.isString()) {
      throw Problem.badArguments("\"" + name + "\" must be a string");
    }
    String text = value.stringValue();
    if (hasUnpairedSurrogate(text)) {
      throw Problem.badArguments(
          "\"" + name + "\" contains an unpaired surrogate, such as half of a truncated emoji");
    }
    return text;
  }

  /**
   * Whether {@code text} has an unpaired surrogate. It has no UTF-8 encoding and would be stored as
   * a question mark.
   */
  private static boolean hasUnpairedSurrogate(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (i + 1 == text.length()
            || !Character.isSurrogatePair(text.charAt(i), text.charAt(i + 1))) {
          return true;
        }
        i++;
      }
    }
    return false;
  }

  /** Like {@link #text(JsonNode, String, String)}, limited to {@code maxChars} characters. */
  public static String text(JsonNode object, String name, String defaultValue, int maxChars) {
    String text = text(object, name, defaultValue);
    if (text.length() > maxChars) {
      throw Problem.tooLarge(
          "\"" + name + "\" must have at most " + maxChars + " characters", maxChars);
    }
    return text;
  }

  /** Reads an object whose values are strings. It is empty if the field is absent. */
  static Map<String, String> textMap(JsonNode object, String name) {
    JsonNode value = object.path(name);
    if (object.hasNonNull(name) && !value.isObject()) {
      throw Problem.badArguments("\"" + name + "\" must be a JSON object of strings");
    }
    var entries = new LinkedHashMap<String, String>();
    dropNulls(value).propertyNames().forEach(key -> entries.put(key, text(value, key, "")));
    return entries;
  }

  public static boolean flag(JsonNode object, String name, boolean defaultValue) {
    JsonNode value = object.path(name);
    if (value.isMissingNode() || value.isNull()) {
      return defaultValue;
    }
    if (!value.isBoolean()) {
      throw Problem.badArguments("\"" + name + "\" must be true or false");
    }
    return value.booleanValue();
  }

  public static int number(JsonNode object, String name, int defaultValue, int min, int max) {
    JsonNode value = object.path(name);
    if (value.isMissingNode() || value.isNull()) {
      return defaultValue;
    }
    if (!value.isIntegralNumber()
        || !value.canConvertToInt()
        || value.intValue() < min
        || value.intValue() > max) {
      throw Problem.badArguments("\"" + name + "\" must be an integer from " + min + " to " + max);
    }
    return value.intValue();
  }

  public static long requireLong(JsonNode object, String name) {
    JsonNode value = object.path(name);
    if (!value.isIntegralNumber() || !value.canConvertToLong()) {
      throw Problem.badArguments(
          "\"" + name + "\" must be a 64-bit integer, e.g. {\"" + name + "\":5}");
    }
    return value.longValue();
  }

  /** Reads a duration of at least 1 ms, such as {@code "15s"}. */
  public static Optional<Duration> duration(JsonNode object, String name) {
    return anyDuration(object, name).map(duration -> requirePositive(name, duration));
  }

  /** Like {@link #duration}, but 0 is the same as an absent field. */
  public static Optional<Duration> delay(JsonNode object, String name) {
    return anyDuration(object, name)
        .filter(delay -> !delay.isZero())
        .map(delay -> requirePositive(name, delay));
  }

  private static Optional<Duration> anyDuration(JsonNode object, String name) {
    JsonNode value = object.path(name);
    if (value.isMissingNode() || value.isNull()) {
      return Optional.empty();
    }
    return Optional.of(RequestTarget.duration(name, value.asString("")));
  }

  private static Duration requirePositive(String name, Duration duration) {
    if (duration.toMillis() < 1) {
      throw Problem.badArguments("\"" + name + "\" must be at least 1 ms");
    }
    return duration;
  }
}
