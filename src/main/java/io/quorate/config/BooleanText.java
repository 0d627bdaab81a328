package io.quorate.config;

import java.util.Optional;

/** Parses the booleans of query parameters and CLI options. */
public final class BooleanText {
  private BooleanText() {}

  /** Accepts {@code true} and {@code false} in any letter case. Empty for any other text. */
  public static Optional<Boolean> parse(String text) {
    boolean isTrue = text.equalsIgnoreCase("true");
    return isTrue || text.equalsIgnoreCase("false") ? Optional.of(isTrue) : Optional.empty();
  }
}
