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
record SyntaxHints(String format, List<Hint> hints) {
  /** The {@code text} for messages that contain {@code phrase}. */
  record Hint(String phrase, String text) {}

  ViolationException error(@Nullable String parserMessage, int line, int column) {
    String message = String.valueOf(parserMessage);
    String hint =
        hints.stream()
            .filter(candidate -> message.contains(candidate.phrase))
            .map(Hint::text)
            .findFirst()
            .orElse("syntax error");
    return new ViolationException(
        Math.max(line, 0),
        "not valid " + format + (column > 0 ? " at column " + column : "") + ": " + hint);
  }
}
