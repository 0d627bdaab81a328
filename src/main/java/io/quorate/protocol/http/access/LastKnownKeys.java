package io.quorate.protocol.http.access;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import io.quorate.server.Clock;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves the signing keys that the provider published last while it is unreachable, so that an
 * outage does not invalidate unexpired tokens. The lookup of any other key fails, because that key
 * may exist. Thread-safe.
 */
final class LastKnownKeys implements JWKSource<SecurityContext> {
  static final Duration MAX_AGE = Duration.ofHours(24);

  private static final JWKSelector ALL = new JWKSelector(new JWKMatcher.Builder().build());

  private final JWKSource<SecurityContext> provider;
  private final Clock clock;
  private volatile Snapshot last = new Snapshot(new JWKSet(), 0);

  private record Snapshot(JWKSet keys, long takenAtMs) {}

  /**
   * @param provider caches its keys
   */
  LastKnownKeys(JWKSource<SecurityContext> provider, Clock clock) {
    this.provider = provider;
    this.clock = clock;
  }

  @Override
  public List<JWK> get(JWKSelector selector, @Nullable SecurityContext context)
      throws KeySourceException {
    try {
      List<JWK> keys = provider.get(selector, context);
      last = new Snapshot(new JWKSet(provider.get(ALL, context)), clock.monotonicMs());
      return keys;
    } catch (KeySourceException outage) {
      Snapshot snapshot = last;
      List<JWK> keys = selector.select(snapshot.keys);
      if (keys.isEmpty() || clock.monotonicMs() - snapshot.takenAtMs > MAX_AGE.toMillis()) {
        throw outage;
      }
      return keys;
    }
  }
}
