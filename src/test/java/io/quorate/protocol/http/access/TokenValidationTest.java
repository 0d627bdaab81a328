package io.quorate.protocol.http.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.mock;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.crypto.factories.DefaultJWSSignerFactory;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.OctetSequenceKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.config.ConfigValues;
import io.quorate.config.InvalidConfigurationException;
import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.WebServer.OffsetClock;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.mock.http.client.MockClientHttpRequest;
import org.springframework.security.oauth2.jwt.BadJwtException;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.NimbusJwtDecoder;

class TokenValidationTest {
  private final OffsetClock clock = new OffsetClock();

  private static JwtSettings settings(String... properties) {
    var environment = new MockEnvironment();
    for (String property : properties) {
      String[] parts = property.split("=", 2);
      environment.setProperty(JwtSettings.PREFIX + parts[0], parts[1]);
    }
    return new JwtSettings(environment);
  }

  private JwtDecoder decoder(MockMember provider, String... properties) {
    var builder = NimbusJwtDecoder.withJwkSetUri(provider.url());
    new JwksFetcher(settings(properties), clock).customize(builder);
    return builder.build();
  }

  private static String sign(JWK key, JWSAlgorithm algorithm) throws Exception {
    var token =
        new SignedJWT(
            new JWSHeader.Builder(algorithm).keyID(key.getKeyID()).build(),
            new JWTClaimsSet.Builder().subject("alice").build());
    token.sign(new DefaultJWSSignerFactory().createJWSSigner(key, algorithm));
    return token.serialize();
  }

  @Test
  void newAlgorithmIsAcceptedUnlessSymmetricOrExcluded() throws Exception {
    JWK first = new ECKeyGenerator(Curve.P_256).keyID("first").generate();
    JWK second = new ECKeyGenerator(Curve.P_384).keyID("second").generate();
    JWK secret = new OctetSequenceKeyGenerator(256).keyID("secret").generate();
    var published = new CopyOnWriteArrayList<>(List.of(first.toPublicJWK(), secret));
    try (var provider =
        new MockMember(request -> MockResponse.of(200, new JWKSet(published).toString(false)))) {
      JwtDecoder decoder = decoder(provider);
      decoder.decode(sign(first, JWSAlgorithm.ES256));

      published.add(second.toPublicJWK());

      String token = sign(second, JWSAlgorithm.ES384);
      assertThat(decoder.decode(token).getSubject()).isEqualTo("alice");
      assertThatThrownBy(() -> decoder.decode(sign(secret, JWSAlgorithm.HS256)))
          .isInstanceOf(BadJwtException.class);
      assertThatThrownBy(() -> decoder(provider, "jws-algorithms=ES256").decode(token))
          .isInstanceOf(BadJwtException.class);
      assertThatThrownBy(() -> decoder(provider, "jws-algorithms=HS256"))
          .isInstanceOf(InvalidConfigurationException.class);
    }
  }

  @Test
  void knownKeyOutlastsAnOutageUpToTheLimit() throws Exception {
    JWK key = new ECKeyGenerator(Curve.P_256).keyID("known").generate();
    var isDown = new AtomicBoolean();
    var keys =
        new LastKnownKeys(
            (selector, context) -> {
              if (isDown.get()) {
                throw new KeySourceException("down");
              }
              return selector.select(new JWKSet(key));
            },
            clock);
    var known = new JWKSelector(new JWKMatcher.Builder().keyID("known").build());
    var unknown = new JWKSelector(new JWKMatcher.Builder().keyID("unknown").build());
    assertThat(keys.get(unknown, null)).isEmpty();

    isDown.set(true);

    assertThat(keys.get(known, null)).containsExactly(key);
    assertThatThrownBy(() -> keys.get(unknown, null)).hasMessage("down");
    clock.offsetMs.set(LastKnownKeys.MAX_AGE.toMillis() + 1);
    assertThatThrownBy(() -> keys.get(known, null)).hasMessage("down");
  }

  @Test
  void unresponsiveProviderBlocksOnlyTheFirstRequest() {
    var fetcher = new JwksFetcher(settings(), mock());
    var request = new MockClientHttpRequest();
    ClientHttpRequestExecution provider =
        (sent, body) -> {
          throw new SocketTimeoutException();
        };

    assertThatThrownBy(() -> fetcher.intercept(request, new byte[0], provider))
        .isInstanceOf(SocketTimeoutException.class);
    assertThatThrownBy(() -> fetcher.intercept(request, new byte[0], provider))
        .hasMessageContaining("previous request");
  }

  @Test
  void groupsFollowTheDelimiterAndTheExpressions() {
    Jwt token =
        Jwt.withTokenValue("t")
            .header("alg", "RS256")
            .claim("groups", "Domain Users,dev")
            .claim("realm_access", Map.of("roles", List.of("ops")))
            .build();

    assertThat(settings().groups(token)).containsExactly("Domain Users,dev");
    assertThat(settings("authorities-claim-delimiter=,").groups(token))
        .containsExactly("Domain Users", "dev");
    assertThat(
            settings("authorities-claim-expressions=[absent][roles],[realm_access][roles]")
                .groups(token))
        .containsExactly("ops");
  }

  @Test
  void keysWithoutEffectAreReported() {
    String issuer = "issuer-uri=https://login.example";

    assertThat(settings(issuer, "audiences[0]=a", "PRINCIPAL_CLAIM_NAME=email").warnings())
        .isEmpty();
    for (String key : List.of("audience", "authority-prefix", "public-key-location")) {
      assertThat(settings(issuer, key + "=x").warnings())
          .singleElement()
          .asString()
          .contains("jwt." + key + ";");
    }
    assertThat(settings("audiences=a").warnings())
        .singleElement()
        .asString()
        .contains("set issuer-uri");
  }

  @ParameterizedTest
  @ValueSource(strings = {"issuer-uri", "jwk-set-uri", "public-key-location"})
  void tokensAreNotEnabledWithoutAudiences(String keySource) {
    for (String audiences : List.of("audience=misspelled", "audiences=", "audiences= ,")) {
      JwtSettings settings = settings(keySource + "=https://login.example", audiences);

      assertThatThrownBy(
              () -> new TokenDecoderConfiguration().tokenDecoder(mock(), settings, mock()))
          .isInstanceOf(InvalidConfigurationException.class)
          .hasMessageContaining("jwt.audiences");
    }
  }

  @Test
  void signInRequiresASecureIssuer() {
    var configuration =
        MemberConfiguration.from(new ConfigValues(Map.of("quorate.login.client-id", "quorate")));

    assertThat(
            new LoginSettings(configuration, settings("issuer-uri=https://login.example")).client())
        .isPresent();
    for (JwtSettings jwt : List.of(settings(), settings("issuer-uri=http://login.example"))) {
      assertThatThrownBy(() -> new LoginSettings(configuration, jwt))
          .hasMessageContaining("issuer-uri");
    }
  }
}
