package io.quorate.protocol.http.access;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.JWSKeySelector;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.quorate.server.Clock;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.io.ApplicationResourceLoader;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.Resource;
import org.springframework.security.oauth2.core.OAuth2TokenValidator;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtClaimNames;
import org.springframework.security.oauth2.jwt.JwtClaimValidator;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtIssuerValidator;
import org.springframework.security.oauth2.jwt.JwtTypeValidator;
import org.springframework.security.oauth2.jwt.JwtValidators;
import org.springframework.security.oauth2.jwt.NimbusJwtDecoder;

/**
 * Builds the {@link JwtDecoder} from the {@link JwtSettings}. Spring Boot's auto-configuration is
 * evaluated at build time, when no provider is configured, and cannot use the {@link JwksFetcher}.
 */
@Configuration(proxyBeanMethods = false)
class TokenDecoderConfiguration {
  /** Returns null if no provider is configured. */
  @Bean
  @Nullable JwtDecoder tokenDecoder(JwtSettings settings, Clock clock)
      throws IOException, GeneralSecurityException {
    if (!settings.hasKeySource()) {
      return null;
    }
    OAuth2TokenValidator<Jwt> validator = validator(settings);
    var processor = new DefaultJWTProcessor<SecurityContext>();
    processor.setJWSKeySelector(
        settings.fetchesKeys() ? publishedKeys(settings, clock) : configuredKey(settings));
    // The validator checks the type and the claims, and describes each failure.
    processor.setJWSTypeVerifier((type, context) -> {});
    processor.setJWTClaimsSetVerifier((claims, context) -> {});
    var decoder = new NimbusJwtDecoder(processor);
    decoder.setJwtValidator(validator);
    return decoder;
  }

  /** Spring adds the check of the validity period. */
  private static OAuth2TokenValidator<Jwt> validator(JwtSettings settings) {
    List<String> audiences = settings.requireAudiences();
    // The access token types of RFC 9068; by default Spring accepts only JWT.
    var types = new JwtTypeValidator("JWT", "at+jwt", "application/at+jwt");
    types.setAllowEmpty(true);

    var validators = new ArrayList<OAuth2TokenValidator<Jwt>>();
    settings.issuer().map(JwtIssuerValidator::new).ifPresent(validators::add);
    validators.add(
        new JwtClaimValidator<List<String>>(
            JwtClaimNames.AUD,
            named -> named != null && audiences.stream().anyMatch(named::contains)));
    validators.add(types);
    return JwtValidators.createDefaultWithValidators(validators);
  }

  /** The keys are cached for 5 min, and fetched earlier for an unknown key ID. */
  private static JWSKeySelector<SecurityContext> publishedKeys(JwtSettings settings, Clock clock) {
    JWKSource<SecurityContext> cached =
        JWKSourceBuilder.create(JwksFetcher.overHttp(settings, clock))
            .refreshAheadCache(false)
            .rateLimited(false)
            .build();
    return new JWSVerificationKeySelector<>(
        settings.algorithms(), new LastKnownKeys(cached, clock));
  }

  private static JWSKeySelector<SecurityContext> configuredKey(JwtSettings settings)
      throws IOException, GeneralSecurityException {
    Resource file =
        ApplicationResourceLoader.get().getResource(settings.publicKeyLocation().orElseThrow());
    String pem = file.getContentAsString(StandardCharsets.UTF_8);
    byte[] der = Base64.getMimeDecoder().decode(pem.replaceAll("-----[A-Z ]+-----", ""));
    PublicKey key = KeyFactory.getInstance("RSA").generatePublic(new X509EncodedKeySpec(der));
    Set<JWSAlgorithm> algorithms = settings.algorithms();
    return (header, context) -> {
      JWSAlgorithm algorithm = header.getAlgorithm();
      boolean isAccepted =
          algorithms.contains(algorithm) && JWSAlgorithm.Family.RSA.contains(algorithm);
      return isAccepted ? List.of(key) : List.of();
    };
  }
}
