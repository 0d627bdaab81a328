package io.quorate.protocol.http.access;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSetCacheRefreshEvaluator;
import com.nimbusds.jose.jwk.source.JWKSetSource;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.ResourceRetriever;
import io.quorate.server.Clock;
import io.quorate.server.overload.RateLimiter;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.util.UriComponentsBuilder;

/**
 * Fetches the token provider's signing keys (JWKS) with a rate limit and timeouts. Without the rate
 * limit, every forged token with an unknown key ID would trigger a request to the provider. The
 * timeouts limit how long an unresponsive provider can block a request. Thread-safe.
 */
final class JwksFetcher implements JWKSetSource<SecurityContext> {
  private static final int MAX_DOCUMENT_BYTES = 1 << 20;
  private static final int TIMEOUT_MS = 5_000;

  /** Verifying the first token can take 2 requests. */
  private static final int REQUESTS_PER_SECOND = 5;

  /** After a timeout, requests fail at once for this long instead of queueing behind each other. */
  private static final long TIMEOUT_BACKOFF_MS = 15_000;

  private final JwtSettings settings;
  private final ResourceRetriever provider;
  private final Clock clock;
  private final RateLimiter rateLimiter =
      new RateLimiter(REQUESTS_PER_SECOND, 0, 0, System::nanoTime);
  private volatile long retryAtMs = Long.MIN_VALUE;

  /** Null until the issuer's metadata has named it, unless it is configured. */
  private volatile @Nullable String keysUri;

  JwksFetcher(JwtSettings settings, ResourceRetriever provider, Clock clock) {
    this.settings = settings;
    this.provider = provider;
    this.clock = clock;
    keysUri = settings.jwkSetUri().orElse(null);
  }

  static JwksFetcher overHttp(JwtSettings settings, Clock clock) {
    var http = new DefaultResourceRetriever(TIMEOUT_MS, TIMEOUT_MS, MAX_DOCUMENT_BYTES);
    http.setHeaders(Map.of("Accept", List.of("application/json, application/jwk-set+json")));
    return new JwksFetcher(settings, http, clock);
  }

  @Override
  public JWKSet getJWKSet(
      @Nullable JWKSetCacheRefreshEvaluator refresh, long nowMs, @Nullable SecurityContext context)
      throws KeySourceException {
    try {
      String uri = keysUri;
      if (uri == null) {
        uri = discoverKeysUri(settings.issuer().orElseThrow());
        keysUri = uri;
      }
      return JWKSet.parse(fetch(uri));
    } catch (IOException | ParseException | IllegalArgumentException e) {
      throw new KeySourceException(e.toString(), e);
    }
  }

  @Override
  public void close() {}

  private String discoverKeysUri(String issuer) throws IOException, ParseException {
    Map<String, Object> metadata = JSONObjectUtils.parse(fetchMetadata(issuer));
    if (!issuer.equals(metadata.get("issuer"))) {
      throw new IOException(
          "the provider's issuer is %s, but issuer-uri is %s"
              .formatted(metadata.get("issuer"), issuer));
    }
    if (metadata.get("jwks_uri") instanceof String uri && uri.matches("(?i)https?://.*")) {
      return uri;
    }
    throw new IOException("the provider's metadata has no jwks_uri with http or https");
  }

  /** Tries the location of OpenID Connect Discovery §4, then those of RFC 8414 §5 and §3. */
  private String fetchMetadata(String issuer) throws IOException {
    var uri = UriComponentsBuilder.fromUriString(issuer);
    String path = Objects.requireNonNullElse(uri.build().getPath(), "").replaceFirst("/$", "");
    Stream<String> locations =
        Stream.of(
            path + "/.well-known/openid-configuration",
            "/.well-known/openid-configuration" + path,
            "/.well-known/oauth-authorization-server" + path);
    IOException firstFailure = null;
    for (String location : locations.distinct().toList()) {
      try {
        return fetch(uri.replacePath(location).build().toUriString());
      } catch (IOException e) {
        firstFailure = firstFailure == null ? e : firstFailure;
      }
    }
    throw new IOException("found no metadata of " + issuer + ": " + firstFailure, firstFailure);
  }

  private String fetch(String uri) throws IOException {
    if (rateLimiter.admit(uri) > 0) {
      throw new IOException(
          "JWKS request rate limit reached; the keys were requested a moment ago");
    }
    if (clock.monotonicMs() < retryAtMs) {
      throw new IOException("the previous request to the provider timed out");
    }
    try {
      return provider.retrieveResource(URI.create(uri).toURL()).getContent();
    } catch (SocketTimeoutException e) {
      retryAtMs = clock.monotonicMs() + TIMEOUT_BACKOFF_MS;
      throw e;
    }
  }
}
