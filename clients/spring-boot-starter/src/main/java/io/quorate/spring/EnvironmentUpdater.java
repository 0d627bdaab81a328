package io.quorate.spring;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.DefaultPropertiesPropertySource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.support.EnvironmentPostProcessorApplicationListener;
import org.springframework.boot.support.EnvironmentPostProcessorsFactory;
import org.springframework.cloud.bootstrap.encrypt.DecryptEnvironmentPostProcessor;
import org.springframework.context.ApplicationListener;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ReflectionUtils;

/**
 * Installs the accepted snapshots in the environment, and decrypts their values. Other
 * post-processors may have side effects, so they are repeated only on request. Thread-safe.
 *
 * <p>Spring Cloud's {@code ContextRefresher} never removes a property source, so it would keep
 * deleted files and decrypted values. It would also fetch every other import again.
 */
final class EnvironmentUpdater {
  private static final String JASYPT_CONVERTER = "encryptablePropertySourceConverter";

  private final ConfigImports imports;

  /** The sources before the repeated post-processing, without the imported ones. */
  private final MutablePropertySources input = new MutablePropertySources();

  /** The sources after the last post-processing. The environment may have gained others since. */
  private MutablePropertySources output = new MutablePropertySources();

  private @Nullable ApplicationEnvironmentPreparedEvent startup;
  private boolean repeatsPostProcessors;

  /** Runs when the configuration is loaded: at startup, and in {@code /actuator/refresh}. */
  @Order(ConfigDataEnvironmentPostProcessor.ORDER + 1)
  record InputRecorder(ConfigurableBootstrapContext bootstrap) implements EnvironmentPostProcessor {
    @Override
    public void postProcessEnvironment(
        ConfigurableEnvironment environment, SpringApplication application) {
      if (bootstrap.isRegistered(ConfigImports.class)) {
        ConfigImports imports = ConfigImports.of(bootstrap);
        imports.addTo(environment.getPropertySources()); // the order of the imports is now known
        imports.updater().recordInput(environment);
      }
    }
  }

