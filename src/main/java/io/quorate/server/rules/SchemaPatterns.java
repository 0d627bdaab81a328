package io.quorate.server.rules;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import com.networknt.schema.SchemaException;
import com.networknt.schema.regex.RegularExpression;
import com.networknt.schema.regex.RegularExpressionFactory;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;

/**
 * Compiles the regular expressions of one schema with RE2/J, which matches in linear time.
 * Thread-safe.
 */
final class SchemaPatterns implements RegularExpressionFactory {
  /** An escape of ECMA-262; group 1 has the digits of a code unit, which RE2 writes differently. */
  private static final java.util.regex.Pattern ESCAPE =
      java.util.regex.Pattern.compile("(?s)\\\\(?:u(\\p{XDigit}{4})|.)");

  /** One element of a pattern. Groups 1 and 2 are the bounds of a counted repetition. */
  private static final java.util.regex.Pattern ELEMENT =
      java.util.regex.Pattern.compile(
          "(?s)\\\\Q.*?(?:\\\\E|\\z)|\\\\[pPx]\\{[^}]*+}|\\\\."
              + "|\\[\\^?+]?+(?:\\[:\\^?[a-z]++:]|\\\\.|[^\\]])*+]"
              + "|\\{(\\d{1,9})(?:,(\\d{0,9}))?}|.");

  private final Map<String, RegularExpression> compiled = new HashMap<>();
  private long totalSize;
  private @Nullable String firstError;

  /**
   * Does not throw, because the library would log that as an error of the server. See {@link
   * #firstError}.
   */
  @Override
  public synchronized RegularExpression getRegularExpression(String regex) {
    return compiled.computeIfAbsent(regex, this::compile);
  }

  /** Returns why a pattern could not be compiled, or null if all were. */
  synchronized @Nullable String firstError() {
    return firstError;
  }

  synchronized long totalSize() {
    return totalSize;
  }

  private RegularExpression compile(String regex) {
    long size = regex.length() > ValidationLimits.MAX_PATTERN_SIZE ? Long.MAX_VALUE : sizeOf(regex);
    if (size > ValidationLimits.MAX_PATTERN_SIZE
        || totalSize + size > ValidationLimits.MAX_TOTAL_PATTERN_SIZE) {
      return failed(
          regex,
          "is too large: with repetitions expanded, the limit is "
              + ValidationLimits.MAX_PATTERN_SIZE
              + " characters for a pattern and "
              + ValidationLimits.MAX_TOTAL_PATTERN_SIZE
              + " for a schema; limit lengths with maxLength");
    }
    totalSize += size;
    try {
      Pattern pattern = Pattern.compile(toRe2(regex));
      return text -> find(pattern, text);
    } catch (PatternSyntaxException e) {
      return failed(
          regex,
          "is not in RE2 syntax, which has no lookaround or backreferences: " + e.getDescription());
    }
  }

  private RegularExpression failed(String regex, String reason) {
    String error = "the pattern " + Violation.abbreviate(regex) + " " + reason;
    if (firstError == null) {
      firstError = error;
    }
    return text -> {
      throw new SchemaException(new ViolationException(0, error));
    };
  }

  private static boolean find(Pattern pattern, String text) {
    try {
      return pattern.matcher(new MeteredText(text)).find();
    } catch (ViolationException e) {
      throw new SchemaException(e); // the library logs every other exception
    }
  }

  private static String toRe2(String regex) {
    return ESCAPE
        .matcher(regex)
        .replaceAll(
            escape ->
                Matcher.quoteReplacement(
                    escape.group(1) == null ? escape.group() : "\\x{" + escape.group(1) + "}"));
  }

  /**
   * Returns the number of elements with counted repetitions expanded, as RE2/J does without a
   * limit. Stops counting above {@link ValidationLimits#MAX_PATTERN_SIZE}.
   */
  private static long sizeOf(String regex) {
    var groupStarts = new ArrayDeque<Long>();
    long size = 0;
    long operandSize = 0;
    Matcher element = ELEMENT.matcher(regex);
    while (size <= ValidationLimits.MAX_PATTERN_SIZE && element.find()) {
      String text = element.group();
      if (element.group(1) != null) {
        String max = element.group(2);
        long count = Long.parseLong(max == null || max.isEmpty() ? element.group(1) : max);
        long added = operandSize * Math.max(count - 1, 0);
        size += added;
        operandSize += added;
      } else if (text.equals("(")) {
        groupStarts.push(size++);
      } else if (text.equals(")") && !groupStarts.isEmpty()) {
        // RE2 applies a repetition after a group of flags, (?i), to what precedes that group.
        long groupSize = ++size - groupStarts.pop();
        operandSize = isFlagGroup(regex, element.start()) ? size : groupSize;
      } else if (text.startsWith("\\Q")) {
        size += text.length();
        operandSize = size;
      } else {
        size++;
        operandSize = "*+?".contains(text) ? operandSize + 1 : 1;
      }
    }
    return size;
  }

  private static boolean isFlagGroup(String regex, int closing) {
    return regex.substring(regex.lastIndexOf('(', closing), closing).matches("\\(\\?[a-zA-Z-]*+");
  }

  /** Interrupts a match, whose cost is the product of the pattern's size and the text's length. */
  private record MeteredText(String text) implements CharSequence {
    @Override
    public int length() {
      return text.length();
    }

    @Override
    public char charAt(int index) {
      WorkMeter.tick();
      return text.charAt(index);
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
