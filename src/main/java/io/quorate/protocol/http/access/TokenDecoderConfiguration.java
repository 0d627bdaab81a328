package io.quorate.protocol.http.access;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.security.oauth2.server.resource.autoconfigure.OAuth2ResourceServerAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtTypeValidator;

/**
 * Runs Spring Boot's auto-configuration of the {@link JwtDecoder} in a context of its own. The
 * application's bean conditions are evaluated at build time, when no token provider is configured.
 */
@Configuration(proxyBeanMethods = false)
class TokenDecoderConfiguration {
  /** Returns null if no provider is configured. */
  @Bean
  @Nullable JwtDecoder tokenDecoder(
      ConfigurableApplicationContext application, JwtSettings settings, JwksFetcher fetcher) {
    if (!settings.hasKeySource()) {
      return null;
    }
    settings.requireAudiences();
    // The access token types of RFC 9068; by default Spring accepts only JWT.
    var types = new JwtTypeValidator("JWT", "at+jwt", "application/at+jwt");
    types.setAllowEmpty(true);

    // Stays open, because the decoder looks up beans at its first use. It holds no resources.
    var context = new AnnotationConfigApplicationContext();
    context.setEnvironment(application.getEnvironment());
    context.setResourceLoader(application);
    context.getBeanFactory().registerSingleton("tokenTypes", types);
    context.getBeanFactory().registerSingleton("jwksFetcher", fetcher);
    context.register(OAuth2ResourceServerAutoConfiguration.class);
    context.refresh();
    return context.getBean(JwtDecoder.class);
  }
}
