package io.quorate.migration.etcd;

import io.quorate.config.Authority;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Parses etcd's client URLs into the form {@code scheme://host:port}. */
final class ClientUrls {
  static final int MAX_URLS = 32;

  private static final int DEFAULT_PORT = 2379;
  private static final int MAX_PORT = 65_535;

  private ClientUrls() {}

  /**
   * Parses a comma-separated list.
   *
   * @param defaultScheme for an address without one
   * @throws IllegalArgumentException with a message for the operator. It does not repeat the input,
   *     which may contain a password
   */
  static List<String> parseAll(String list, String defaultScheme) {
    if (list.contains("@")) {
      throw new IllegalArgumentException(
          "\"from\" must not contain credentials; pass them as \"user\":\"NAME:PASSWORD\"");
    }
    List<String> urls =
        Arrays.stream(list.split(","))
            .filter(address -> !address.isBlank())
            .map(address -> parse(address.strip(), defaultScheme).orElseThrow(ClientUrls::invalid))
            .distinct()
            .toList();
    if (urls.isEmpty() || urls.size() > MAX_URLS) {
      throw invalid();
    }
    if (urls.stream().map(ClientUrls::isTls).distinct().count() > 1) {
      throw new IllegalArgumentException("\"from\" must not mix http and https URLs");
    }
    if (urls.stream().anyMatch(url -> isTls(url) && Authority.hasUnderscore(URI.create(url)))) {
      throw new IllegalArgumentException("\"from\": " + Authority.TLS_REMEDY);
    }
    return urls;
  }

  private static IllegalArgumentException invalid() {
    return new IllegalArgumentException(
        "\"from\" must list 1 to "
            + MAX_URLS
            + " client URLs of etcd, such as \"http://a:2379,http://b:2379\"");
  }

  /** Returns empty unless {@code address} is an HTTP or HTTPS URL without a path. */
  static Optional<String> parse(String address, String defaultScheme) {
    try {
      var uri = new URI(address.contains("://") ? address : defaultScheme + "://" + address);
      String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
      Authority authority = Authority.of(uri).orElse(null);
      if (authority == null) {
        return Optional.empty();
      }
      int port = authority.port() < 0 ? DEFAULT_PORT : authority.port();
      boolean isValid =
          List.of("http", "https").contains(scheme)
              && port > 0
              && port <= MAX_PORT
              && List.of("", "/").contains(String.valueOf(uri.getPath()))
              && uri.getQuery() == null;
      return isValid
          ? Optional.of(scheme + "://" + authority.host() + ":" + port)
          : Optional.empty();
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  static boolean isTls(String url) {
    return url.startsWith("https:");
  }
}
