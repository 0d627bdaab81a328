package io.quorate.protocol.http.access;

import io.quorate.config.InvalidConfigurationException;
import io.quorate.config.MemberConfiguration;
import io.quorate.config.ProviderUrl;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.springframework.stereotype.Component;

/**
 * The OpenID Connect client with which users obtain tokens. The member only publishes it, and takes
 * no part in a sign-in. Immutable.
 */
@Component
public final class LoginSettings {
  private final Optional<PublicClient> client;

  /** An OAuth client without a secret. */
  public record PublicClient(URI issuer, String id, List<String> scopes) {}

  LoginSettings(MemberConfiguration configuration, JwtSettings jwt) {
    client =
        configuration
            .http()
            .loginClientId()
            .map(
                id -> new PublicClient(requireIssuer(jwt), id, configuration.http().loginScopes()));
  }

  /** Returns empty if sign-in is not configured. */
  public Optional<PublicClient> client() {
    return client;
  }

  private static URI requireIssuer(JwtSettings jwt) {
    String issuer = jwt.issuer().orElse("");
    try {
      URI url = URI.create(issuer);
      if (ProviderUrl.isSecure(url)) {
        return url;
      }
    } catch (IllegalArgumentException e) {
      // Rejected below.
    }
    throw new InvalidConfigurationException(
        JwtSettings.PREFIX + "issuer-uri",
        issuer,
        "the provider's https:// URL (http:// only on localhost), or remove quorate.login.client-id");
  }
}
