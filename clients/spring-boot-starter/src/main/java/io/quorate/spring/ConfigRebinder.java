package io.quorate.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.NestedRuntimeException;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.env.MutablePropertySources;

/**
 * Applies a snapshot to the environment and the beans, and rolls it back if that fails.
 * Thread-safe: it shares the lock of {@code /actuator/refresh}.
 */
final class ConfigRebinder {
  private final ConfigurableApplicationContext context;
  private final EnvironmentUpdater updater;
  private final LogLevels logLevels;

  /** The snapshots that were rolled back, and have no successor yet. */
  private final Map<ConfigImport, ConfigImport.Snapshot> pending = new HashMap<>();

  /**
   * Attempts that cannot succeed before a snapshot changes. A retry would only disturb the beans.
   */
  private final Map<Map<ConfigImport, ConfigImport.Snapshot>, String> permanentFailures =
      new HashMap<>();

  ConfigRebinder(ConfigurableApplicationContext context, EnvironmentUpdater updater) {
    this.context = context;
    this.updater = updater;
    this.logLevels =
        new LogLevels(
            context.getEnvironment(),
            context
                .getBeanProvider(LoggingSystem.class)
                .getIfUnique(() -> LoggingSystem.get(context.getClassLoader())),
            context.getBeanProvider(LoggerGroups.class).getIfUnique(LoggerGroups::new));
  }

  /**
   * Returns the names of the changed properties.
   *
   * @throws InvalidConfigException if the application rejected the snapshot; the previous one is
   *     then in effect again
   */
  Set<String> apply(ConfigImport configImport, ConfigImport.Snapshot next) {
    synchronized (context.getBean(ContextRefresher.class)) {
      if (!next.equals(pending.remove(configImport))) {
        permanentFailures.clear();
      }
      if (next.documents().equals(configImport.accepted().documents())) {
        configImport.accept(next);
        return Set.of();
      }
      pending.put(configImport, next);
      try {
        return attempt(Map.of(configImport, next));
      } catch (InvalidConfigException e) {
        if (pending.size() == 1) {
          throw e;
        }
        return attempt(Map.copyOf(pending)); // the changes may be valid only together
      }
    }
  }

  private Set<String> attempt(Map<ConfigImport, ConfigImport.Snapshot> snapshots) {
    if (permanentFailures.containsKey(snapshots)) {
      throw new InvalidConfigException(permanentFailures.get(snapshots));
    }
    var previous = new HashMap<ConfigImport, ConfigImport.Snapshot>();
    snapshots.keySet().forEach(each -> previous.put(each, each.accepted()));
    var before = ImportChangeEvent.propertiesOf(context.getEnvironment());
    MutablePropertySources replaced = null;
    try {
      snapshots.forEach(ConfigImport::accept);
      replaced =
          updater.install(updater.prepare(context.getEnvironment()), context.getEnvironment());
      Set<String> keys = rebind(before);
      pending.keySet().removeAll(snapshots.keySet());
      permanentFailures.clear();
      return keys;
    } catch (RuntimeException | LinkageError e) {
      previous.forEach(ConfigImport::accept);
      String reason =
          replaced == null
              ? describe(e, "cannot decrypt or post-process the properties")
              : describe(e, "a listener failed") + rollBack(replaced);
      if (isPermanent(e)) {
        permanentFailures.put(snapshots, reason);
      }
      throw new InvalidConfigException(reason);
    }
  }

  /** Returns a sentence to append to the reason if the rollback fails, and else an empty string. */
  private String rollBack(MutablePropertySources sources) {
    var before = ImportChangeEvent.propertiesOf(context.getEnvironment());
    updater.install(sources, context.getEnvironment());
    try {
      rebind(before);
      return "";
    } catch (RuntimeException | LinkageError e) {
      return ". The last good values failed too, so restart the application: "
          + describe(e, "a listener failed");
    }
  }

  private Set<String> rebind(List<ImportChangeEvent.Property> before) {
    var event =
        new ImportChangeEvent(
            context, before, ImportChangeEvent.propertiesOf(context.getEnvironment()));
    logLevels.updateAfter(() -> context.publishEvent(event));
    context.getBean(RefreshScope.class).refreshAll();
    // The scope would recreate its beans on their next use, which is too late for a rollback.
    for (String name : context.getBeanDefinitionNames()) {
      BeanDefinition definition = context.getBeanFactory().getBeanDefinition(name);
      if ("refresh".equals(definition.getScope()) && !definition.isLazyInit()) {
        context.getBean(name);
      }
    }
    return event.getKeys();
  }

  /** A converter that failed for I/O, such as a DNS lookup, may succeed later. */
  private static boolean isPermanent(Throwable failure) {
    if (NestedExceptionUtils.getMostSpecificCause(failure) instanceof BindValidationException) {
      return true;
    }
    return failure instanceof NestedRuntimeException e
        && (e.contains(ConversionFailedException.class) || e.contains(TypeMismatchException.class))
        && e.getMostSpecificCause() instanceof IllegalArgumentException;
  }

  /** Omits the exceptions' messages, which quote values. */
  private static String describe(Throwable failure, String defaultSubject) {
    String subject = defaultSubject;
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
}