  /** Runs after the last post-processor at startup. */
  @Order(EnvironmentPostProcessorApplicationListener.DEFAULT_ORDER + 1)
  static final class OutputRecorder
      implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {
    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
      if (event.getBootstrapContext().isRegistered(ConfigImports.class)) {
        ConfigImports.of(event.getBootstrapContext()).updater().recordOutput(event);
      }
    }
  }

  EnvironmentUpdater(ConfigImports imports) {
    this.imports = imports;
  }

  /** Returns the sources for the accepted snapshots, without changing the environment. */
  synchronized MutablePropertySources prepare(ConfigurableEnvironment environment) {
    if (input.size() == 0) { // ConfigDataApplicationContextInitializer runs no post-processors
      recordInput(environment);
      output = sourcesOf(environment);
    }
    var copy = new StandardEnvironment();
    MutablePropertySources sources = copy.getPropertySources();
    sources.forEach(source -> sources.remove(source.getName()));
    input.forEach(sources::addLast);
    imports.addTo(sources);
    if (startup == null) {
      return sources;
    }
    SpringApplication application = startup.getSpringApplication();
    copy.setActiveProfiles(environment.getActiveProfiles());
    copy.setDefaultProfiles(environment.getDefaultProfiles());
    copy.setConversionService(environment.getConversionService());
    ConfigurationPropertySources.attach(copy);
    if (repeatsPostProcessors) {
      EnvironmentPostProcessorsFactory.fromSpringFactories(application.getClassLoader())
          .getEnvironmentPostProcessors(Supplier::get, startup.getBootstrapContext())
          .stream()
          .dropWhile(processor -> !(processor instanceof ConfigDataEnvironmentPostProcessor))
          .skip(1)
          .filter(processor -> !(processor instanceof InputRecorder))
          .forEach(processor -> processor.postProcessEnvironment(copy, application));
    } else {
      new DecryptEnvironmentPostProcessor().postProcessEnvironment(copy, application);
    }
    DefaultPropertiesPropertySource.moveToEnd(copy);
    return sourcesOf(copy);
  }

  /**
   * Installs the sources, and returns those that they replace. Adds from the highest precedence
   * down, then removes from the lowest up, so a concurrent reader sees only old and new values.
   */
  synchronized MutablePropertySources install(
      MutablePropertySources next, ConfigurableEnvironment environment, BeanFactory beans) {
    MutablePropertySources live = environment.getPropertySources();
    MutablePropertySources previous = output;
    var replacements = new HashMap<String, PropertySource<?>>();
    String predecessor = null;
    for (PropertySource<?> source : next) {
      String name = source.getName();
      PropertySource<?> current = live.get(name);
      if (current == null && previous.contains(name)) {
        continue; // the application removed it
      }
      if (current == null && predecessor == null) {
        live.addFirst(decrypting(source, beans));
      } else if (current == null) {
        live.addAfter(predecessor, decrypting(source, beans));
      } else if (!hasSameContent(source, previous.get(name))) {
        live.replace(name, decrypting(overlay(source, current), beans));
        replacements.put(name, decrypting(source, beans));
      }
      predecessor = name;
    }
    for (String name : live.stream().map(PropertySource::getName).toList().reversed()) {
      if (replacements.containsKey(name)) {
        live.replace(name, replacements.get(name));
      } else if (previous.contains(name) && !next.contains(name)) {
        live.remove(name);
      }
    }
    output = next;
    return previous;
  }

  /** Jasypt would wrap a new source only after requests have read its ciphertext. */
  private static PropertySource<?> decrypting(PropertySource<?> source, BeanFactory beans) {
    if (!beans.containsBean(JASYPT_CONVERTER)) {
      return source;
    }
    Object jasypt = beans.getBean(JASYPT_CONVERTER);
    var wrap =
        ReflectionUtils.findMethod(jasypt.getClass(), "makeEncryptable", PropertySource.class);
    return wrap == null
        ? source
        : (PropertySource<?>) ReflectionUtils.invokeMethod(wrap, jasypt, source);
  }

  private synchronized void recordInput(ConfigurableEnvironment environment) {
    for (PropertySource<?> source : sourcesOf(environment)) {
      if (startup == null && !imports.isImported(source)) {
        input.addLast(source);
      } else if (input.contains(source.getName())) {
        input.replace(source.getName(), source);
      }
    }
  }

  private synchronized void recordOutput(ApplicationEnvironmentPreparedEvent event) {
    startup = event;
    output = sourcesOf(event.getEnvironment());
    var binder = Binder.get(event.getEnvironment());
    repeatsPostProcessors =
        binder.bind("quorate.config.repeat-post-processors", Boolean.class).orElse(false);
    if (!repeatsPostProcessors) {
      input.forEach(source -> input.remove(source.getName()));
      output.stream()
          .filter(source -> !imports.isImported(source) && !holdsDecryptedValues(source))
          .forEach(input::addLast);
    }
  }

  private static boolean holdsDecryptedValues(PropertySource<?> source) {
    return source instanceof SystemEnvironmentPropertySource
        && source.getName().equals(DecryptEnvironmentPostProcessor.DECRYPTED_PROPERTY_SOURCE_NAME);
  }

  /** Omits Spring Boot's view of all other sources, which belongs to one environment. */
  private static MutablePropertySources sourcesOf(ConfigurableEnvironment environment) {
    var sources = new MutablePropertySources(environment.getPropertySources());
    sources.remove("configurationProperties");
    return sources;
  }

  private static boolean hasSameContent(PropertySource<?> one, @Nullable PropertySource<?> other) {
    return one == other
        || (one instanceof MapPropertySource first
            && other instanceof MapPropertySource second
            && first.getSource().equals(second.getSource())
            && Arrays.equals(first.getPropertyNames(), second.getPropertyNames()));
  }

  private static PropertySource<?> overlay(PropertySource<?> upper, PropertySource<?> lower) {
    if (upper instanceof MapPropertySource top && lower instanceof MapPropertySource bottom) {
      var values = new LinkedHashMap<>(bottom.getSource());
      values.putAll(top.getSource());
      return new OriginTrackedMapPropertySource(upper.getName(), values, true);
    }
    return upper;
  }
}
