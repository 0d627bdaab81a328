package io.quorate.app;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ClassUtils;

/**
 * Enables Spring's ahead-of-time (AOT) bean definitions, which cuts startup time by 1/3. The build
 * evaluated their conditions against the built-in properties, so if a property is set that a
 * condition may read, Spring falls back to normal bean discovery.
 *
 * <p>Maven on Java older than 21 builds no such definitions.
 */
final class AotInitialization implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {
  private static final String AOT_ENABLED_PROPERTY = "spring.aot.enabled";
  private static final String AOT_INITIALIZER_CLASS =
      Quorate.class.getName() + "__ApplicationContextInitializer";

  /** Prefixes of the properties that Spring's bean conditions depend on. */
  private static final List<String> CONDITION_PREFIXES =
      List.of("spring.", "springdoc.", "management.", "server.");

  /** Prefixes within {@link #CONDITION_PREFIXES} that no condition depends on. */
  private static final List<String> EXEMPT_PREFIXES =
      Stream.of(
              "spring.application.",
              "spring.config.",
              "spring.backgroundpreinitializer.",
              "spring.lifecycle.",
              "spring.security.oauth2.resourceserver.jwt.", // see TokenDecoderConfiguration
              "spring.web.resources.cache.",
              "management.endpoint.health.show-",
              "management.endpoints.web.base-path",
              "management.endpoints.web.path-mapping.",
              "management.metrics.distribution.",
              "management.metrics.enable.",
              "management.metrics.tags.",
              "server.port",
              "server.address",
              "server.max-http-request-header-size",
              "server.servlet.context-path",
              "server.tomcat.")
          .map(AotInitialization::canonical)
          .toList();

  @Override
  public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
    if (SpringProperties.getProperty(AOT_ENABLED_PROPERTY) == null
        && isPackaged()
        && ClassUtils.isPresent(AOT_INITIALIZER_CLASS, Quorate.class.getClassLoader())) {
      List<String> keys = conflictingKeys(event.getEnvironment());
      if (keys.isEmpty()) {
        SpringProperties.setFlag(AOT_ENABLED_PROPERTY);
      } else {
        LoggerFactory.getLogger("quorate")
            .info(
                "Spring AOT is off, because settings may change the beans: keys={}. Startup is"
                    + " faster without them",
                keys);
      }
    }
  }

  /** An unpackaged class directory may contain stale AOT classes from an earlier build. */
  private static boolean isPackaged() {
    return Quorate.class.getPackage().getImplementationVersion() != null;
  }

  /** Returns the keys that can affect a bean condition and differ from their built-in values. */
  static List<String> conflictingKeys(ConfigurableEnvironment environment) {
    PropertySource<?> defaults = environment.getPropertySources().get("defaultProperties");
    return environment.getPropertySources().stream()
        .filter(EnumerablePropertySource.class::isInstance)
        .flatMap(source -> Arrays.stream(((EnumerablePropertySource<?>) source).getPropertyNames()))
        .filter(AotInitialization::affectsConditions)
        .filter(name -> defaults == null || !hasDefaultValue(name, defaults, environment))
        .distinct()
        .toList();
  }

  private static boolean affectsConditions(String name) {
    String key =
        name.toLowerCase(Locale.ROOT).replace('_', '.'); // also matches environment variables
    return CONDITION_PREFIXES.stream().anyMatch(key::startsWith)
        && EXEMPT_PREFIXES.stream().noneMatch(canonical(key)::startsWith);
  }

  /** An environment variable may omit a hyphen, or replace it like a dot. */
  private static String canonical(String key) {
    return key.replace(".", "").replace("-", "");
  }

  private static boolean hasDefaultValue(
      String name, PropertySource<?> defaults, Environment environment) {
    Object value = defaults.getProperty(name);
    return value != null && value.equals(environment.getProperty(name));
  }
}
