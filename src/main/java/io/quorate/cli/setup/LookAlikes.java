package io.quorate.cli.setup;

import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Finds the characters that look like a quote or a space, or are invisible. Text from a web page or
 * a word processor has them, and YAML takes them for letters.
 */
final class LookAlikes {
  private static final String QUOTE = "[\\u2018-\\u201f«»‹›′″´ʼ＂＇]";
  private static final String SPACE = "[\\p{Z}\\p{Cf}&&[^ ]]";
  private static final Pattern ANYWHERE = Pattern.compile(QUOTE + "|" + SPACE);
  private static final Pattern AROUND =
      Pattern.compile("^%1$s(?=.*%1$s$)|^%2$s|%2$s$".formatted(QUOTE, SPACE));

  private LookAlikes() {}

  /** Describes the first such character of {@code text}, with the remedy. */
  static Optional<String> find(String text) {
    return describe(ANYWHERE, text);
  }

  /** Like {@link #find}, for prose: only an enclosing pair of quotes or an outer space counts. */
  static Optional<String> findAround(String text) {
    return describe(AROUND, text);
  }

  private static Optional<String> describe(Pattern pattern, String text) {
    return pattern
        .matcher(text)
        .results()
        .findFirst()
        .map(MatchResult::group)
        .map(LookAlikes::remedy);
  }

  private static String remedy(String character) {
    String problem =
        character.matches(QUOTE)
            ? "only looks like a quote; type ' or \" instead"
            : "is invisible or only looks like a space; delete it or type a space";
    return "the character U+%04X %s, or put the value in quotes to keep it"
        .formatted(character.codePointAt(0), problem);
  }
}
