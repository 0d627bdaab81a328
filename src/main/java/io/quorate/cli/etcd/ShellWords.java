package io.quorate.cli.etcd;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Splits text into commands and words, with a shell's quotes, comments and line continuations. */
final class ShellWords {
  /** A word without its quotes, and the line on which it begins. */
  record Word(String text, int line) {}

  /** What follows the dollar sign of a command substitution, which is part of one word. */
  private static final Pattern SUBSTITUTION = Pattern.compile("\\([^()\\n]*\\)");

  private final String text;
  private int position;
  private int line = 1;

  private ShellWords(String text) {
    this.text = text;
  }

  /**
   * Returns the words of each command.
   *
   * @throws IOException if a quote is not closed
   */
  static List<List<Word>> split(String text) throws IOException {
    // A shell would take a space after the backslash literally, which nobody intends.
    return new ShellWords(text.replaceAll("\\\\\\h+\n", "\\\\\n") + "\n").commands();
  }

  private List<List<Word>> commands() throws IOException {
    var commands = new ArrayList<List<Word>>();
    var words = new ArrayList<Word>();
    while (position < text.length()) {
      char next = text.charAt(position);
      if (next == '#') {
        position = text.indexOf('\n', position);
      } else if (text.startsWith("\\\n", position)) {
        take();
        take();
      } else if (!isSeparator(next)) {
        words.add(word());
      } else if (isCommandEnd(take()) && !words.isEmpty()) {
        commands.add(List.copyOf(words));
        words.clear();
      }
    }
    if (!words.isEmpty()) {
      commands.add(words);
    }
    return commands;
  }

  private Word word() throws IOException {
    int firstLine = line;
    var word = new StringBuilder();
    Matcher substitution = SUBSTITUTION.matcher(text);
    char quote = 0;
    while (position < text.length() && (quote != 0 || !isSeparator(text.charAt(position)))) {
      char next = take();
      if (next == quote) {
        quote = 0;
      } else if (next == '$' && substitution.region(position, text.length()).lookingAt()) {
        word.append(next).append(substitution.group());
        position = substitution.end();
      } else if (quote == 0 && (next == '"' || next == '\'')) {
        quote = next;
      } else if (next == '\\' && quote != '\'' && text.charAt(position) == '\n') {
        take();
      } else if (next == '\\' && quote != '\'' && "\"' \\".indexOf(text.charAt(position)) >= 0) {
        word.append(take());
      } else if (next == '\n' || "\u201c\u201d\u2018\u2019".indexOf(next) >= 0) {
        throw new IOException(
            "line " + firstLine + " has a typographic quote, or a quote that is not closed");
      } else {
        word.append(next);
      }
    }
    return new Word(word.toString(), firstLine);
  }

  private char take() {
    char next = text.charAt(position++);
    line += next == '\n' ? 1 : 0;
    return next;
  }

  private static boolean isCommandEnd(char character) {
    return character == '\n' || character == ';';
  }

  private static boolean isSeparator(char character) {
    return character == ' ' || character == '\t' || isCommandEnd(character);
  }
}
