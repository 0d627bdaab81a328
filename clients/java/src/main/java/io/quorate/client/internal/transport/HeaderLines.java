package io.quorate.client.internal.transport;

import java.net.http.HttpHeaders;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The headers of a response, which are decoded only on demand: most calls read 2 of about 13. Names
 * are case-insensitive. Immutable.
 */
public final class HeaderLines {
  private final String text;

  /**
   * @param text a first line, which is ignored, then a line feed and {@code name:value} per header
   */
  HeaderLines(String text) {
    this.text = text;
  }

  public static HeaderLines of(HttpHeaders headers) {
    var text = new StringBuilder();
    headers
        .map()
        .forEach(
            (name, values) ->
                values.forEach(value -> text.append('\n').append(name).append(':').append(value)));
    return new HeaderLines(text.toString());
  }

  public Optional<String> firstValue(String name) {
    int start = findValue(name, 0);
    return start < 0 ? Optional.empty() : Optional.of(valueAt(start));
  }

  public List<String> allValues(String name) {
    var values = new ArrayList<String>();
    for (int start = findValue(name, 0); start >= 0; start = findValue(name, start)) {
      values.add(valueAt(start));
    }
    return values;
  }

  /** Whether a proxy has sent or forwarded the response. Members send neither header. */
  public boolean isProxied() {
    return findValue("Server", 0) >= 0 || findValue("Via", 0) >= 0;
  }

  /** Whether the headers show that a member has created the response. */
  public boolean isFromMember() {
    return findValue("Quorate-Zxid", 0) >= 0
        || findValue("Quorate-Problem", 0) >= 0
        || firstValue("Content-Type").orElse("").startsWith("application/problem+json");
  }

  public HttpHeaders toHttpHeaders() {
    Map<String, List<String>> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (int at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) {
      fields.computeIfAbsent(text.substring(at + 1, text.indexOf(':', at)), this::allValues);
    }
    return HttpHeaders.of(fields, (name, value) -> true);
  }

  /** Returns the position of the header's next value after {@code from}, or -1. */
  private int findValue(String name, int from) {
    for (int at = text.indexOf('\n', from); at >= 0; at = text.indexOf('\n', at + 1)) {
      int colon = at + 1 + name.length();
      boolean hasColon = colon < text.length() && text.charAt(colon) == ':';
      if (hasColon && text.regionMatches(true, at + 1, name, 0, name.length())) {
        return colon + 1;
      }
    }
    return -1;
  }

  private String valueAt(int start) {
    int end = text.indexOf('\n', start);
    return text.substring(start, end < 0 ? text.length() : end).trim();
  }
}
