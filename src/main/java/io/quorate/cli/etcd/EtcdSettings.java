package io.quorate.cli.etcd;

import io.quorate.cli.client.CliException;
import io.quorate.config.EtcdFlags;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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

  private static final Pattern EMBEDDED_FLAG =
      Pattern.compile("(?:^|\\s)[\"']?--?([a-z][a-z0-9-]*)");

  private final Map<String, String> values = new LinkedHashMap<>();
  private final Map<String, String> variables = new HashMap<>();
  private final Set<String> read = new HashSet<>();

  /** Variables that contain flags, and that nothing has referred to since they were set. */
  private final Set<String> unusedFlagVariables = new TreeSet<>();

  private final Set<String> unknownFlags = new TreeSet<>();
  private final Map<String, String> notes = new LinkedHashMap<>();
  private String workingDirectory = "";

  /** Sets a flag. An empty value restores its default. */
  public void set(String name, String value) {
    setLiteral(name, expand(value));
  }

  private void setLiteral(String name, String value) {
    if (value.isBlank()) {
      values.remove(EtcdFlags.canonical(name));
    } else {
      values.put(EtcdFlags.canonical(name), value.strip());
    }
  }

  /** Sets a flag from an expanded command line, where etcd does not ignore unknown names. */
  void setArgument(String name, String value) {
    setLiteral(name, value);
    if (!EtcdFlags.isKnown(name) && !EtcdFlags.isBoolean(name)) {
      unknownFlags.add(EtcdFlags.canonical(name));
    }
  }

  /** Sets an environment variable, which later values may refer to. */
  void setVariable(String name, String expandedValue) {
    variables.put(name, expandedValue);
    unusedFlagVariables.remove(name);
    boolean isSetting = name.startsWith("ETCD_") && EtcdFlags.isKnown(EtcdFlags.ofVariable(name));
    if (!isSetting && containsFlag(expandedValue)) {
      unusedFlagVariables.add(name);
    } else if (name.startsWith("ETCD_")) {
      setLiteral(EtcdFlags.ofVariable(name), expandedValue);
    }
  }

  private static boolean containsFlag(String value) {
    return EMBEDDED_FLAG
        .matcher(value)
        .results()
        .anyMatch(flag -> EtcdFlags.isKnown(flag.group(1)));
  }

  /** Returns a variable's value, and marks it as used. */
  Optional<String> variable(String name) {
    unusedFlagVariables.remove(name);
    return Optional.ofNullable(variables.get(name));
  }

  /** Replaces references to the variables that are known so far. */
  String expand(String value) {
    return VARIABLE
        .matcher(value)
        .replaceAll(
            reference ->
                Matcher.quoteReplacement(
                    variable(reference.group().replaceAll("\\W", "")).orElse(reference.group())));
  }

  /** Sets the directory to which etcd's paths are relative; empty if it is unknown. */
  void setWorkingDirectory(String directory) {
    workingDirectory = directory;
  }

  /** Records an assumption about the input that the operator must review. */
  void note(String subject, String text) {
    notes.put(subject, text);
  }

  Map<String, String> notes() {
    return new LinkedHashMap<>(notes);
  }

  /** Drops all flags and variables, as etcd does if it has a configuration file. */
  void clear() {
    values.clear();
    variables.clear();
    unusedFlagVariables.clear();
  }

  /**
   * @throws CliException if the input has a flag that the translation would lose
   */
  void requireUnderstood() {
    if (!unusedFlagVariables.isEmpty()) {
      throw CliException.failed(
          String.join(", ", unusedFlagVariables)
              + " contains flags of etcd, but no command line uses it. Also pass the unit or"
              + " script that starts etcd, or remove the variable");
    }
    values.forEach(
        (name, value) -> {
          if (containsFlag(value)) {
            throw invalid(name, "one value, without further flags");
          }
          if (unknownFlags.contains(name)) {
            throw CliException.failed(
                "--%1$s is not a flag of etcd 3.4 to 3.7. To ignore it, add --set %1$s="
                    .formatted(name));
          }
        });
  }

  boolean isEmpty() {
    return values.keySet().stream().noneMatch(EtcdFlags::isKnown);
  }

  public boolean has(String name) {
    return values.containsKey(EtcdFlags.canonical(name));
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

  /** Like {@link #text}, but resolves a relative path against etcd's working directory. */
  String path(String name, String defaultValue) {
    String path = text(name, defaultValue);
    if (path.isEmpty() || path.startsWith("/") || workingDirectory.isEmpty()) {
      return path;
    }
    if (!workingDirectory.startsWith("/") || UNEXPANDED.matcher(workingDirectory).find()) {
      throw invalid(name, "an absolute path, because WorkingDirectory is " + workingDirectory);
    }
    return workingDirectory.replaceFirst("/+$", "") + "/" + path;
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

  /** The value is not quoted, because it may be a token or a password. */
  CliException invalid(String name, String expected) {
    return CliException.failed(
        "%1$s must be %2$s. Correct the file, or add --set %1$s=VALUE".formatted(name, expected));
  }
}
