package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.config.TimeSpan;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts a duration option to the format of the HTTP API. */
final class TimeOption implements ITypeConverter<String> {
  @Override
  public String convert(String value) {
    try {
      return TimeSpan.parseArgument(value).toMillis() + "ms";
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException("it " + e.getMessage());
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
