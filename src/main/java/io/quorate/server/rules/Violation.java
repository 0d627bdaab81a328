package io.quorate.server.rules;

/**
 * One reason why a value is invalid. It never quotes the value.
 *
 * @param pointer the JSON Pointer (RFC 6901) of the field; empty for the value as a whole
 * @param line counted from 1; 0 if the violation has no position
 * @param message what was expected
 */
public record Violation(String pointer, int line, String message) {
  private static final int MAX_CHARS = 300;

  public Violation {
    pointer = abbreviate(pointer);
    message = abbreviate(message);
  }

  static String abbreviate(String text) {
    return text.codePointCount(0, text.length()) <= MAX_CHARS
        ? text
        : text.substring(0, text.offsetByCodePoints(0, MAX_CHARS - 1)) + "…";
  }

  /** Formats the violation as in {@code line 4, /pool/size: must have a maximum value of 100}. */
  @Override
  public String toString() {
    String separator = line > 0 && !pointer.isEmpty() ? ", " : "";
    String position = (line > 0 ? "line " + line : "") + separator + pointer;
    return position.isEmpty() ? message : position + ": " + message;
  }
}
