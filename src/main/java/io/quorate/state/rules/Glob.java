package io.quorate.state.rules;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A pattern for relative paths and keys. Immutable.
 *
 * <p>{@code *} matches any characters except {@code /}, {@code **} any characters, {@code ?} one
 * character except {@code /}, and <code>{a,b}</code> either alternative. A {@code **} that is a
 * whole segment also matches no segment. A backslash escapes the next character.
 *
 * <p>Matching simulates a finite automaton, so it takes time linear in the length of the name.
 */
public final class Glob {
  public static final int MAX_CHARS = 256;

  /** Maximum number of patterns after expanding the braces. */
  public static final int MAX_ALTERNATIVES = 16;

  // Tokens. A non-negative token is a literal code point.
  private static final int ONE = -1;
  private static final int STAR = -2;
  private static final int DOUBLE_STAR = -3;

  /** Consumes nothing, and may skip the next 2 tokens: a double star and its slash. */
  private static final int OPTIONAL_SEGMENTS = -4;

  /** In a name, stands for any decimal digit. */
  private static final int ANY_DIGIT = -1;

  private final String text;
  private final List<int[]> alternatives;

  private Glob(String text, List<int[]> alternatives) {
    this.text = text;
    this.alternatives = alternatives;
  }

  /**
   * Parses a pattern.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static Glob parse(String text) {
    if (text.isEmpty() || text.length() > MAX_CHARS) {
      throw new IllegalArgumentException(
          "match must have 1 to " + MAX_CHARS + " characters; omit it to match everything");
    }
    return new Glob(text, expandBraces(text).stream().map(Glob::tokenize).toList());
  }

  /** Returns the pattern that matches only {@code name}, or null if it would be too long. */
  public static @Nullable Glob literal(String name) {
    String text = name.isEmpty() ? "{}" : format(name.codePoints().toArray(), 0);
    return text.length() > MAX_CHARS ? null : parse(text);
  }

  /**
   * Returns the patterns of which one matches a name exactly if this one matches {@code folder +
   * "/" + name}. The name must not be empty or start with a slash.
   */
  public List<Glob> relativeTo(String folder) {
    var patterns = new LinkedHashSet<Glob>();
    for (int[] tokens : alternatives) {
      boolean[] active = initialStates(tokens);
      (folder + "/").codePoints().forEach(c -> step(tokens, active, c));
      for (int i = 0; i < tokens.length; i++) {
        // The pattern of an earlier state covers the states to which it can skip.
        boolean isImplied =
            i >= 1 && active[i - 1] && tokens[i - 1] <= STAR
                || i >= 3 && tokens[i - 3] == OPTIONAL_SEGMENTS && active[i - 2];
        if (active[i] && !isImplied && tokens[i] != '/') {
          patterns.add(parse(format(tokens, i)));
        }
      }
    }
    return List.copyOf(patterns);
  }

  /** The inverse of {@link #tokenize}, for the tokens from {@code start} on. */
  private static String format(int[] tokens, int start) {
    var text = new StringBuilder();
    for (int i = start; i < tokens.length; i++) {
      switch (tokens[i]) {
        case ONE -> text.append('?');
        case STAR -> text.append('*');
        case DOUBLE_STAR -> text.append("**");
        case OPTIONAL_SEGMENTS -> {} // implied by the double star and the slash that follow
        case '\\', '[', '?', '*', '{', '}' -> text.append('\\').appendCodePoint(tokens[i]);
        default -> text.appendCodePoint(tokens[i]);
      }
    }
    return text.toString();
  }

