package io.quorate.protocol.http.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.crypto.factories.DefaultJWSSignerFactory;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.OctetSequenceKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.config.ConfigValues;
import io.quorate.config.InvalidConfigurationException;
import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.WebServer.OffsetClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.security.oauth2.jwt.BadJwtException;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtValidationException;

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

  private JwtDecoder decoder(MockMember provider, String... properties) throws Exception {
    return decoder(
        Stream.concat(Stream.of("jwk-set-uri=" + provider.url()), Stream.of(properties)));
  }

  private JwtDecoder decoder(Stream<String> properties) throws Exception {
    String[] all =
        Stream.concat(Stream.of("audiences=other,quorate"), properties).toArray(String[]::new);
    return Objects.requireNonNull(
        new TokenDecoderConfiguration().tokenDecoder(settings(all), clock));
  }

  private static JWTClaimsSet.Builder claims() {
    return new JWTClaimsSet.Builder().subject("alice").audience("quorate");
  }

  private static String sign(JWK key, JWSAlgorithm algorithm) throws Exception {
    return sign(key, algorithm, claims());
  }

  private static String sign(JWK key, JWSAlgorithm algorithm, JWTClaimsSet.Builder claims)
      throws Exception {
    var token =
        new SignedJWT(
            new JWSHeader.Builder(algorithm).keyID(key.getKeyID()).build(), claims.build());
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
  void tokenNeedsTheIssuerAnAudienceAndItsValidityPeriod() throws Exception {
    JWK key = new ECKeyGenerator(Curve.P_256).generate();
    String issuer = "https://login.example";
    try (var provider =
        new MockMember(request -> MockResponse.of(200, new JWKSet(key).toString()))) {
      JwtDecoder decoder = decoder(provider, "issuer-uri=" + issuer);

      assertThat(
              decoder.decode(sign(key, JWSAlgorithm.ES256, claims().issuer(issuer))).getSubject())
          .isEqualTo("alice");
      for (JWTClaimsSet.Builder invalid :
          List.of(
              claims(),
              claims().issuer(issuer + "/other"),
              claims().issuer(issuer).audience("billing"),
              claims().issuer(issuer).audience(List.of()),
              claims().issuer(issuer).expirationTime(Date.from(Instant.ofEpochSecond(1_000))))) {
        String token = sign(key, JWSAlgorithm.ES256, invalid);
        assertThatThrownBy(() -> decoder.decode(token)).isInstanceOf(JwtValidationException.class);
      }
    }
  }

  @Test
  void configuredKeyVerifiesOnlyItsOwnSignatures(@TempDir Path directory) throws Exception {
    RSAKey key = new RSAKeyGenerator(2_048).keyID("any").generate();
    String encoded = Base64.getMimeEncoder().encodeToString(key.toPublicKey().getEncoded());
    Path file = directory.resolve("key.pem");
    Files.writeString(
        file, "-----BEGIN PUBLIC KEY-----\n" + encoded + "\n-----END PUBLIC KEY-----\n");

    JwtDecoder decoder =
        decoder(Stream.of("public-key-location=" + file.toUri(), "jws-algorithms=RS256,ES256"));

    assertThat(decoder.decode(sign(key, JWSAlgorithm.RS256)).getSubject()).isEqualTo("alice");
    for (String token :
        List.of(
            sign(key, JWSAlgorithm.RS512),
            sign(new RSAKeyGenerator(2_048).generate(), JWSAlgorithm.RS256),
            sign(new ECKeyGenerator(Curve.P_256).generate(), JWSAlgorithm.ES256),
            new PlainJWT(claims().build()).serialize())) {
      assertThatThrownBy(() -> decoder.decode(token)).isInstanceOf(BadJwtException.class);
    }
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

      assertThatThrownBy(() -> new TokenDecoderConfiguration().tokenDecoder(settings, clock))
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
