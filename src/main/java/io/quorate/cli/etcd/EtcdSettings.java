package io.quorate.cli.etcd;

import io.quorate.cli.client.CliException;
import io.quorate.config.EtcdFlags;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The settings of one etcd member by flag name, whatever format they came from. Tracks which of
 * them have been read, so that the rest can be reported. Not thread-safe.
 */
public final class EtcdSettings {
  /** A reference in the syntax of a shell or of Kubernetes. */
  private static final Pattern VARIABLE = Pattern.compile("\\$(?:\\{(\\w+)}|\\((\\w+)\\)|(\\w+))");

  /** What remains of a variable, a command, a systemd specifier or a template. */
  private static final Pattern UNEXPANDED = Pattern.compile("[$`]|%[a-zA-Z]|\\{\\{");

  private final Map<String, String> values = new LinkedHashMap<>();
  private final Map<String, String> variables = new HashMap<>();
  private final Set<String> read = new HashSet<>();

  /** Sets a flag. An empty value restores its default. */
  public void set(String name, String value) {
    if (value.isBlank()) {
      values.remove(EtcdFlags.canonical(name));
    } else {
      values.put(EtcdFlags.canonical(name), expand(value).strip());
    }
  }

  /** Sets an environment variable, which later values may refer to. */
  void setVariable(String name, String value) {
    variables.put(name, expand(value));
    if (name.startsWith("ETCD_")) {
      set(EtcdFlags.ofVariable(name), value);
    }
  }

  /** Replaces references to the variables that are known so far. */
  String expand(String value) {
    return VARIABLE
        .matcher(value)
        .replaceAll(
            reference ->
                Matcher.quoteReplacement(
                    variables.getOrDefault(
                        reference.group().replaceAll("\\W", ""), reference.group())));
  }

  boolean isEmpty() {
    return values.keySet().stream().noneMatch(EtcdFlags::isKnown);
  }

  boolean has(String name) {
    return values.containsKey(name);
  }

  /** Marks flags as translated. */
  void markRead(String... names) {
    read.addAll(List.of(names));
  }

  List<String> unreadNames() {
    return values.keySet().stream().filter(name -> !read.contains(name)).toList();
  }

  /**
   * @throws CliException if the value depends on the environment in which etcd starts
   */
  String text(String name, String defaultValue) {
    read.add(name);
    String value = values.getOrDefault(name, defaultValue);
    if (UNEXPANDED.matcher(value).find()) {
      throw invalid(name, "a value without variables");
    }
    return value;
  }

  List<String> list(String name, String defaultValue) {
    return Stream.of(text(name, defaultValue).split(",", -1))
        .map(String::strip)
        .filter(element -> !element.isEmpty())
        .toList();
  }

  List<EtcdUrl> urls(String name, String defaultValue) {
    List<EtcdUrl> urls = list(name, defaultValue).stream().map(url -> url(name, url)).toList();
    if (urls.isEmpty()) {
      throw invalid(name, "at least one URL");
    }
    return urls;
  }

  EtcdUrl url(String name, String text) {
    return EtcdUrl.parse(text)
        .orElseThrow(() -> invalid(name, "http or https URLs with a port, separated by commas"));
  }

  /** Accepts the spellings of both Go and YAML. */
  boolean isTrue(String name) {
    return switch (text(name, "false").toLowerCase(Locale.ROOT)) {
      case "true", "t", "1", "yes", "y", "on" -> true;
      case "false", "f", "0", "no", "n", "off" -> false;
      default -> throw invalid(name, "true or false");
    };
  }

  long number(String name, long defaultValue) {
    String digits = text(name, Long.toString(defaultValue)).replace("_", "");
    if (!digits.matches("[0-9]{1,18}")) {
      throw invalid(name, "a whole number");
    }
    return Long.parseLong(digits);
  }

  CliException invalid(String name, String expected) {
    return CliException.failed(
        "%1$s is \"%2$s\", but must be %3$s. Correct the file, or add --set %1$s=VALUE"
            .formatted(name, values.getOrDefault(name, ""), expected));
  }
}
