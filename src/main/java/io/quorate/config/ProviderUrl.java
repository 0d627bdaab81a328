package io.quorate.config;

import java.net.URI;
import java.util.List;

/** Validates the URLs of an OpenID Connect provider, which receive passwords and refresh tokens. */
public final class ProviderUrl {
  private ProviderUrl() {}

  /** Whether {@code url} uses HTTPS, or HTTP on the loopback interface. */
  public static boolean isSecure(URI url) {
    String host = url.getHost();
    return host != null
        && ("https".equals(url.getScheme())
            || ("http".equals(url.getScheme())
                && List.of("localhost", "127.0.0.1").contains(host)));
  }
}
