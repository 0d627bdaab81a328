package io.quorate.protocol.http.access;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.HttpCaller.Bearer;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.EtcdTokens;
import io.quorate.server.Clock;
import io.quorate.state.tree.Identity;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.security.oauth2.core.OAuth2Error;
import org.springframework.security.oauth2.jwt.BadJwtException;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtException;
import org.springframework.security.oauth2.jwt.JwtValidationException;
import org.springframework.stereotype.Component;

/**
 * Verifies bearer tokens issued by an OpenID Connect provider. Spring's {@link JwtDecoder},
 * configured by {@code spring.security.oauth2.resourceserver.jwt}, checks the signature, issuer,
 * audience and validity period. A valid token authenticates the identity {@code jwt:<subject>}, and
 * {@code group:<name>} for each of its groups. Tokens of etcd users are delegated to {@link
 * EtcdBearerTokens}.
 *
 * <p>Thread-safe. Verification may block while the provider's signing keys are fetched.
 */
@Component
public final class BearerTokens {
  private static final String SCHEME = "Bearer ";
  private static final String ETCD_TOKEN_REVOKED =
      "the etcd token has expired or was revoked; get a new one from /v3/auth/authenticate";

  /**
   * Limited because every identity is compared with every ACL entry and stored in the log with
   * every write.
   */
  private static final int MAX_GROUPS = 200;

  /** How long a verified token is cached. A revoked signing key takes effect with this delay. */
  private static final long CACHE_TTL_MS = 60_000;

  private static final int MAX_CACHED_TOKENS = 1_000;
  private static final int MAX_CACHED_TOKEN_CHARS = 4_096;

  /** Tolerated clock skew; the same as in Spring's validator. */
  private static final long CLOCK_SKEW_MS = 60_000;

  private final Optional<JwtDecoder> decoder;
  private final EtcdBearerTokens etcdTokens;
  private final Authenticator authenticator;
  private final Clock clock;
  private final JwtSettings settings;

  /** LRU cache of verified tokens. Guarded by itself. */
  private final Map<String, CachedToken> cache =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, CachedToken> eldest) {
          return size() > MAX_CACHED_TOKENS;
        }
      };

  private record CachedToken(Bearer bearer, long expiresAtMs) {}

  BearerTokens(
      ObjectProvider<JwtDecoder> decoder,
      EtcdBearerTokens etcdTokens,
      Authenticator authenticator,
      Clock clock,
      JwtSettings settings) {
    this.decoder = Optional.ofNullable(decoder.getIfAvailable());
    this.etcdTokens = etcdTokens;
    this.authenticator = authenticator;
    this.clock = clock;
    this.settings = settings;
  }

  /** Whether an OpenID Connect provider is configured. */
  public boolean hasProvider() {
    return decoder.isPresent();
  }

  static boolean isBearerScheme(String authorization) {
    return authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length());
  }

  /**
   * Verifies the token in an {@code Authorization} header and returns its identities.
   *
   * @param forRead see {@link EtcdBearerTokens#verify}
   * @throws Problem 401 with the reason if the token is invalid
   */
  Bearer verify(String authorization, boolean forRead) {
    String token = authorization.substring(SCHEME.length()).trim();
    if (EtcdTokens.isToken(token)) {
      return etcdTokens.verify(token, forRead).orElseThrow(() -> invalidToken(ETCD_TOKEN_REVOKED));
    }
    long nowMs = clock.wallMs();
    synchronized (cache) {
      CachedToken cached = cache.get(token);
      if (cached != null && nowMs < cached.expiresAtMs) {
        return cached.bearer;
      }
    }
    Bearer bearer = toBearer(decode(token));
    if (token.length() <= MAX_CACHED_TOKEN_CHARS) {
      synchronized (cache) {
        cache.put(
            token, new CachedToken(bearer, Math.min(nowMs + CACHE_TTL_MS, bearer.expiresAtMs())));
      }
    }
    return bearer;
  }

  /**
   * Checks that a previously verified token is still valid.
   *
   * @throws Problem 401 if the caller's token has expired or was revoked
   */
  void requireUnexpired(HttpCaller caller) {
    long expiresAtMs = caller.bearer().expiresAtMs();
    if (expiresAtMs != Long.MAX_VALUE && clock.wallMs() >= expiresAtMs) {
      throw invalidToken("it has expired");
    }
    if (etcdTokens.isRevoked(caller.bearer())) {
      throw invalidToken(ETCD_TOKEN_REVOKED);
    }
  }

  private Jwt decode(String token) {
    if (decoder.isEmpty()) {
      throw invalidToken("bearer tokens are not enabled; set " + JwtSettings.PREFIX + "issuer-uri");
    }
    try {
      return decoder.get().decode(token);
    } catch (JwtValidationException e) {
      throw invalidToken(
          e.getErrors().stream()
              .map(OAuth2Error::getDescription)
              .distinct()
              .collect(Collectors.joining("; ")));
    } catch (BadJwtException e) {
      throw invalidToken(String.valueOf(e.getMessage()));
    } catch (JwtException e) {
      throw new Problem(
              503,
              "CONNECTIONLOSS",
              "cannot fetch the token provider's signing keys: " + e.getMessage())
          .header("Retry-After", "5");
    }
  }

  private Bearer toBearer(Jwt token) {
    String subject = token.getClaimAsString(settings.subjectClaim());
    if (subject == null || subject.isBlank()) {
      throw invalidToken("it has no \"" + settings.subjectClaim() + "\" claim");
    }
    var identities =
        new LinkedHashSet<Identity>(authenticator.identitiesOf(new Identity("jwt", subject)));
    List<String> groups = settings.groups(token);
    if (groups.size() > MAX_GROUPS) {
      throw invalidToken("it has more than " + MAX_GROUPS + " groups");
    }
    groups.forEach(
        group -> identities.addAll(authenticator.identitiesOf(new Identity("group", group))));
    Instant expiresAt = token.getExpiresAt();
    return new Bearer(
        List.copyOf(identities),
        expiresAt == null ? Long.MAX_VALUE : expiresAt.toEpochMilli() + CLOCK_SKEW_MS);
  }

  /** Builds the {@code invalid_token} error of RFC 6750, section 3. */
  private static Problem invalidToken(String reason) {
    String quoted = reason.replaceAll("[^ -~]|[\"\\\\]", "'");
    return new Problem(401, "AUTHFAILED", "invalid bearer token: " + reason)
        .header(
            "WWW-Authenticate",
            "Bearer realm=\"quorate\", error=\"invalid_token\", error_description=\""
                + quoted
                + "\"");
  }
}
