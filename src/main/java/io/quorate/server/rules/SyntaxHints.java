package io.quorate.server.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Translates the error messages of a parser, which quote the input, into fixed texts, which cannot
 * leak a secret.
 *
 * @param format the name of the format
 * @param hints tried in order
 */
public record SyntaxHints(String format, List<Hint> hints) {
  /** For the messages of Jackson. */
  public static final SyntaxHints JSON =
      new SyntaxHints(
          "JSON",
          List.of(
              new Hint("Duplicate", "a field must not be defined twice"),
              new Hint("Trailing token", "expected the end of the text"),
              new Hint("nesting depth", "objects and arrays are nested too deeply"),
              new Hint("String value length", "the string is too long"),
              new Hint("UTF-", "the text must be in UTF-8"),
              new Hint("end-of-input", "the text ends early; expected a closing quote, } or ]"),
              new Hint("comment", "comments are not allowed"),
              new Hint("to start property name", "expected a field name in double quotes"),
              new Hint("expecting comma", "expected a comma, } or ]"),
              new Hint("expecting a colon", "expected a colon after the field name"),
              new Hint("close marker", "the closing bracket does not match"),
              new Hint("escape", "invalid escape or unescaped control character in a string"),
              new Hint("Number value length", "the number is too long; write it as a string"),
              new Hint("Name length", "the field name is too long"),
              new Hint("numeric value", "malformed number"),
              new Hint(
                  "",
                  "expected an object, an array, a string in double quotes, a number, true, false"
                      + " or null")));

  /** The {@code text} for messages that contain {@code phrase}. */
  public record Hint(String phrase, String text) {}

  public String hint(@Nullable String parserMessage) {
    String message = String.valueOf(parserMessage);
    return hints.stream()
        .filter(candidate -> message.contains(candidate.phrase))
        .map(Hint::text)
        .findFirst()
        .orElse("syntax error");
  }

  ViolationException error(@Nullable String parserMessage, int line, int column) {
    return new ViolationException(
        Math.max(line, 0),
        "not valid "
            + format
            + (column > 0 ? " at column " + column : "")
            + ": "
            + hint(parserMessage));
  }
}
