package io.quorate.protocol.http.exchange;

import static java.util.Objects.requireNonNull;

import io.quorate.config.BooleanText;
import io.quorate.config.TimeSpan;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.ZPath;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The path and query parameters of a request, decoded from the raw URI exactly once, as UTF-8. In
 * the path, {@code +} and {@code ;} are literal characters; {@link QueryParameters} decodes the
 * query. The servlet API's parameter methods are avoided because they would parse form bodies.
 */
public final class RequestTarget {
  private static final String ATTRIBUTE = RequestTarget.class.getName();

  private final String path;
  private final Map<String, String> parameters;
  private final Route route;

  private RequestTarget(String path, Map<String, String> parameters, Route route) {
    this.path = path;
    this.parameters = parameters;
    this.route = route;
  }

  /** Parses and validates the target of {@code request}, before its handler runs. */
  public static RequestTarget parse(ApiRequest request, Route route) {
    Map<String, String> parameters =
        QueryParameters.parse(route.ignoresQuery() ? null : request.getQueryString());
    var target =
        new RequestTarget(
            decode(rawPath(request)), parameters, route.validate(request, parameters));
    request.setAttribute(ATTRIBUTE, target);
    return target;
  }

  /** Returns the target that {@link #parse} has validated. */
  public static RequestTarget of(ApiRequest request) {
    return (RequestTarget) requireNonNull(request.getAttribute(ATTRIBUTE));
  }

  /**
   * Returns the equivalent {@code /znodes?view=} target, for a route that is an alias of one view.
   */
  public RequestTarget asView(String view) {
    var copy = new LinkedHashMap<>(parameters);
    copy.put("view", view);
    return new RequestTarget("/znodes", copy, route);
  }

  /** Returns a copy with a default value for the parameter {@code name}. */
  public RequestTarget withDefault(String name, String value) {
    var copy = new LinkedHashMap<>(parameters);
    copy.putIfAbsent(name, value);
    return new RequestTarget(path, copy, route);
  }

  /** Returns the undecoded request path without the context path. */
  public static String rawPath(ApiRequest request) {
    return request.getRequestURI().substring(request.getContextPath().length());
  }

