package io.quorate.config;

import java.net.URI;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port of a URL. Unlike {@link URI#getHost}, it accepts the underscores in the names
 * of Docker's services and containers.
 *
 * @param host an IPv6 address keeps its brackets
 * @param port -1 if the URL has none
 */
public record Authority(String host, int port) {
  /** The JDK matches no certificate against a host with an underscore. */
  public static final String TLS_REMEDY =
      "a host name with an underscore cannot be verified against a certificate, so use a network"
          + " alias without one, or an IP address";

  private static final Pattern WITH_UNDERSCORE =
      Pattern.compile("(?=.*_)([\\w.-]+)(?::(\\d{1,5}))?");

  /** Returns empty if the URL has no host, or both an underscore in its host and credentials. */
  public static Optional<Authority> of(URI url) {
    if (url.getHost() != null) {
      return Optional.of(new Authority(url.getHost(), url.getPort()));
    }
    Matcher parts = WITH_UNDERSCORE.matcher(String.valueOf(url.getRawAuthority()));
    if (!parts.matches()) {
      return Optional.empty();
    }
    int port = parts.group(2) == null ? -1 : Integer.parseInt(parts.group(2));
    return Optional.of(new Authority(parts.group(1), port));
  }

  public static boolean hasUnderscore(URI url) {
    return of(url).filter(authority -> authority.host.contains("_")).isPresent();
  }
}
