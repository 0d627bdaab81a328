package io.quorate.protocol.http.calls;

import io.quorate.protocol.http.connection.InMemoryRequest.Header;
import io.quorate.protocol.http.exchange.Problem;
import java.util.ArrayList;
import java.util.List;

/** The request line and headers of a call. It accepts no character that HTTP would reject. */
record CallHead(String method, String target, List<Header> headers) {
  /** Tomcat's limit for an HTTP request. */
  static final int MAX_HEADERS = 100;

  private static final String TOKEN_SYMBOLS = "!#$%&'*+-.^_`|~";
  private static final char DELETE = 0x7f;

  /** Parses {@code METHOD target}, followed by a line feed and {@code Name: value} per header. */
  static CallHead parse(String head) {
    String[] lines = head.split("\n", MAX_HEADERS + 2);
    if (lines.length > MAX_HEADERS + 1) {
      throw Problem.badArguments("a call can have at most " + MAX_HEADERS + " headers");
    }
    int space = lines[0].indexOf(' ');
    String method = lines[0].substring(0, Math.max(0, space));
    String target = lines[0].substring(space + 1);
    if (!isToken(method) || !isTarget(target)) {
      throw Problem.badArguments(
          "a call must start with a method and a path, such as \"GET /znodes/a\"; spaces and"
              + " non-ASCII characters must be percent-encoded");
    }
    var headers = new ArrayList<Header>(lines.length - 1);
    for (int i = 1; i < lines.length; i++) {
      headers.add(parseHeader(lines[i]));
    }
    return new CallHead(method, target, headers);
  }

  private static Header parseHeader(String line) {
    int colon = line.indexOf(':');
    String name = line.substring(0, Math.max(0, colon));
    if (!isToken(name) || hasControlCharacter(line)) {
      throw Problem.badArguments(
          "a header must be \"Name: value\" without control characters; separate lines with a"
              + " single line feed, and put none at the end");
    }
    return new Header(name, line.substring(colon + 1).trim());
  }

  private static boolean isToken(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      boolean isAlphanumeric = c < DELETE && Character.isLetterOrDigit(c);
      if (!isAlphanumeric && TOKEN_SYMBOLS.indexOf(c) < 0) {
        return false;
      }
    }
    return !text.isEmpty();
  }

  private static boolean isTarget(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c <= ' ' || c >= DELETE || c == '#') {
        return false;
      }
    }
    return text.startsWith("/");
  }

  private static boolean hasControlCharacter(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (isControl(text.charAt(i))) {
        return true;
      }
    }
    return false;
  }

  /** Whether no header may contain {@code c}. */
  static boolean isControl(char c) {
    return (c < ' ' && c != '\t') || c == DELETE;
  }
}
