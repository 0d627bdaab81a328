package io.quorate.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerGroup;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;

/**
 * Installs a snapshot in the environment and has Spring Cloud rebind the beans. Thread-safe.
 *
 * <p>{@link ContextRefresher#refresh} cannot do this: it keeps the property sources of deleted
 * files, and leaves a value that does not bind in place.
 */
final class ConfigRebinder {
  private static final String LOG_LEVEL_PREFIX = "logging.level.";

  private final ConfigurableApplicationContext context;

  ConfigRebinder(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /**
   * Returns the names of the changed properties.
   *
   * @throws InvalidConfigException if a bean rejected the snapshot; the previous one is then in
   *     effect again
   */
  Set<String> apply(ConfigImport configImport, ConfigImport.Snapshot next) {
    synchronized (context.getBean(ContextRefresher.class)) { // the lock of /actuator/refresh
      ConfigImport.Snapshot previous = configImport.accepted();
      Set<String> keys = changedKeys(previous, next);
      install(configImport, next);
      Optional<String> failure = keys.isEmpty() ? Optional.empty() : rebind(keys);
      if (failure.isPresent()) {
        install(configImport, previous);
        throw new InvalidConfigException(
            failure.get()
                + rebind(keys)
                    .map(
                        again ->
                            ". The last good values failed too, so restart the application: "
                                + again)
                    .orElse(""));
      }
      return keys;
    }
  }

  /** Adds before it removes, in an order that shows a concurrent reader only old and new values. */
  private void install(ConfigImport configImport, ConfigImport.Snapshot next) {
    MutablePropertySources sources = context.getEnvironment().getPropertySources();
    String predecessor = configImport.markerName();
    for (MapPropertySource source : next.sources().reversed()) {
      sources.addAfter(predecessor, source);
      predecessor = source.getName();
    }
    configImport.accepted().sources().forEach(source -> sources.remove(source.getName()));
    configImport.accept(next);
  }

  /** Returns the reason if a bean or a listener failed. */
  private Optional<String> rebind(Set<String> keys) {
    try {
      keys.stream()
          .filter(
              key ->
                  key.startsWith(LOG_LEVEL_PREFIX)
                      && !context.getEnvironment().containsProperty(key))
          .forEach(key -> resetLogLevel(key.substring(LOG_LEVEL_PREFIX.length())));
      context.publishEvent(new EnvironmentChangeEvent(context, keys));
      context.getBean(RefreshScope.class).refreshAll();
      // The scope would recreate its beans on their next use, which is too late for a rollback.
      for (String name : context.getBeanDefinitionNames()) {
        BeanDefinition definition = context.getBeanFactory().getBeanDefinition(name);
        if ("refresh".equals(definition.getScope()) && !definition.isLazyInit()) {
          context.getBean(name);
        }
      }
      return Optional.empty();
    } catch (RuntimeException e) {
      return Optional.of(describe(e));
    }
  }

  /** Spring Cloud sets only the levels that are still configured. */
  private void resetLogLevel(String name) {
    LoggingSystem logging = context.getBean(LoggingSystem.class);
    LoggerGroup group = context.getBean(LoggerGroups.class).get(name);
    if (name.equalsIgnoreCase(LoggingSystem.ROOT_LOGGER_NAME)) {
      logging.setLogLevel(null, LogLevel.INFO);
    } else if (group != null && group.hasMembers()) {
      group.configureLogLevel(null, logging::setLogLevel);
    } else {
      logging.setLogLevel(name, null);
    }
  }

  /** Omits the exceptions' messages, which quote values. */
  private static String describe(RuntimeException failure) {
    String subject = "a listener failed";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof BindException e) {
        subject = "cannot bind " + e.getName();
      } else if (cause instanceof BeanCreationException e) {
        subject = "cannot create the bean " + e.getBeanName();
      }
    }
    return subject
        + " ("
        + NestedExceptionUtils.getMostSpecificCause(failure).getClass().getSimpleName()
        + ")";
  }

  /**
   * Includes overridden properties: a list comes from one source, so its shadowed items matter too.
   */
  private static Set<String> changedKeys(
      ConfigImport.Snapshot previous, ConfigImport.Snapshot next) {
    Map<String, List<Object>> before = valuesByKey(previous);
    Map<String, List<Object>> after = valuesByKey(next);
    var keys = new TreeSet<>(before.keySet());
    keys.addAll(after.keySet());
    keys.removeIf(key -> Objects.equals(before.get(key), after.get(key)));
    return keys;
  }

  private static Map<String, List<Object>> valuesByKey(ConfigImport.Snapshot snapshot) {
    var values = new HashMap<String, List<Object>>();
    for (MapPropertySource source : snapshot.sources()) {
      for (String key : source.getPropertyNames()) {
        values.computeIfAbsent(key, absent -> new ArrayList<>()).add(source.getProperty(key));
      }
    }
    return values;
  }
}