  /** Percent-decodes {@code raw}, and rejects bytes that are not valid UTF-8. */
  public static String decode(String raw) {
    if (raw.indexOf('%') < 0) {
      return raw;
    }
    var bytes = new ByteArrayOutputStream(raw.length());
    for (int i = 0; i < raw.length(); i++) {
      char c = raw.charAt(i);
      if (c != '%') {
        bytes.writeBytes(String.valueOf(c).getBytes(StandardCharsets.UTF_8));
        continue;
      }
      int high = i + 2 < raw.length() ? Character.digit(raw.charAt(i + 1), 16) : -1;
      int low = i + 2 < raw.length() ? Character.digit(raw.charAt(i + 2), 16) : -1;
      if (high < 0 || low < 0) {
        throw Problem.badArguments("\"%\" must be followed by two hexadecimal digits");
      }
      bytes.write(high << 4 | low);
      i += 2;
    }
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes.toByteArray()))
          .toString();
    } catch (CharacterCodingException e) {
      throw Problem.badArguments("the request target is not UTF-8 after percent-decoding");
    }
  }

  /** Percent-encodes {@code path} for a URL, leaving slashes as they are. */
  public static String encode(String path) {
    var out = new StringBuilder(path.length() + 16);
    for (byte b : path.getBytes(StandardCharsets.UTF_8)) {
      int c = b & 0xff;
      boolean plain =
          c >= 'a' && c <= 'z'
              || c >= 'A' && c <= 'Z'
              || c >= '0' && c <= '9'
              || "/-._~!$'()*,:@".indexOf(c) >= 0;
      if (plain) {
        out.append((char) c);
      } else {
        out.append('%')
            .append(Character.toUpperCase(Character.forDigit(c >> 4, 16)))
            .append(Character.toUpperCase(Character.forDigit(c & 15, 16)));
      }
    }
    return out.toString();
  }

  /** Returns the URL path of a znode. */
  public static String location(ZPath path) {
    return path.isRoot() ? "/znodes" : "/znodes" + encode(path.toString());
  }

  /** Returns the znode addressed by {@code /znodes/<path>} or {@code ?path=}. */
  public ZPath znode() {
    return znode("/znodes");
  }

  /**
   * Returns the znode addressed by the path below {@code resource} or by {@code ?path=}.
   *
   * <p>The container normalizes {@code //}, {@code .}, {@code ..} and {@code ;x} before routing, so
   * a request for {@code //znodes/a} also arrives here. Such a path is rejected.
   */
  public ZPath znode(String resource) {
    if (!isWithin(resource)) {
      throw Problem.badArguments(
          "\""
              + path
              + "\" is not a path below "
              + resource
              + "; use "
              + resource
              + "/<path>, with nothing before it");
    }
    String rest = path.substring(resource.length());
    String pathParameter = parameters.get("path");
    if (pathParameter != null && !rest.isEmpty() && !rest.equals("/")) {
      throw Problem.badArguments(
          "the znode path is specified twice, in the URL path and in ?path=");
    }
    String text = pathParameter != null ? pathParameter : rest;
    if (text.length() > 1 && text.endsWith("/")) {
      throw trailingSlash(resource, text);
    }
    return text.isEmpty() ? ZPath.ROOT : path(text);
  }

  /** A user who treats a znode as a directory probably wants its children. */
  private static Problem trailingSlash(String resource, String text) {
    ZPath path = path(text.substring(0, text.length() - 1));
    String remedy =
        resource.equals("/znodes")
            ? "use %1$s for the znode, or GET %1$s?view=children to list its children"
                .formatted(location(path))
            : "use " + path;
    return Problem.badArguments("a znode path must not end with \"/\"; " + remedy)
        .with("path", text);
  }

  /** Parses a znode path supplied by a client. */
  public static ZPath path(String text) {
    try {
      return ZPath.of(text);
    } catch (IllegalPathException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage())).with("path", text);
    }
  }

  /**
   * Returns a canonical resource name, which is the same for {@code /znodes/a} and {@code
   * ?path=/a}.
   */
  String canonicalResource() {
    if (isWithin("/znodes")) {
      return "znode " + znode();
    }
    String pathParameter = parameters.get("path");
    return pathParameter == null ? path : path + pathParameter;
  }

  private boolean isWithin(String resource) {
    return path.startsWith(resource)
        && (path.length() == resource.length() || path.charAt(resource.length()) == '/');
  }

  public @Nullable String parameter(String name) {
    return parameters.get(name);
  }

  /** Returns a parameter whose value must be one of those declared. */
  public String choice(String name, String defaultValue) {
    String value = parameters.get(name);
    if (value == null) {
      return defaultValue;
    }
    Route.Parameter declared = route.parameters().get(name);
    if (declared != null && !declared.oneOf().contains(value)) {
      throw Problem.badArguments(
          "\""
              + name
              + "\" must be one of "
              + String.join(", ", declared.oneOf())
              + ", not \""
              + value
              + "\"");
    }
    return value;
  }

  /** Returns a parameter that is declared as a boolean. A name without a value means true. */
  public boolean flag(String name) {
    String value = parameters.get(name);
    // The route has rejected every other text, and an empty value after an equals sign.
    return value != null && (value.isEmpty() || BooleanText.parse(value).orElseThrow());
  }

  /** Returns an integer parameter, which must be in its declared range. */
  public Optional<Integer> number(String name) {
    String value = parameters.get(name);
    if (value == null) {
      return Optional.empty();
    }
    Route.Parameter declared = requireNonNull(route.parameters().get(name));
    try {
      int number = Integer.parseInt(value);
      if (number >= declared.min() && number <= declared.max()) {
        return Optional.of(number);
      }
    } catch (NumberFormatException e) {
      // Reported below, with the valid range.
    }
    throw Problem.badArguments(
        "\""
            + name
            + "\" must be an integer from "
            + declared.min()
            + " to "
            + declared.max()
            + ", not \""
            + value
            + "\"");
  }

  /** Returns a zxid parameter, in hexadecimal with the prefix {@code 0x} or in decimal. */
  public Optional<Long> zxid(String name) {
    String value = parameters.get(name);
    return value == null ? Optional.empty() : Optional.of(zxid(name, value));
  }

  public static long zxid(String name, String value) {
    try {
      long zxid =
          value.startsWith("0x")
              ? Long.parseLong(value.substring(2), 16)
              : Long.parseLong(value, 10);
      if (zxid >= 0) {
        return zxid;
      }
    } catch (NumberFormatException e) {
      // Reported below.
    }
    throw Problem.badArguments(
        "\"" + name + "\" must be a zxid such as 0x1f, not \"" + value + "\"");
  }

  /** See {@link TimeSpan#parseArgument}. */
  public static Duration duration(String name, String value) {
    try {
      return TimeSpan.parseArgument(value);
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments("\"" + name + "\" " + e.getMessage());
    }
  }

  /** Returns all parameters except {@code path}, sorted by name. */
  String canonicalParameters() {
    var sorted = new TreeMap<>(parameters);
    sorted.remove("path");
    return sorted.toString();
  }
}
