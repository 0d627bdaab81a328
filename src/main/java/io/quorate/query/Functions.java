package io.quorate.query;

import io.quorate.query.syntax.QueryException;
import io.quorate.query.value.JsonDocument;
import io.quorate.query.value.SqlType;
import io.quorate.query.value.SqlValues;
import io.quorate.state.tree.Bytes;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The scalar functions and operators that a query can call; no others exist. Each is a pure
 * function that charges its work to the query budget and produces no string longer than {@link
 * #MAX_STRING_CHARS}.
 */
final class Functions {
  /** Maximum length of a computed string, in characters. It exceeds the largest znode data. */
  static final int MAX_STRING_CHARS = 4 << 20;

  private static final Map<String, Function> REGISTRY = new TreeMap<>();

  /**
   * The signature and implementation of a function.
   *
   * @param strict whether any null argument makes the result null
   * @param type the result type; null for the type of the first argument
   */
  record Function(
      int minArguments,
      int maxArguments,
      boolean strict,
      @Nullable SqlType type,
      Implementation implementation) {}

  interface Implementation {
    @Nullable Object apply(@Nullable Object[] arguments, QueryBudget budget);
  }

  private Functions() {}

  static {
    register("lower", 1, 1, SqlType.TEXT, (a, b) -> text(a[0], b).toLowerCase(Locale.ROOT));
    register("upper", 1, 1, SqlType.TEXT, (a, b) -> text(a[0], b).toUpperCase(Locale.ROOT));
    register("trim", 1, 1, SqlType.TEXT, (a, b) -> text(a[0], b).strip());
    register("length", 1, 1, SqlType.BIGINT, (a, b) -> length(a[0]));
    register("substring", 2, 3, SqlType.TEXT, Functions::substring);
    register("substr", 2, 3, SqlType.TEXT, Functions::substring);
    register("replace", 3, 3, SqlType.TEXT, Functions::replace);
    register("split_part", 3, 3, SqlType.TEXT, Functions::splitPart);
    register("contains", 2, 2, SqlType.BOOLEAN, Functions::contains);
    register(
        "starts_with", 2, 2, SqlType.BOOLEAN, (a, b) -> text(a[0], b).startsWith(text(a[1], b)));
    register("||", 2, 2, SqlType.TEXT, Functions::concat);
    REGISTRY.put("concat", new Function(1, 100, false, SqlType.TEXT, Functions::concat));
    register(
        "hex",
        1,
        1,
        SqlType.TEXT,
        (a, b) -> a[0] instanceof Long n ? "0x" + Long.toHexString(n) : null);

    register("abs", 1, 1, null, (a, b) -> sign(a[0]) < 0 ? minus(0L, a[0]) : number(a[0]));
    register("floor", 1, 1, SqlType.BIGINT, (a, b) -> rounded(a[0], 0, RoundingMode.FLOOR));
    register("ceil", 1, 1, SqlType.BIGINT, (a, b) -> rounded(a[0], 0, RoundingMode.CEILING));
    register("round", 1, 2, null, Functions::round);
    register("+", 2, 2, SqlType.DOUBLE, (a, b) -> plus(a[0], a[1]));
    register("-", 2, 2, SqlType.DOUBLE, (a, b) -> minus(a[0], a[1]));
    register("*", 2, 2, SqlType.DOUBLE, (a, b) -> arithmetic(a[0], a[1], '*'));
    register("/", 2, 2, SqlType.DOUBLE, (a, b) -> arithmetic(a[0], a[1], '/'));
    register("%", 2, 2, SqlType.DOUBLE, (a, b) -> arithmetic(a[0], a[1], '%'));

    register("date_trunc", 2, 2, SqlType.TIMESTAMP, Functions::dateTrunc);
    register("->", 2, 2, SqlType.JSON, (a, b) -> jsonGet(a, b, /* asText= */ false));
    register(
        "->>", 2, 2, SqlType.TEXT, (a, b) -> SqlValues.toText(jsonGet(a, b, /* asText= */ true)));
    register("json_value", 2, 2, SqlType.JSON, Functions::jsonPath);
    REGISTRY.put(
        "nullif", new Function(2, 2, false, null, (a, b) -> areEqual(a[0], a[1]) ? null : a[0]));
    REGISTRY.put("coalesce", new Function(1, 100, false, null, (a, b) -> firstNonNull(a)));
  }

  private static void register(
      String name,
      int minArguments,
      int maxArguments,
      @Nullable SqlType type,
      Implementation implementation) {
    REGISTRY.put(name, new Function(minArguments, maxArguments, true, type, implementation));
  }

  /** Looks up a function by name. Throws if it is unknown or the argument count does not match. */
  static Function find(String name, int argumentCount) {
    Function function = REGISTRY.get(name);
    if (function == null) {
      throw QueryException.invalid(
          "unknown function "
              + name
              + "; available functions: "
              + String.join(
                  ", ",
                  REGISTRY.keySet().stream().filter(n -> Character.isLetter(n.charAt(0))).toList())
              + ", now, and the aggregates "
              + String.join(", ", Aggregates.NAMES));
    }
    if (argumentCount < function.minArguments || argumentCount > function.maxArguments) {
      throw QueryException.invalid(
          name
              + " takes "
              + function.minArguments
              + (function.maxArguments > function.minArguments
                  ? " to " + function.maxArguments
                  : "")
              + " argument(s), got "
              + argumentCount);
    }
    return function;
  }

  // String functions

  private static String text(@Nullable Object value, QueryBudget budget) {
    String text = SqlValues.toText(value);
    if (text == null) {
      return "";
    }
    budget.chargeWork(text.length());
    return text;
  }

  private static @Nullable Object length(@Nullable Object value) {
    if (value instanceof Bytes bytes) {
      return (long) bytes.size();
    }
    String text = SqlValues.toText(value);
    return text == null ? null : (Object) (long) text.length();
  }

  /** Positions are 1-based. */
  private static @Nullable Object substring(@Nullable Object[] a, QueryBudget budget) {
    String text = text(a[0], budget);
    if (!(SqlValues.convert(a[1], SqlType.BIGINT) instanceof Long from)) {
      return null;
    }
    long end = text.length() + 1L;
    if (a.length > 2) {
      if (!(SqlValues.convert(a[2], SqlType.BIGINT) instanceof Long count)) {
        return null;
      }
      end = Math.clamp(from + Math.clamp(count, 0, MAX_STRING_CHARS), 1, end);
    }
    int begin = (int) Math.clamp(from, 1, end);
    return text.substring(begin - 1, (int) end - 1);
  }

  private static Object contains(@Nullable Object[] a, QueryBudget budget) {
    String needle = text(a[1], budget);
    return needle.isEmpty() || find(text(a[0], budget), needle, 0, budget) >= 0;
  }

  /**
   * As {@link String#indexOf(String, int)}, but charges failed partial matches to the budget: a
   * long needle that almost matches everywhere costs O(n·m).
   *
   * @param needle must not be empty
   */
  private static int find(String text, String needle, int from, QueryBudget budget) {
    int last = text.length() - needle.length();
    char first = needle.charAt(0);
    for (int index = text.indexOf(first, from); index >= 0 && index <= last; ) {
      int matched = 1;
      while (matched < needle.length() && text.charAt(index + matched) == needle.charAt(matched)) {
        if ((++matched & 0xfff) == 0) {
          budget.chargeWork(0x1000);
        }
      }
      if (matched == needle.length()) {
        return index;
      }
      budget.chargeWork(matched & 0xfff);
      index = text.indexOf(first, index + 1);
    }
    return -1;
  }

  private static Object replace(@Nullable Object[] a, QueryBudget budget) {
    String text = text(a[0], budget);
    String target = text(a[1], budget);
    String replacement = text(a[2], budget);
    if (target.isEmpty()) {
      return text;
    }
    var replaced = new StringBuilder();
    int from = 0;
    for (int index = find(text, target, 0, budget);
        index >= 0;
        index = find(text, target, from, budget)) {
      append(replaced, text.substring(from, index), budget);
      append(replaced, replacement, budget);
      from = index + target.length();
    }
    append(replaced, text.substring(from), budget);
    return replaced.toString();
  }

  private static Object concat(@Nullable Object[] a, QueryBudget budget) {
    var joined = new StringBuilder();
    for (Object part : a) {
      append(joined, text(part, budget), budget);
    }
    return joined.toString();
  }

  static void append(StringBuilder text, String suffix, QueryBudget budget) {
    budget.chargeWork(suffix.length());
    if (text.length() + suffix.length() > MAX_STRING_CHARS) {
      throw new QueryException(
          QueryException.Reason.TOO_LARGE,
          "the query produces a string of more than " + MAX_STRING_CHARS + " characters");
    }
    text.append(suffix);
  }

  /** Returns the field with the given 1-based number. */
  private static @Nullable Object splitPart(@Nullable Object[] a, QueryBudget budget) {
    String text = text(a[0], budget);
    String separator = text(a[1], budget);
    if (!(SqlValues.convert(a[2], SqlType.BIGINT) instanceof Long number) || separator.isEmpty()) {
      return null;
    }
    int from = 0;
    for (long part = 1; part < number; part++) {
      int index = find(text, separator, from, budget);
      if (index < 0) {
        return "";
      }
      from = index + separator.length();
    }
    int end = find(text, separator, from, budget);
    return text.substring(from, end < 0 ? text.length() : end);
  }

  // Numeric functions

  private static @Nullable Object number(@Nullable Object value) {
    return SqlValues.toNumber(value);
  }

  private static int sign(@Nullable Object value) {
    return number(value) instanceof Number number ? (int) Math.signum(number.doubleValue()) : 0;
  }

  private static @Nullable Object round(@Nullable Object[] a, QueryBudget budget) {
    int digits = a.length > 1 && number(a[1]) instanceof Long n ? (int) Math.clamp(n, 0, 15) : 0;
    return rounded(a[0], digits, RoundingMode.HALF_UP);
  }

  private static @Nullable Object rounded(@Nullable Object value, int digits, RoundingMode mode) {
    Object number = number(value);
    if (!(number instanceof Double d) || Math.abs(d) > 1e15) {
      return number;
    }
    BigDecimal rounded = BigDecimal.valueOf(d).setScale(digits, mode);
    return digits == 0 ? (Object) rounded.longValue() : rounded.doubleValue();
  }

  private static @Nullable Object plus(@Nullable Object a, @Nullable Object b) {
    if (a instanceof Duration && b instanceof Instant) {
      return plus(b, a);
    }
    return a instanceof Instant timestamp && b instanceof Duration interval
        ? addInterval(timestamp, interval)
        : arithmetic(a, b, '+');
  }

  /** The difference of two timestamps is in milliseconds. */
  private static @Nullable Object minus(@Nullable Object a, @Nullable Object b) {
    return a instanceof Instant timestamp && b instanceof Duration interval
        ? addInterval(timestamp, interval.negated())
        : arithmetic(a, b, '-');
  }

  private static @Nullable Object addInterval(Instant timestamp, Duration interval) {
    try {
      return timestamp.plus(interval);
    } catch (DateTimeException | ArithmeticException e) {
      return null;
    }
  }

  /** Integer operands give an integer result unless it overflows. Division by zero gives null. */
  private static @Nullable Object arithmetic(
      @Nullable Object a, @Nullable Object b, char operator) {
    if (!(number(a) instanceof Number x) || !(number(b) instanceof Number y)) {
      return null;
    }
    boolean isDivision = operator == '/' || operator == '%';
    if (isDivision && y.doubleValue() == 0) {
      return null;
    }
    if (x instanceof Long m && y instanceof Long n) {
      try {
        return switch (operator) {
          case '+' -> Math.addExact(m, n);
          case '-' -> Math.subtractExact(m, n);
          case '*' -> Math.multiplyExact(m, n);
          case '/' -> m / n;
          default -> m % n;
        };
      } catch (ArithmeticException e) {
        // Overflow: fall back to floating point.
      }
    }
    double p = x.doubleValue();
    double q = y.doubleValue();
    return switch (operator) {
      case '+' -> p + q;
      case '-' -> p - q;
      case '*' -> p * q;
      case '/' -> p / q;
      default -> p % q;
    };
  }

  // Timestamp functions

  private static @Nullable Object dateTrunc(@Nullable Object[] a, QueryBudget budget) {
    if (!(SqlValues.convert(a[1], SqlType.TIMESTAMP) instanceof Instant timestamp)) {
      return null;
    }
    OffsetDateTime time = timestamp.atOffset(ZoneOffset.UTC);
    OffsetDateTime start =
        switch (text(a[0], budget)) {
          case "second" -> time.truncatedTo(ChronoUnit.SECONDS);
          case "minute" -> time.truncatedTo(ChronoUnit.MINUTES);
          case "hour" -> time.truncatedTo(ChronoUnit.HOURS);
          case "day" -> time.truncatedTo(ChronoUnit.DAYS);
          case "month" -> time.truncatedTo(ChronoUnit.DAYS).withDayOfMonth(1);
          case "year" -> time.truncatedTo(ChronoUnit.DAYS).withDayOfYear(1);
          default ->
              throw QueryException.invalid(
                  "date_trunc supports the units second, minute, hour, day, month and year");
        };
    return start.toInstant();
  }

  // JSON functions

  private static @Nullable Object jsonGet(
      @Nullable Object[] a, QueryBudget budget, boolean asText) {
    Object value = a[0] instanceof String text ? JsonDocument.parse(text(text, budget)) : a[0];
    if (!(value instanceof JsonDocument document) || a[1] == null) {
      return null;
    }
    budget.chargeWork(document.text().length());
    return document.get(a[1], asText);
  }

  /** Evaluates a path of field names and array indexes, such as {@code $.servers[0].port}. */
  private static @Nullable Object jsonPath(@Nullable Object[] a, QueryBudget budget) {
    Object value = a[0];
    String path = text(a[1], budget);
    for (String step : path.replace("[", ".").replace("]", "").split("\\.")) {
      if (!step.equals("$") && !step.isEmpty()) {
        Object key = SqlValues.parseNumber(step) instanceof Long index ? index : step;
        value = jsonGet(new @Nullable Object[] {value, key}, budget, /* asText= */ false);
      }
    }
    return value;
  }

  private static boolean areEqual(@Nullable Object a, @Nullable Object b) {
    Integer order = a == null || b == null ? null : SqlValues.compare(a, b);
    return order != null && order == 0;
  }

  private static @Nullable Object firstNonNull(@Nullable Object[] values) {
    for (Object value : values) {
      if (value != null) {
        return value;
      }
    }
    return null;
  }
}
