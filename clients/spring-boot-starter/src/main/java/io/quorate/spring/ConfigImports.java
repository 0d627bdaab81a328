package io.quorate.spring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/**
 * The imports of one application. Created in the bootstrap context, and then registered as a bean.
 * Thread-safe.
 */
final class ConfigImports implements BeanFactoryInitializer<ListableBeanFactory> {
  private final Map<String, ConfigImport> byPath = new ConcurrentHashMap<>();
  private final EnvironmentUpdater updater = new EnvironmentUpdater(this);

  static ConfigImports of(ConfigurableBootstrapContext bootstrap) {
    if (!bootstrap.isRegistered(ConfigImports.class)) {
      var imports = new ConfigImports();
      bootstrap.register(ConfigImports.class, context -> imports);
      bootstrap.addCloseListener(
          event -> {
            var beans = event.getApplicationContext().getBeanFactory();
            imports.complete(event.getApplicationContext().getEnvironment(), beans);
            beans.registerSingleton("quorateConfigImports", imports);
          });
    }
    return bootstrap.get(ConfigImports.class);
  }

  ConfigImport computeIfAbsent(String path, Supplier<ConfigImport> factory) {
    return byPath.computeIfAbsent(path, key -> factory.get());
  }

  List<ConfigImport> all() {
    return List.copyOf(byPath.values());
  }

  Set<String> paths() {
    return Set.copyOf(byPath.keySet());
  }

  /** Runs after a test's {@code DynamicPropertyRegistrar} beans, and before ordinary beans. */
  @Override
  public void initialize(ListableBeanFactory beans) {
    String name = ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME;
    complete(beans.getBean(name, ConfigurableEnvironment.class), beans);
  }

  /**
   * Makes the checks that need all imports and all local property sources. An optional import that
   * has loaded nothing has decided nothing either, so it can still follow a later URL.
   */
  private void complete(ConfigurableEnvironment environment, BeanFactory beans) {
    List<PropertySource<?>> local =
        environment.getPropertySources().stream().filter(source -> !isImported(source)).toList();
    var placeholders = new PropertySourcesPlaceholdersResolver(environment);
    var binder = new Binder(ConfigurationPropertySources.from(local), placeholders);
    var origin = ConfigOrigin.of(binder);
    for (ConfigImport each : all()) {
      if (each.accepted().paths().isEmpty() && !each.origin().isSameCluster(origin)) {
        each.reconnect(binder);
        each.accept(ConfigImportLoader.fetch(each, LogFactory.getLog(ConfigImportLoader.class)));
        updater.install(updater.prepare(environment), environment, beans);
      }
      each.origin().requireSameAs(origin, each.path());
      each.requireNoStrayFile(each.accepted(), paths());
    }
  }

  EnvironmentUpdater updater() {
    return updater;
  }

  /** Returns true for a source of imported properties, and false for a marker. */
  boolean isImported(PropertySource<?> source) {
    String name = source.getName();
    return name.startsWith(ConfigImportResolver.PREFIX)
        && all().stream()
            .noneMatch(
                each -> name.equals(each.markerName()) || name.equals(each.profileMarkerName()));
  }

  /** Adds the missing sources of the accepted snapshots, each below its marker. */
  void addTo(MutablePropertySources target) {
    var ascending = new ArrayList<>(all());
    ascending.removeIf(each -> !target.contains(each.markerName()));
    ascending.sort(
        Comparator.comparing(each -> -target.precedenceOf(target.get(each.markerName()))));
    while (!ascending.isEmpty()) {
      ConfigImport each = ascending.removeFirst();
      addBelow(target, each.markerName(), each.sources());
      addBelow(target, each.profileMarkerName(), each.profileSources(ascending));
    }
  }

  private static void addBelow(
      MutablePropertySources target, String marker, List<MapPropertySource> ascending) {
    for (MapPropertySource source : ascending) {
      if (!target.contains(source.getName())) {
        target.addAfter(marker, source);
      }
    }
  }
}
