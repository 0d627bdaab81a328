package io.quorate.cluster;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Compares the documented output of one page's examples with their real output.
 *
 * <p>Output must match literally, except that {@code …} stands for any text within a line, or alone
 * on a line for any lines; JSON may be wrapped; HTTP headers that are not shown are ignored; and a
 * value that varies between runs matches any value of its kind. A later command that repeats such a
 * value runs with the real one.
 */
final class ExampleMatcher {
  /** A kind of varying value: the text that must precede it, and its form. */
  private record Varying(String prefix, String form) {
    Pattern pattern() {
      return Pattern.compile("(?<=" + prefix + ")" + form);
    }
  }

  private static final List<Varying> VARYING =
      List.of(
          new Varying("\"(?:token|next)\": ?\"", "[^\"\\s]+"),
          new Varying("\\b\\d-", "[0-9a-f]{16}"), // a queue item
          new Varying("\\b", "0x[0-9a-f]+"),
          new Varying("\\b", "\\d{4}-\\d\\d-\\d\\d[T ]\\d\\d:\\d\\d:\\d\\d(?:\\.\\d+)?"),
          new Varying("\\b", "\\w{3}, \\d\\d? \\w{3} \\d{4} [\\d:]{8} GMT"),
          new Varying("(?:[rR]evision|time|_id|_term|\"ID|\"fence)\": ?\"?", "\\d+"));

  private final Map<String, String> realValues = new HashMap<>();

  /** Returns whether the output is as documented, and if so remembers its varying values. */
  boolean matches(String documented, String output) {
    String expected = normalize(documented);
    String actual = normalize(output);
    if (expected.startsWith("HTTP/")) {
      actual = withHeadersOf(expected, actual);
    }
    var values = new ArrayList<String>();
    String regex =
        expected
            .lines()
            .map(line -> line.strip().equals("…") ? "(?s:.*\n)??" : toRegex(line, values) + "\n")
            .collect(Collectors.joining());
    Matcher match = Pattern.compile(regex).matcher(actual.isEmpty() ? "" : actual + "\n");
    if (!match.matches()) {
      return false;
    }
    for (int i = 0; i < values.size(); i++) {
      realValues.putIfAbsent(values.get(i), match.group(i + 1));
    }
    return true;
  }

  /** Replaces each value that the command repeats from earlier output with the real one. */
  String withRealValues(String command) {
    if (realValues.isEmpty()) {
      return command;
    }
    String values =
        realValues.keySet().stream()
            .sorted(Comparator.comparingInt(String::length).reversed())
            // A small number is a repeated value only where it is labelled as a revision.
            .map(v -> (v.matches("\\d{1,5}") ? "(?<=evision\\W{1,4})" : "") + Pattern.quote(v))
            .collect(Collectors.joining("|"));
    return Pattern.compile("(?<!\\w)(?:" + values + ")(?!\\w)")
        .matcher(command)
        .replaceAll(v -> Matcher.quoteReplacement(realValues.getOrDefault(v.group(), v.group())));
  }

  /** Drops trailing white space, and joins the lines of wrapped JSON. */
  private static String normalize(String text) {
    return text.replaceAll("[ \r]+\n", "\n")
        .replaceAll("(?<=[,\\[{])\n +(?=[\"{\\[]|….)", "")
        .stripTrailing();
  }

  /** Keeps only those headers of a response that the expected one shows, in its order. */
  private static String withHeadersOf(String expected, String response) {
    String[] parts = response.split("\n\n", 2);
    var kept = new ArrayList<>(parts[0].lines().limit(1).toList());
    for (String header : expected.split("\n\n", 2)[0].lines().skip(1).toList()) {
      String name = header.split(":", 2)[0] + ":";
      parts[0].lines().filter(line -> line.startsWith(name)).forEach(kept::add);
    }
    parts[0] = String.join("\n", kept);
    return String.join("\n\n", parts);
  }

  /** Returns a regex with one group for each varying value, which it adds to {@code values}. */
  private static String toRegex(String line, List<String> values) {
    List<Matcher> kinds =
        VARYING.stream().map(v -> v.pattern().matcher(line).useTransparentBounds(true)).toList();
    var regex = new StringBuilder();
    int at = 0;
    while (at < line.length()) {
      int kind = 0;
      while (kind < kinds.size() && !kinds.get(kind).region(at, line.length()).lookingAt()) {
        kind++;
      }
      if (kind < kinds.size()) {
        values.add(kinds.get(kind).group());
        regex.append('(').append(VARYING.get(kind).form()).append(')');
        at = kinds.get(kind).end();
      } else {
        String character = Character.toString(line.codePointAt(at));
        regex.append(character.equals("…") ? ".*?" : Pattern.quote(character));
        at += character.length();
      }
    }
    return regex.toString();
  }
}