  private static List<String> expandBraces(String text) {
    List<String> expanded = List.of("");
    var choices = new ArrayList<String>();
    boolean inBraces = false;
    int start = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\\') {
        i++;
      } else if (c == '{' || c == '}' || (c == ',' && inBraces)) {
        if (inBraces == (c == '{')) {
          throw unbalancedBraces();
        }
        choices.add(text.substring(start, i));
        start = i + 1;
        if (c != ',') {
          expanded = product(expanded, choices);
          choices.clear();
          inBraces = !inBraces;
        }
      }
    }
    if (inBraces) {
      throw unbalancedBraces();
    }
    return product(expanded, List.of(text.substring(start)));
  }

  private static IllegalArgumentException unbalancedBraces() {
    return new IllegalArgumentException(
        "match has nested or unbalanced braces; escape a literal brace with a backslash");
  }

  private static List<String> product(List<String> heads, List<String> tails) {
    if (heads.size() * tails.size() > MAX_ALTERNATIVES) {
      throw new IllegalArgumentException(
          "match expands to more than " + MAX_ALTERNATIVES + " patterns; use several rules");
    }
    return heads.stream().flatMap(head -> tails.stream().map(tail -> head + tail)).toList();
  }

  private static int[] tokenize(String pattern) {
    int[] chars = pattern.codePoints().toArray();
    IntStream.Builder tokens = IntStream.builder();
    for (int i = 0; i < chars.length; i++) {
      switch (chars[i]) {
        case '\\' -> {
          if (++i == chars.length) {
            throw new IllegalArgumentException("match ends in a backslash; write two of them");
          }
          tokens.add(chars[i]);
        }
        case '[' ->
            throw new IllegalArgumentException(
                "match does not support character classes; use {a,b}, or escape [ with a"
                    + " backslash");
        case '?' -> tokens.add(ONE);
        case '*' -> {
          if (i + 1 == chars.length || chars[i + 1] != '*') {
            tokens.add(STAR);
          } else {
            if ((i == 0 || chars[i - 1] == '/') && i + 2 < chars.length && chars[i + 2] == '/') {
              tokens.add(OPTIONAL_SEGMENTS);
            }
            tokens.add(DOUBLE_STAR);
            i++;
          }
        }
        default -> tokens.add(chars[i]);
      }
    }
    return tokens.build().toArray();
  }

  /** Whether the pattern matches all of {@code name}. */
  public boolean matches(String name) {
    return matches(name, 0);
  }

  /** Whether {@code name} matches an alternative that ends in any name at any depth. */
  boolean matchesAtAnyDepth(String name) {
    return alternatives.stream()
        .anyMatch(tokens -> endsInAnyPath(tokens) && matches(tokens, name, 0));
  }

  /** The last tokens are a double star, which a slash and a star may follow. */
  private static boolean endsInAnyPath(int[] tokens) {
    int end = tokens.length;
    if (end > 2 && tokens[end - 1] == STAR && tokens[end - 2] == '/') {
      end -= 2;
    }
    return end > 0 && tokens[end - 1] == DOUBLE_STAR;
  }

  /** Whether the pattern matches {@code name} followed by some {@code digits} decimal digits. */
  boolean matches(String name, int digits) {
    for (int[] tokens : alternatives) {
      if (matches(tokens, name, digits)) {
        return true;
      }
    }
    return false;
  }

  private static boolean matches(int[] tokens, String name, int digits) {
    boolean[] active = initialStates(tokens);
    int offset = 0;
    while (offset < name.length() + digits) {
      int c = offset < name.length() ? name.codePointAt(offset) : ANY_DIGIT;
      offset += Character.charCount(c);
      if (!step(tokens, active, c)) {
        return false;
      }
    }
    return active[tokens.length];
  }

  /** State i is active if the first i tokens can match the characters read so far. */
  private static boolean[] initialStates(int[] tokens) {
    var active = new boolean[tokens.length + 1];
    active[0] = true;
    addSkippedStates(tokens, active);
    return active;
  }

  /** Reads one character. Returns false if no state is active afterwards. */
  private static boolean step(int[] tokens, boolean[] active, int c) {
    boolean anyActive = false;
    active[tokens.length] = false;
    for (int i = tokens.length - 1; i >= 0; i--) {
      if (active[i]) {
        int token = tokens[i];
        active[i] = token == DOUBLE_STAR || (token == STAR && c != '/');
        boolean advances =
            token == ONE ? c != '/' : c == ANY_DIGIT ? token >= '0' && token <= '9' : token == c;
        active[i + 1] |= advances;
        anyActive |= active[i] || advances;
      }
    }
    addSkippedStates(tokens, active);
    return anyActive;
  }

  private static void addSkippedStates(int[] tokens, boolean[] active) {
    for (int i = 0; i < tokens.length; i++) {
      if (active[i] && tokens[i] <= STAR) {
        active[i + 1] = true;
        if (tokens[i] == OPTIONAL_SEGMENTS) {
          active[i + 3] = true;
        }
      }
    }
  }

  /** The number of automaton states, which is the cost of matching one character. */
  int stateCount() {
    return alternatives.stream().mapToInt(tokens -> tokens.length + 1).sum();
  }

  /** Whether some alternative can match only names that start with a slash. */
  boolean isAbsolute() {
    return alternatives.stream().anyMatch(tokens -> tokens.length > 0 && tokens[0] == '/');
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Glob that && that.text.equals(text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  /** Returns the pattern as it was written. */
  @Override
  public String toString() {
    return text;
  }
}
