package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.tomcat.util.http.FastHttpDateFormat;

/**
 * Parses and evaluates the headers of conditional requests.
 *
 * <p>Source: RFC 9110 §8.8.3 and §13.
 */
public final class ConditionalHeaders {
  /** A comma between a fencing token and a path. Any other comma is part of a path. */
  private static final Pattern HOLDING_SEPARATOR =
      Pattern.compile("(?<=@(?:0x)?\\p{XDigit}{1,19}), *(?=/)");

  private static final Pattern QUOTED = Pattern.compile("(?:W/)?\"(.*)\"");
  private static final Pattern CODING_SUFFIX = Pattern.compile("--?(gzip|br|zstd|deflate)$");

  /** The ETag of a resource that does not exist. */
  public static final String ABSENT_ETAG = "0x0";

  /** Separates the ETag of a znode's data from a suffix that covers the rest of a view. */
  public static final char VIEW_SEPARATOR = '.';

  private ConditionalHeaders() {}

  /**
   * Returns a write's precondition, from {@code If-Match}, {@code If-None-Match: *} or {@code
   * ?version=}.
   */
  public static Precondition writePrecondition(ApiRequest request, RequestTarget target) {
    rejectPartialWrite(request);
    Optional<String> match = header(request, "If-Match");
    Optional<String> noneMatch = header(request, "If-None-Match");
    Optional<Integer> version = target.number("version");
    long headerCount = (match.isPresent() ? 1 : 0) + (noneMatch.isPresent() ? 1 : 0);
    if (headerCount + (version.isPresent() ? 1 : 0) > 1) {
      throw Problem.badArguments("If-Match, If-None-Match and version are mutually exclusive");
    }
    if (noneMatch.isPresent()) {
      if (!noneMatch.get().equals("*")) {
        throw Problem.badArguments(
            "the only If-None-Match that a write supports is \"If-None-Match: *\"");
      }
      return Precondition.ABSENT;
    }
    if (match.isPresent()) {
      return match.get().equals("*")
          ? Precondition.PRESENT
          : new Precondition.OneOf(
              parseEtags(match.get()).stream().map(ConditionalHeaders::withoutViewSuffix).toList());
    }
    return version.<Precondition>map(Precondition.Version::new).orElse(Precondition.NONE);
  }

  /**
   * Whether {@code If-Unmodified-Since} applies. It is ignored if {@code If-Match} is present or if
   * it is not a valid date.
   */
  public static boolean hasDatePrecondition(ApiRequest request) {
    return !hasHeader(request, "If-Match") && date(request, "If-Unmodified-Since") >= 0;
  }

  /** Rejects a request whose {@code If-Unmodified-Since} is earlier than {@code mtimeMs}. */
  public static void requireUnmodified(ApiRequest request, long mtimeMs) {
    if (hasDatePrecondition(request) && isLater(mtimeMs, date(request, "If-Unmodified-Since"))) {
      throw new Problem(
          412, "BADVERSION", "the znode was modified after the time of If-Unmodified-Since");
    }
  }

  /**
   * Whether {@code If-Modified-Since} shows that the client's copy is current. {@code
   * If-None-Match} takes precedence.
   */
  public static boolean isUnmodified(ApiRequest request, long mtimeMs) {
    long since = date(request, "If-Modified-Since");
    return !hasHeader(request, "If-None-Match") && since >= 0 && !isLater(mtimeMs, since);
  }

  /** Compares in whole seconds, the resolution of HTTP dates. */
  private static boolean isLater(long mtimeMs, long sinceMs) {
    return mtimeMs / 1000 > sinceMs / 1000;
  }

  /** Returns a date header in epoch milliseconds; -1 if it is absent or invalid. */
  private static long date(ApiRequest request, String header) {
    String value = request.getHeader(header);
    return value == null ? -1 : FastHttpDateFormat.parseDate(value);
  }

  /** Rejects a partial write. Source: RFC 9110 §14.5. */
  public static void rejectPartialWrite(ApiRequest request) {
    if (hasHeader(request, "Content-Range")) {
      throw Problem.badArguments(
          "partial writes with Content-Range are not supported; send the znode's entire data");
    }
  }

