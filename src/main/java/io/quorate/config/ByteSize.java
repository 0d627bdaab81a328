package io.quorate.config;

import static java.util.Locale.ROOT;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses sizes such as {@code 10MB}, {@code 10Mi} and {@code 1.5 GiB}. 1 KB is 1024 bytes. */
public final class ByteSize {
  private static final Pattern QUANTITY =
      Pattern.compile("\\s*(\\d{1,18}(?:\\.\\d{1,9})?)\\s*([a-z]*)\\s*");

  /** Unit prefixes, indexed by their power of 1024. */
  private static final List<String> UNITS = List.of("", "k", "m", "g", "t");

  private ByteSize() {}

  /**
   * @param text a size; a number without a unit means bytes
   * @return the size in bytes; empty if the text is invalid
   */
  public static OptionalLong parse(String text) {
    Matcher size = QUANTITY.matcher(text.trim().toLowerCase(ROOT).replace("_", ""));
    int power =
        size.matches() ? UNITS.indexOf(size.group(2).replaceFirst("(?<=[kmgt])i?b?$|^b$", "")) : -1;
    if (power < 0) {
      return OptionalLong.empty();
    }
    BigInteger bytes =
        new BigDecimal(size.group(1)).multiply(BigDecimal.valueOf(1L << 10 * power)).toBigInteger();
    return bytes.bitLength() < Long.SIZE
        ? OptionalLong.of(bytes.longValue())
        : OptionalLong.empty();
  }

  /** Formats a size exactly, as {@link #parse} accepts it. */
  public static String format(long bytes) {
    if (bytes > 0 && bytes % (1 << 20) == 0) {
      return (bytes >> 20) + "MB";
    }
    return bytes > 0 && bytes % 1024 == 0 ? (bytes >> 10) + "KB" : bytes + "B";
  }
}
