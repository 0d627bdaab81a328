package io.quorate.cli.etcd;

import io.quorate.cli.etcd.ShellWords.Word;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits units and environment files as systemd.syntax(7) and systemd.exec(5) describe. Unlike a
 * shell, systemd has no comments after a value. Text that systemd would skip is an error, because
 * its author expects it to apply.
 */
final class SystemdSyntax {
  private static final String ESCAPES = "\\\"'stn";
  private static final String ESCAPED = "\\\"' \t\n";
  private static final String TYPOGRAPHIC_QUOTES = "\u201c\u201d\u2018\u2019";

  /** An empty line, a comment, a heading, or an assignment with one of three kinds of value. */
  private static final Pattern ENVIRONMENT_ENTRY =
      Pattern.compile(
          "\\h*+(?:[#;][^\\n]*+|\\[[\\w ]+]|(?<name>\\w++)\\h*+=\\h*+"
              + "(?:'(?<single>[^']*+)'"
              + "|\"(?<double>(?:[^\"\\\\]++|\\\\.)*+)\""
              + "|(?![\"'"
              + TYPOGRAPHIC_QUOTES
              + "])(?<plain>(?:(?!\\h#)[^\\n\\\\]|\\\\.)*+)))?\\h*+\\n",
          Pattern.DOTALL);

  private SystemdSyntax() {}

  /** Joins the continued lines of a unit, and omits comments and empty lines. */
  static List<Word> lines(String text) {
    var lines = new ArrayList<Word>();
    var joined = new StringBuilder();
    int number = 0;
    int firstNumber = 0;
    for (String line : (text + "\n\n").lines().map(String::strip).toList()) {
      number++;
      if (line.startsWith("#") || line.startsWith(";")) {
        continue; // a comment does not end a continued line
      }
      firstNumber = joined.isEmpty() ? number : firstNumber;
      joined.append(line);
      if (line.endsWith("\\") && !line.endsWith("\\\\")) {
        joined.setCharAt(joined.length() - 1, ' ');
      } else if (!joined.isEmpty()) {
        lines.add(new Word(joined.toString().strip(), firstNumber));
        joined.setLength(0);
      }
    }
    return lines;
  }

  /** Splits a directive's value at whitespace, and removes quotes and escapes. */
  static List<Word> words(String value, int line) throws IOException {
    var words = new ArrayList<Word>();
    var word = new StringBuilder();
    String text = value + " ";
    boolean isInWord = false;
    char quote = 0;
    int position = 0;
    while (position < text.length()) {
      char next = text.charAt(position++);
      boolean isSeparator = quote == 0 && Character.isWhitespace(next);
      if (next == '\\') {
        word.append(unescape(text.charAt(position++), line));
      } else if (quote == 0 ? next == '"' || next == '\'' : next == quote) {
        quote = quote == 0 ? next : 0;
      } else if (!isSeparator) {
        word.append(next);
      } else if (isInWord) {
        words.add(new Word(word.toString(), line));
        word.setLength(0);
      }
      isInWord = !isSeparator;
    }
    if (quote != 0 || value.chars().anyMatch(next -> TYPOGRAPHIC_QUOTES.indexOf(next) >= 0)) {
      throw new IOException(
          "line " + line + " has a typographic quote, or a quote that is not closed");
    }
    return words;
  }

  private static char unescape(char escape, int line) throws IOException {
    int index = ESCAPES.indexOf(escape);
    if (index < 0) {
      throw new IOException(
          "line %d has the escape \"\\%c\"; write the character itself".formatted(line, escape));
    }
    return ESCAPED.charAt(index);
  }

  /** Returns the variables of an environment file, in which systemd expands nothing. */
  static Map<String, String> environmentFile(String contents) throws IOException {
    String text = contents + "\n\n";
    var variables = new LinkedHashMap<String, String>();
    Matcher entry = ENVIRONMENT_ENTRY.matcher(text);
    for (int position = 0; position < text.length(); position = entry.end()) {
      if (!entry.region(position, text.length()).lookingAt()) {
        throw new IOException(
            ("line %d is not NAME=VALUE or NAME=\"VALUE\". systemd ignores a line with \"export\", and takes a comment"
                    + " after a value as part of it; write the value that etcd receives")
                .formatted(text.substring(0, position).lines().count() + 1));
      }
      if (entry.group("name") != null) {
        variables.put(entry.group("name"), valueOf(entry));
      }
    }
    return variables;
  }

  private static String valueOf(Matcher entry) {
    if (entry.group("single") != null) {
      return entry.group("single");
    }
    return entry.group("double") != null
        ? entry.group("double").replaceAll("\\\\(?:\\n|([\"\\\\`$]))", "$1")
        : entry.group("plain").replaceAll("\\\\(?:\\n|(.))", "$1").strip();
  }
}
