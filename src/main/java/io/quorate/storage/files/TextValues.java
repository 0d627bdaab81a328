package io.quorate.storage.files;

import java.util.List;
import java.util.regex.Pattern;

/** Removes what editors, shells and pasting leave around a value in a {@link TextFile}. */
public final class TextValues {
  /** Includes no-break spaces and invisible characters, common in text from a web page or chat. */
  private static final String WHITESPACE = "[\\s\\p{Z}\\p{Cf}]";

  /** The lookbehind keeps the search linear in the length of inner whitespace. */
  private static final Pattern SURROUNDING_WHITESPACE =
      Pattern.compile("^" + WHITESPACE + "+|(?<!" + WHITESPACE + ")" + WHITESPACE + "+\\z");

  /** Opening and closing quotes, including the curly ones that editors substitute. */
  private static final List<String> QUOTE_PAIRS = List.of("\"\"", "''", "“”", "‘’");

  private TextValues() {}

  public static String strip(String text) {
    return SURROUNDING_WHITESPACE.matcher(text).replaceAll("");
  }

  /** Removes one pair of enclosing quotes. The text between them is literal. */
  public static String unquote(String text) {
    return isQuoted(text) ? text.substring(1, text.length() - 1) : text;
  }

  /** Strips whitespace, and then unquotes. */
  public static String clean(String text) {
    return unquote(strip(text));
  }

  static boolean isQuoted(String text) {
    return text.length() > 1
        && QUOTE_PAIRS.contains(text.substring(0, 1) + text.substring(text.length() - 1));
  }
}
