package io.quorate.testing;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.config.annotation.web.configuration.OAuth2AuthorizationServerConfiguration;
import org.springframework.security.oauth2.core.AuthorizationGrantType;
import org.springframework.security.oauth2.core.ClientAuthenticationMethod;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.server.authorization.client.InMemoryRegisteredClientRepository;
import org.springframework.security.oauth2.server.authorization.client.RegisteredClient;
import org.springframework.security.oauth2.server.authorization.client.RegisteredClientRepository;
import org.springframework.security.oauth2.server.authorization.settings.AuthorizationServerSettings;
import org.springframework.security.oauth2.server.authorization.token.JwtEncodingContext;
import org.springframework.security.oauth2.server.authorization.token.OAuth2TokenCustomizer;
import org.springframework.security.web.SecurityFilterChain;
import tools.jackson.databind.json.JsonMapper;

/**
 * An OpenID Connect provider: Spring Authorization Server on its own port. The client name selects
 * the claims of the token.
 */
public final class TokenServer implements AutoCloseable {
  /** Member of the group {@code payments}. */
  public static final String WEB = "web";

  /** Gets tokens with the subject of {@link #WEB}, and no group. */
  public static final String WEB_WITHOUT_GROUP = "ungrouped";

  /** Gets tokens that expired 1 hour ago. */
  public static final String EXPIRED = "late";

  /** Gets tokens that name another issuer. */
  public static final String WRONG_ISSUER = "elsewhere";

  /** Gets tokens for another audience. */
  public static final String WRONG_AUDIENCE = "stranger";

  /** Gets tokens of the type {@code at+jwt} (RFC 9068). */
  public static final String TYPED = "typed";

  private final AnnotationConfigServletWebServerApplicationContext context;

  private TokenServer(AnnotationConfigServletWebServerApplicationContext context) {
    this.context = context;
  }

  public static TokenServer start() {
    return new TokenServer(new AnnotationConfigServletWebServerApplicationContext(Provider.class));
  }

  public String issuer() {
    return "http://localhost:" + Objects.requireNonNull(context.getWebServer()).getPort();
  }

  /** Requests a token with the client credentials of {@code client}. */
  public String tokenOf(String client) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(issuer() + "/oauth2/token"))
              .header(
                  "Authorization",
                  "Basic "
                      + Base64.getEncoder()
                          .encodeToString(
                              (client + ":secret-of-" + client).getBytes(StandardCharsets.UTF_8)))
              .header("Content-Type", "application/x-www-form-urlencoded")
              .POST(HttpRequest.BodyPublishers.ofString("grant_type=client_credentials"))
              .build();
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      String token = new JsonMapper().readTree(response.body()).path("access_token").asString("");
      if (token.isEmpty()) {
        throw new IllegalStateException(response + " " + response.body());
      }
      return token;
    }
  }

  @Override
  public void close() {
    context.close();
  }

  @Configuration(proxyBeanMethods = false)
  @EnableWebSecurity
  static class Provider {
    @Bean
    TomcatServletWebServerFactory tomcat() {
      var tomcat = new TomcatServletWebServerFactory(0);
      tomcat.setRegisterDefaultServlet(true); // filters run only for paths that map to a servlet
      return tomcat;
    }

    @Bean
    SecurityFilterChain chain(HttpSecurity http) {
      return http.oauth2AuthorizationServer(server -> server.oidc(Customizer.withDefaults()))
          .authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
          .build();
    }

    @Bean
    RegisteredClientRepository clients() {
      return new InMemoryRegisteredClientRepository(
          List.of(WEB, WEB_WITHOUT_GROUP, EXPIRED, WRONG_ISSUER, WRONG_AUDIENCE, TYPED).stream()
              .map(Provider::client)
              .toList());
    }

    private static RegisteredClient client(String name) {
      return RegisteredClient.withId(name)
          .clientId(name)
          .clientSecret("{noop}secret-of-" + name)
          .clientAuthenticationMethod(ClientAuthenticationMethod.CLIENT_SECRET_BASIC)
          .authorizationGrantType(AuthorizationGrantType.CLIENT_CREDENTIALS)
          .build();
    }

    @Bean
    OAuth2TokenCustomizer<JwtEncodingContext> claims() {
      return context -> {
        String client = context.getRegisteredClient().getClientId();
        context
            .getClaims()
            .audience(List.of(client.equals(WRONG_AUDIENCE) ? "another" : "quorate"))
            .claim("groups", List.of("payments"));
        if (client.equals(EXPIRED)) {
          Instant issuedAt = Instant.now().minus(Duration.ofHours(2));
          context
              .getClaims()
              .issuedAt(issuedAt)
              .notBefore(issuedAt)
              .expiresAt(issuedAt.plus(Duration.ofHours(1)));
        }
        if (client.equals(WEB_WITHOUT_GROUP)) {
          context.getClaims().subject(WEB).claims(claims -> claims.remove("groups"));
        }
        if (client.equals(TYPED)) {
          context.getJwsHeader().type("at+jwt");
        }
        if (client.equals(WRONG_ISSUER)) {
          context.getClaims().issuer("https://elsewhere.example");
        }
      };
    }

    @Bean
    AuthorizationServerSettings settings() {
      return AuthorizationServerSettings.builder().build();
    }

    @Bean
    JwtDecoder decoder(JWKSource<SecurityContext> keys) {
      return OAuth2AuthorizationServerConfiguration.jwtDecoder(keys);
    }

    @Bean
    JWKSource<SecurityContext> keys() throws GeneralSecurityException {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2_048);
      KeyPair pair = generator.generateKeyPair();
      return new ImmutableJWKSet<>(
          new JWKSet(
              new RSAKey.Builder((RSAPublicKey) pair.getPublic())
                  .privateKey(pair.getPrivate())
                  .keyID(UUID.randomUUID().toString())
                  .build()));
    }
  }
}
