package io.quorate.cli.etcd;

import io.quorate.cli.client.ControlCharacters;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Quorate's configuration for an etcd member, and the differences that the operator must review.
 */
public final class Translation {
  /** Values that YAML reads as the same string or number without quotes. */
  private static final Pattern PLAIN =
      Pattern.compile("-?[1-9][0-9]*|/[\\w./-]*|[0-9]+(ms|B)|need|none");

  private final Map<String, String> keys = new LinkedHashMap<>();
  private final List<String> notes = new ArrayList<>();

  void put(String key, Object value) {
    keys.put(key, value.toString());
  }

  void note(String flag, String text) {
    notes.add(ControlCharacters.escapeLine(flag + ": " + text));
  }

  public Map<String, String> keys() {
    return new LinkedHashMap<>(keys);
  }

  /** Each note begins with the name of the setting that was changed or not translated. */
  public List<String> notes() {
    return List.copyOf(notes);
  }

  /** Returns the contents of {@code application.yaml}, with the notes as comments. */
  public String toYaml() {
    var yaml = new StringBuilder("# Translated from etcd's settings by quorate etcd-config.\n");
    keys.forEach((key, value) -> yaml.append(key + ": " + scalar(value) + "\n"));
    yaml.append("\n# Changed or not translated:\n");
    notes.forEach(note -> yaml.append("#   " + note + "\n"));
    return yaml.toString();
  }

  private static String scalar(String value) {
    if (PLAIN.matcher(value).matches()) {
      return value;
    }
    var quoted = new StringBuilder("\"");
    for (char character : value.toCharArray()) {
      if (Character.isISOControl(character)) {
        quoted.append("\\u%04x".formatted((int) character));
      } else {
        quoted.append(character == '"' || character == '\\' ? "\\" : "").append(character);
      }
    }
    return quoted.append('"').toString();
  }
}
