package io.quorate.protocol.http.znode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.security.auth.CallerView;
import io.quorate.state.tree.ZPath;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The position at which a listing continues, on any member. It grants nothing: each page is
 * authorized like a read at that zxid.
 *
 * @param listingId names the state that the issuing member has pinned in {@link PagedListings}
 * @param scope see {@link #scopeOf}
 * @param after the last name on the previous page; see {@link #abbreviate}
 */
record PageToken(String listingId, long zxid, String scope, String after) {
  private static final Pattern FORMAT =
      Pattern.compile("(\\p{XDigit}+)\\.(\\p{XDigit}{1,16})\\.(\\w+)\\.([\\w-]+)");
  private static final int MAX_NAME_CHARS = 1_024;
  private static final Pattern ABBREVIATION = Pattern.compile("([^/]+)/([0-9]{1,9})");

  /**
   * Keeps a token short enough for a URL. A long name becomes its prefix, a slash, and the number
   * of children between the two, which is the same on every member at the token's zxid.
   */
  static String abbreviate(String name, CallerView view, ZPath parent) {
    if (name.length() <= MAX_NAME_CHARS) {
      return name;
    }
    String prefix = name.substring(0, MAX_NAME_CHARS);
    CallerView.Children children = view.children(parent, prefix);
    int skipped = 0;
    while (children.next() && !children.name().equals(name)) {
      skipped++;
    }
    return prefix + "/" + skipped;
  }

  /** Reverts {@link #abbreviate}. */
  String lastName(CallerView view, ZPath parent) {
    Matcher parts = ABBREVIATION.matcher(after);
    if (!parts.matches()) {
      return after;
    }
    CallerView.Children children = view.children(parent, parts.group(1));
    for (int skipped = Integer.parseInt(parts.group(2)); skipped >= 0; skipped--) {
      if (!children.next()) {
        throw gone();
      }
    }
    return children.name();
  }

  /** Returns a hash that detects a token of another path or cluster. */
  static String scopeOf(String clusterId, ZPath path) {
    return Integer.toHexString((clusterId + path).hashCode());
  }

  static PageToken parse(String text) {
    Matcher parts = FORMAT.matcher(text);
    if (!parts.matches()) {
      throw gone(); // a member of another version may have issued it
    }
    try {
      return new PageToken(
          parts.group(1),
          Long.parseLong(parts.group(2), 16),
          parts.group(3),
          new String(Base64.getUrlDecoder().decode(parts.group(4)), UTF_8));
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments("\"page\" is not a valid page token");
    }
  }

  static Problem gone() {
    return Problem.gone(
        "the page token has expired; restart the listing, or continue with ?after=");
  }

  String format() {
    String name = Base64.getUrlEncoder().withoutPadding().encodeToString(after.getBytes(UTF_8));
    return String.join(".", listingId, Long.toHexString(zxid), scope, name);
  }
}
