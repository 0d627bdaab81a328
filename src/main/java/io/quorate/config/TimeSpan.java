package io.quorate.config;

import static java.util.Locale.ROOT;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations with units, such as {@code 90s}, {@code 1h30m} and {@code 0.5 h}. */
public final class TimeSpan {
  private static final Pattern PART =
      Pattern.compile("\\s*(\\d{1,18}(?:\\.\\d{1,9})?)\\s*([a-zµ]+)\\s*");

  /** Keeps the sum of a duration and a time from overflowing. */
  private static final Duration MAX_ARGUMENT = Duration.ofDays(100 * 365);

  private TimeSpan() {}

  /**
   * Parses a duration of an HTTP request, a WebSocket frame or a CLI option. Only 0 needs no unit:
   * other systems read a bare number as seconds or as milliseconds, so either guess loses data.
   *
   * @throws IllegalArgumentException with the remedy, as a message that follows the argument's name
   */
  public static Duration parseArgument(String text) {
    String trimmed = text.trim();
    if (trimmed.equals("0")) {
      return Duration.ZERO;
    }
    if (trimmed.matches("\\d+(\\.\\d+)?")) {
      throw new IllegalArgumentException(
          "needs a unit: %1$ss or %1$sms, not \"%1$s\"".formatted(trimmed));
    }
    Duration duration;
    try {
      duration = parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "must be a duration such as 30s, 12h or PT30S, not \"" + text + "\"", e);
    }
    if (duration.isNegative() || duration.compareTo(MAX_ARGUMENT) > 0) {
      throw new IllegalArgumentException("must be from 0 to 100 years, not \"" + text + "\"");
    }
    return duration;
  }

  /**
   * @param text a duration; ISO 8601 such as {@code PT30S} is also accepted
   * @throws IllegalArgumentException if the text is invalid or has no unit
   */
  public static Duration parse(String text) {
    String lowerCase = text.trim().toLowerCase(ROOT);
    try {
      return lowerCase.startsWith("p") ? Duration.parse(lowerCase) : sumParts(lowerCase);
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  private static Duration sumParts(String text) {
    var sum = BigDecimal.ZERO;
    int end = 0;
    Matcher part = PART.matcher(text);
    do {
      if (!part.find(end) || part.start() != end) {
        throw new IllegalArgumentException(text);
      }
      sum = sum.add(new BigDecimal(part.group(1)).multiply(nanosPerUnit(part.group(2))));
      end = part.end();
    } while (end < text.length());
    return Duration.ofNanos(sum.toBigInteger().longValueExact());
  }

  private static BigDecimal nanosPerUnit(String unit) {
    long nanos =
        switch (unit) {
          case "ns" -> 1;
          case "us", "µs" -> 1_000;
          case "ms" -> 1_000_000;
          case "s", "sec", "secs", "second", "seconds" -> 1_000_000_000;
          case "m", "min", "mins", "minute", "minutes" -> 60_000_000_000L;
          case "h", "hour", "hours" -> 3_600_000_000_000L;
          case "d", "day", "days" -> 86_400_000_000_000L;
          case "w", "week", "weeks" -> 604_800_000_000_000L;
          default -> throw new IllegalArgumentException(unit);
        };
    return BigDecimal.valueOf(nanos);
  }
}
