package io.quorate.storage.files;

import java.util.Optional;

/** A {@code name:password} entry of a SASL users file or of the CLI's settings file. */
public record UserEntry(String name, String password) {
  /**
   * Ignores whitespace and one pair of quotes around the name and around the password. If the whole
   * entry is quoted instead, as in {@code "name:password "}, both are literal.
   *
   * @return empty if the text has no colon, or starts with one
   */
  public static Optional<UserEntry> parse(String text) {
    if (text.indexOf(':') < 1) {
      return Optional.empty();
    }
    String entry = TextValues.strip(text);
    String[] parts = entry.split(":", 2);
    boolean isNameQuoted = TextValues.isQuoted(TextValues.strip(parts[0]));
    if (TextValues.isQuoted(entry) && !isNameQuoted) {
      String[] literal = TextValues.unquote(entry).split(":", 2);
      return Optional.of(new UserEntry(literal[0], literal[1]));
    }
    return Optional.of(new UserEntry(TextValues.clean(parts[0]), TextValues.clean(parts[1])));
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return name;
  }
}
