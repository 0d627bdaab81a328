package io.quorate.cli;

import io.quorate.config.TimeSpan;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * An option with a time, as requests take it. They take a number without a unit for milliseconds,
 * which 24 is hardly meant to be.
 */
final class TimeOption implements ITypeConverter<String> {
  private static final int LEAST_BARE_MS = 1_000;

  @Override
  public String convert(String value) {
    String text = value.trim();
    if (text.matches("\\d{4,18}") && Long.parseLong(text) >= LEAST_BARE_MS) {
      return text;
    }
    try {
      return TimeSpan.parse(text).toMillis() + "ms";
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "\"" + value + "\" is no time with its unit, as 30s, 12h or 1d");
    }
  }

  /** Milliseconds of a time that was converted. */
  static long millis(String converted) {
    return Long.parseLong(converted.replace("ms", ""));
  }
}