  /**
   * Parses each {@code Quorate-Holding: /path@0x2a} header, a lock path and a fencing token or a
   * comma-separated list of them, into conditions.
   */
  public static List<Command.Condition> fencingConditions(ApiRequest request) {
    if (request.getHeader("Quorate-Holding") == null) {
      return List.of();
    }
    var conditions = new ArrayList<Command.Condition>();
    for (String field : request.getHeaders("Quorate-Holding")) {
      HOLDING_SEPARATOR
          .splitAsStream(field)
          .forEach(lock -> conditions.add(fencingCondition(lock)));
    }
    return conditions;
  }

  private static Command.Condition fencingCondition(String holding) {
    int at = holding.lastIndexOf('@');
    if (at < 1) {
      throw Problem.badArguments(
          "Quorate-Holding must be a lock path and a fencing token, such as /report@0x2a");
    }
    return new Command.Condition(
        RequestTarget.path(RequestTarget.decode(holding.substring(0, at).trim())),
        new Precondition.Holding(
            RequestTarget.zxid("Quorate-Holding", holding.substring(at + 1).trim())));
  }

  /**
   * Whether {@code If-None-Match} matches {@code etag}, which means that the client has this
   * version.
   */
  public static boolean isCached(ApiRequest request, String etag) {
    String value = header(request, "If-None-Match").orElse("");
    return value.equals("*") || parseEtags(value).contains(etag);
  }

  /** Rejects a read whose {@code If-Match} does not match {@code etag}. */
  public static void requireMatch(ApiRequest request, String etag) {
    String value = header(request, "If-Match").orElse("*");
    if (!value.equals("*") && !parseEtags(value).contains(etag)) {
      throw new Problem(412, "BADVERSION", "the znode has changed: its ETag is \"" + etag + "\"");
    }
  }

  /** Adds to a 404 the ETag with which a long poll can wait for the resource's creation. */
  public static Problem absent(Problem notFound) {
    return notFound.header("ETag", '"' + ABSENT_ETAG + '"');
  }

  public static boolean hasHeader(ApiRequest request, String header) {
    return header(request, header).isPresent();
  }

  /** Joins all header fields with this name into one list, per RFC 9110 §5.3. */
  private static Optional<String> header(ApiRequest request, String name) {
    if (request.getHeader(name) == null) {
      return Optional.empty(); // the common case
    }
    var fields = new ArrayList<String>();
    request.getHeaders(name).forEach(field -> fields.add(field.trim()));
    return Optional.of(String.join(", ", fields));
  }

  /** Parses an entity tag from a JSON field, where it may be bare or quoted as in a header. */
  public static String parseEtag(String value) {
    Matcher quoted = QUOTED.matcher(value);
    return withoutViewSuffix(withoutCoding(quoted.matches() ? quoted.group(1) : value));
  }

  private static String withoutViewSuffix(String tag) {
    int separator = tag.indexOf(VIEW_SEPARATOR);
    return separator < 0 || tag.endsWith(Precondition.Etags.LISTING_SUFFIX)
        ? tag
        : tag.substring(0, separator);
  }

  private static String withoutCoding(String tag) {
    return tag.indexOf('-') < 0 ? tag : CODING_SUFFIX.matcher(tag).replaceFirst("");
  }

  /**
   * Parses a list of entity tags and undoes the changes of proxies. A proxy that compresses a
   * response makes the tag weak (nginx) or appends the content coding (Apache, Caddy). A tag
   * identifies a znode version whatever its coding, so these forms match too, which deviates from
   * RFC 9110 §13.1.1.
   */
  private static List<String> parseEtags(String list) {
    var tags = new ArrayList<String>();
    int at = 0;
    while (at < list.length()) {
      char c = list.charAt(at);
      if (c == ',' || c == ' ' || c == '\t') {
        at++;
        continue;
      }
      int open = list.startsWith("W/", at) ? at + 2 : at;
      int close =
          open < list.length() && list.charAt(open) == '"' ? list.indexOf('"', open + 1) : -1;
      if (close < 0) {
        throw Problem.badArguments("an entity tag must be in double quotes, such as \"0x1f\"");
      }
      tags.add(withoutCoding(list.substring(open + 1, close)));
      at = close + 1;
    }
    return tags;
  }
}
