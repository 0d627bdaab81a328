package io.quorate.spring;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;

/**
 * The imports of one application. Created in the bootstrap context, and then registered as a bean.
 * Thread-safe.
 */
final class ConfigImports {
  private final Map<String, ConfigImport> byPath = new ConcurrentHashMap<>();

  static ConfigImports of(ConfigurableBootstrapContext bootstrap) {
    if (!bootstrap.isRegistered(ConfigImports.class)) {
      var imports = new ConfigImports();
      bootstrap.register(ConfigImports.class, context -> imports);
      bootstrap.addCloseListener(
          event ->
              event
                  .getApplicationContext()
                  .getBeanFactory()
                  .registerSingleton("quorateConfigImports", imports));
    }
    return bootstrap.get(ConfigImports.class);
  }

  ConfigImport computeIfAbsent(String path, Supplier<ConfigImport> factory) {
    return byPath.computeIfAbsent(path, key -> factory.get());
  }

  List<ConfigImport> all() {
    return List.copyOf(byPath.values());
  }
}
