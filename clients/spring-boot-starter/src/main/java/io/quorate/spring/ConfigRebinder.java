package io.quorate.spring;

import io.quorate.spring.ConfigImport.Snapshot;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.NestedRuntimeException;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.util.PlaceholderResolutionException;

/**
 * Applies a snapshot to the environment and the beans, and rolls it back if that fails.
 * Thread-safe: it shares the lock of {@code /actuator/refresh}.
 */
final class ConfigRebinder implements BeanPostProcessor {
  private final ConfigurableApplicationContext context;
  private final EnvironmentUpdater updater;
  private final LogLevels logLevels;

  /** The snapshots that were rolled back, and have no successor yet. */
  private final Map<ConfigImport, Snapshot> pending = new HashMap<>();

  /** The failed attempts since a snapshot last changed. */
  private final Map<Map<ConfigImport, Snapshot>, Throwable> failures = new HashMap<>();

  /** The beans that a retry may recreate: those of the failure, and those created meanwhile. */
  private final Set<String> retried = ConcurrentHashMap.newKeySet();

  ConfigRebinder(ConfigurableApplicationContext context, EnvironmentUpdater updater) {
    this.context = context;
    this.updater = updater;
    this.logLevels = new LogLevels(context);
    context.getBeanFactory().addBeanPostProcessor(this);
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (ScopedProxyUtils.isScopedTarget(name)) {
      retried.add(name);
    }
    return bean;
  }

  /**
   * Returns the names of the changed properties.
   *
   * @throws InvalidConfigException if the application rejected the snapshot; the previous one is
   *     then in effect again
   */
  Set<String> apply(ConfigImport configImport, Snapshot next) {
    synchronized (context.getBean(ContextRefresher.class)) {
      if (!next.equals(pending.remove(configImport))) {
        failures.clear();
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

  private Set<String> attempt(Map<ConfigImport, Snapshot> snapshots) {
    Throwable failure = failures.get(snapshots);
    if (failure != null && isPermanent(failure)) {
      throw new InvalidConfigException(describe(failure, "a listener failed"));
    }
    retried.clear();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof BeanCreationException e && e.getBeanName() != null) {
        retryWithDependencies(e.getBeanName());
      }
    }
    var previous = new HashMap<ConfigImport, Snapshot>();
    snapshots.keySet().forEach(each -> previous.put(each, each.accepted()));
    var before = ImportChangeEvent.propertiesOf(context.getEnvironment());
    MutablePropertySources replaced = null;
    boolean isRetry = failure != null;
    try {
      snapshots.forEach(ConfigImport::accept);
      MutablePropertySources next = updater.prepare(context.getEnvironment());
      replaced = updater.install(next, context.getEnvironment(), context);
      if (isRetry) {
        rebind(before, true);
        isRetry = false; // the failure is gone, so the other beans follow
      }
      Set<String> keys = rebind(before, false);
      pending.keySet().removeAll(snapshots.keySet());
      failures.clear();
      return keys;
    } catch (RuntimeException | LinkageError e) {
      previous.forEach(ConfigImport::accept);
      failures.put(snapshots, e);
      throw new InvalidConfigException(
          replaced == null
              ? describe(e, "cannot decrypt or post-process the properties")
              : describe(e, "a listener failed") + rollBack(replaced, isRetry));
    }
  }

  private void retryWithDependencies(String name) {
    if (retried.add(name)) {
      for (String dependency : context.getBeanFactory().getDependenciesForBean(name)) {
        retryWithDependencies(dependency);
        retryWithDependencies(ScopedProxyUtils.getTargetBeanName(dependency));
      }
    }
  }

  /** Returns a sentence to append to the reason if the rollback fails, and else an empty string. */
  private String rollBack(MutablePropertySources sources, boolean isRetry) {
    var before = ImportChangeEvent.propertiesOf(context.getEnvironment());
    updater.install(sources, context.getEnvironment(), context);
    try {
      rebind(before, isRetry);
      return "";
    } catch (RuntimeException | LinkageError e) {
      return ". The last good values failed too, so restart the application: "
          + describe(e, "a listener failed");
    }
  }

  private Set<String> rebind(List<ImportChangeEvent.Property> before, boolean isRetry) {
    var after = ImportChangeEvent.propertiesOf(context.getEnvironment());
    var event =
        new ImportChangeEvent(context, before, after, isRetry ? retried::contains : name -> true);
    logLevels.updateAfter(() -> context.publishEvent(event));
    if (isRetry) {
      retried.forEach(context.getBean(RefreshScope.class)::refresh);
    } else {
      context.getBean(RefreshScope.class).refreshAll();
    }
    // The scope would recreate its beans on their next use, which is too late for a rollback.
    for (String name : context.getBeanDefinitionNames()) {
      var definition = context.getBeanFactory().getBeanDefinition(name);
      if ("refresh".equals(definition.getScope()) && !definition.isLazyInit()) {
        context.getBean(name);
      }
    }
    return event.getKeys();
  }

  /** A converter that failed for I/O, such as a DNS lookup, may succeed later. */
  private static boolean isPermanent(Throwable failure) {
    Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
    return root instanceof BindValidationException
        || root instanceof PlaceholderResolutionException
        || (root instanceof IllegalArgumentException
            && failure instanceof NestedRuntimeException e
            && (e.contains(ConversionFailedException.class)
                || e.contains(TypeMismatchException.class)));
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
    Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
    return subject + " (" + root.getClass().getSimpleName() + ")";
  }
}
