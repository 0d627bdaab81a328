package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A value in a setup, whose errors point at it. A number or a flag may be given as text, and a
 * single value stands for a list of one, as in YAML.
 *
 * @param name the key under which a mapping has the value
 * @param pointer as in RFC 6901
 * @param index replaces a name that may hold a password: its position in the mapping at pointer
 */
record Field(String name, JsonNode json, String pointer, @Nullable Integer index) {
  static String pointer(String parent, String name) {
    return parent + "/" + name.replace("~", "~0").replace("/", "~1");
  }

  Problem error(String detail) {
    return Problem.badArguments(detail).with("pointer", pointer).with("index", index);
  }

  /** Returns a warning if the finding is tolerated, and else throws it as an error. */
  SetupSchemas.Warning warningIf(boolean isTolerated, String detail) {
    if (!isTolerated) {
      throw error(detail);
    }
    return new SetupSchemas.Warning(detail, pointer);
  }

  Problem unknown(String expected) {
    String shown = index == null ? "\"%.100s\"".formatted(name) : "with a colon";
    return error("unknown field " + shown + "; expected " + expected);
  }

  List<Field> fields(String expected) {
    if (!json.isObject()) {
      throw error("expected " + expected);
    }
    var fields = new ArrayList<Field>();
    json.forEachEntry(
        (key, value) -> {
          boolean mayBeIdentity = key.contains(":") && !key.startsWith("/");
          fields.add(
              mayBeIdentity
                  ? new Field(key, value, pointer, fields.size())
                  : new Field(key, value, pointer(pointer, key), null));
        });
    return fields;
  }

  List<Field> elements() {
    if (!json.isArray()) {
      return List.of(this);
    }
    return IntStream.range(0, json.size())
        .mapToObj(i -> new Field(name, json.get(i), pointer + "/" + i, null))
        .toList();
  }

  String text() {
    if (json.isContainer()) {
      throw error("expected a single value; if it has brackets or braces, put it in quotes");
    } else if (json.isNull()) {
      throw error("expected a value");
    }
    return json.asString();
  }

  boolean flag() {
    return switch (text().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> true;
      case "false", "no", "off" -> false;
      default -> throw error("expected true or false");
    };
  }

  long number(long min, long max) {
    // In YAML 1.1, a leading zero makes a number octal.
    String digits = text().replace("_", "");
    long number = digits.matches("0|[1-9][0-9]{0,17}") ? Long.parseLong(digits) : -1;
    if (number < min || number > max) {
      throw error("expected a whole number from " + min + " to " + max);
    }
    return number;
  }
}
