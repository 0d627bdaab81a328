package io.quorate.config;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The unparsed values of the keys that are set. {@link #get} parses and validates them.
 *
 * @param rawValues the values by key name
 */
public record ConfigValues(Map<String, String> rawValues) {
  /** Substituted for the bytes of an argument or a variable that Java could not decode. */
  private static final char REPLACEMENT_CHAR = '\ufffd';

  public ConfigValues {
    rawValues = Map.copyOf(rawValues);
  }

  /**
   * @param source returns the value of a key, or null if it is not set
   */
  public static ConfigValues from(Function<String, @Nullable String> source) {
    var rawValues = new HashMap<String, String>();
    for (String name : ConfigKeys.names()) {
      String value = source.apply(name);
      if (value != null) {
        rawValues.put(name, value);
      }
    }
    return new ConfigValues(rawValues);
  }

  /**
   * @throws InvalidConfigurationException if the value is invalid; it names the key and the
   *     expected format
   */
  <T> T get(ConfigKey<T> key) {
    String value = rawValue(key);
    // The secret stays as decoded: correcting it would disconnect this member from its peers.
    if (value.indexOf(REPLACEMENT_CHAR) >= 0 && !key.equals(ConfigKeys.MEMBERS_SECRET)) {
      throw new InvalidConfigurationException(
          key.name(), "(cannot be decoded)", "UTF-8 text, and set LC_ALL=C.UTF-8");
    }
    return key.format().parser().parse(key.name(), value);
  }

  String rawValue(ConfigKey<?> key) {
    return rawValues.getOrDefault(key.name(), key.defaultValue());
  }

  boolean isEmpty(ConfigKey<?> key) {
    return rawValue(key).isBlank();
  }

  /** Creates the exception for a value that conflicts with other keys. */
  InvalidConfigurationException invalid(ConfigKey<?> key, String expected) {
    return new InvalidConfigurationException(key.name(), rawValue(key), expected);
  }

  /** Lists only the key names, because some values are secrets. */
  @Override
  public String toString() {
    return rawValues.keySet().toString();
  }
}
