package io.quorate.protocol.http.exchange;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and decodes a query string.
 *
 * <p>Form encoders (Python's requests, {@code URLSearchParams}) encode a space as {@code +},
 * whereas in a hand-typed URL {@code +} is a literal plus. Form encoders also escape {@code /},
 * which distinguishes the two cases. An ambiguous request is rejected, because a wrong guess would
 * address a different znode.
 */
public final class QueryParameters {
  /**
   * Escapes that form encoders produce and a hand-typed URL does not need: slash, colon and plus.
   */
  private static final Pattern FORM_ESCAPE = Pattern.compile("(?i)%2F|%3A|%2B");

  /** Sequences that never occur in a form-encoded value. */
  private static final Pattern NON_FORM_TEXT = Pattern.compile("[/=]|%20");

  /** The parameters that may occur several times. */
  private static final Set<String> REPEATABLE = Set.of("metadata");

  private QueryParameters() {}

  /** Returns all decoded values of a repeatable parameter. */
  public static List<String> values(@Nullable String query, String name) {
    return query == null
        ? List.of()
        : Arrays.stream(query.split("&"))
            .map(part -> part.split("=", 2))
            .filter(pair -> RequestTarget.decode(pair[0]).equals(name))
            .map(pair -> pair.length == 1 ? "" : decode(name, pair[1], ""))
            .toList();
  }

  /** Whether the query has the parameter without an equals sign, as in {@code ?recursive}. */
  static boolean isBare(@Nullable String query, String name) {
    return query != null
        && Arrays.stream(query.split("&"))
            .anyMatch(part -> part.indexOf('=') < 0 && RequestTarget.decode(part).equals(name));
  }

  /** Returns the decoded parameters in query order. */
  public static Map<String, String> parse(@Nullable String query) {
    Map<String, String> parameters = new LinkedHashMap<>();
    if (query == null) {
      return parameters;
    }
    for (String part : query.split("&")) {
      if (part.isEmpty()) {
        continue;
      }
      int equals = part.indexOf('=');
      String name = RequestTarget.decode(equals < 0 ? part : part.substring(0, equals));
      if (parameters.put(name, equals < 0 ? "" : part.substring(equals + 1)) != null
          && !REPEATABLE.contains(name)) {
        throw Problem.badArguments("duplicate query parameter \"" + name + "\"");
      }
    }
    String rawPath = parameters.getOrDefault("path", "");
    parameters.replaceAll((name, raw) -> decode(name, raw, rawPath));
    return parameters;
  }

  /**
   * Decodes the value of one parameter.
   *
   * @param rawPath the undecoded {@code path} parameter of the same query, or empty; determines the
   *     encoding of an ambiguous value
   */
  public static String decode(String name, String raw, String rawPath) {
    boolean hasSpaces = raw.indexOf('+') >= 0 && isFormEncoded(name, raw, rawPath);
    return RequestTarget.decode(hasSpaces ? raw.replace('+', ' ') : raw);
  }

  private static boolean isFormEncoded(String name, String raw, String rawPath) {
    if (raw.startsWith("/")) {
      return false;
    }
    boolean isForm = FORM_ESCAPE.matcher(raw).find();
    if (isForm != NON_FORM_TEXT.matcher(raw).find()) {
      return isForm;
    }
    if (!isForm && rawPath.startsWith("/")) {
      return false;
    }
    if (!isForm && rawPath.regionMatches(true, 0, "%2F", 0, 3)) {
      return true;
    }
    throw Problem.badArguments(
        "the \"+\" in \"" + name + "\" is ambiguous: write %20 for a space and %2B for a plus");
  }
}
