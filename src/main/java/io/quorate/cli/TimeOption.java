package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.config.TimeSpan;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts a duration option to the format of the HTTP API. The API reads a number without a unit
 * as milliseconds, so a bare number below 1000, such as 24, is rejected as a likely mistake.
 */
final class TimeOption implements ITypeConverter<String> {
  private static final int MIN_UNITLESS_MS = 1_000;

  @Override
  public String convert(String value) {
    String text = value.trim();
    if (text.matches("\\d{4,18}") && Long.parseLong(text) >= MIN_UNITLESS_MS) {
      return text;
    }
    try {
      return TimeSpan.parse(text).toMillis() + "ms";
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "\"" + value + "\" is not a duration with a unit, such as 30s, 12h or 1d");
    }
  }

  /** Returns the milliseconds of a value returned by {@link #convert}. */
  static long millis(String converted) {
    return Long.parseLong(converted.replace("ms", ""));
  }

  /** Like {@link #millis}, for an option that must not be 0. */
  static long positiveMillis(String option, String converted) {
    if (millis(converted) <= 0) {
      throw CliException.failed(option + " must be greater than 0");
    }
    return millis(converted);
  }
}
