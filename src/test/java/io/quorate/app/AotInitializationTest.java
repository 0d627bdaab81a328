package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.support.PropertiesLoaderUtils;

class AotInitializationTest {
  @Test
  void aotIsUsedWithBuiltInProperties() throws IOException {
    StandardEnvironment environment = environment("server.port", "8081");
    environment
        .getPropertySources()
        .addLast(new MapPropertySource("file", Map.of("spring.threads.virtual.enabled", "true")));

    assertThat(AotInitialization.conflictingKeys(environment)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "quorate.members",
        "logging.level.root",
        "server.address",
        "SERVER_PORT",
        "spring.config.additional-location",
        "spring.application.pid",
        "spring.security.oauth2.resourceserver.jwt.issuer-uri",
        "spring.web.resources.cache.period",
        "server.tomcat.remoteip.remote-ip-header",
        "SPRING_SECURITY_OAUTH2_RESOURCESERVER_JWT_ISSUER_URI",
        "server.tomcat.max-connections",
        "SERVER_MAX_HTTP_REQUEST_HEADER_SIZE",
        "SERVER_SERVLET_CONTEXTPATH",
        "management.endpoints.web.base-path",
        "management.metrics.tags.site",
        "QUORATE_ID"
      })
  void aotIsUsedWithKeysThatAffectNoBeanCondition(String key) throws IOException {
    assertThat(AotInitialization.conflictingKeys(environment(key, "1"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "management.server.port",
        "management.endpoints.web.exposure.include",
        "springdoc.api-docs.enabled",
        "spring.profiles.active",
        "spring.threads.virtual.enabled",
        "server.forward-headers-strategy",
        "MANAGEMENT_SERVER_PORT",
        "SPRING_AUTOCONFIGURE_EXCLUDE"
      })
  void aotIsSkippedWithKeyThatMayAffectBeanCondition(String key) throws IOException {
    assertThat(AotInitialization.conflictingKeys(environment(key, "1"))).startsWith(key);
  }

  private static StandardEnvironment environment(String key, String value) throws IOException {
    var environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .replace(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, Map.of(key, value)));
    environment
        .getPropertySources()
        .addLast(
            new PropertiesPropertySource(
                "defaultProperties",
                PropertiesLoaderUtils.loadProperties(
                    new ClassPathResource("application.properties"))));
    return environment;
  }
}
