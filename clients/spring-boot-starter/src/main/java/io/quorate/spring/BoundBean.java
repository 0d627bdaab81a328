package io.quorate.spring;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.Aware;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindException;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.origin.Origin;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * A {@code @ConfigurationProperties} singleton, with the values that binding and initialization
 * replaced. Confined to the thread that creates the bean, and then guarded by {@link #rebind}.
 */
final class BoundBean {
  private static final Logger LOG = LoggerFactory.getLogger(BoundBean.class);

  private final ConfigurableApplicationContext context;
  private final String name;
  private final Object instance;
  private final ConfigurationPropertyName prefix;
  private final BeanDefinition definition;
  private final SequencedMap<ConfigurationPropertyName, BoundProperty> properties =
      new LinkedHashMap<>();
  private final DerivedValues derivedValues;
  private final Set<ConfigurationPropertyName> skipped = new HashSet<>();
  private final Map<String, Object> randomValues = new LinkedHashMap<>();
  private boolean isPrefixUnchanged;
  private boolean isInUse;

  BoundBean(
      ConfigurableApplicationContext context,
      ConfigurationPropertiesBean bean,
      DerivedValues derivedValues) {
    this.derivedValues = derivedValues;
    this.context = context;
    this.name = bean.getName();
    this.instance = bean.getInstance();
    this.prefix = ConfigurationPropertyName.adapt(bean.getAnnotation().prefix(), '.');
    this.definition = context.getBeanFactory().getMergedBeanDefinition(name);
  }

  Object instance() {
    return instance;
  }

  /** Returns the mutable map of the properties that have a configured value. */
  SequencedMap<ConfigurationPropertyName, BoundProperty> properties() {
    return properties;
  }

  void onBound() {
    properties.values().forEach(BoundProperty::updateSnapshot);
    if (!StringUtils.hasText(definition.getInitMethodName())) { // a rebind does not call it
      derivedValues.beforeInitialization(instance);
    }
  }

  void onInitialized(boolean succeeded) {
    derivedValues.afterInitialization(succeeded);
    properties.values().forEach(BoundProperty::onInitialized);
  }

  boolean isInUse() {
    return isInUse;
  }

  /** Returns true if a rebind would abort work in flight. */
  boolean isResource() {
    return instance instanceof Executor
        || instance instanceof DataSource
        || instance instanceof Lifecycle
        || instance instanceof AutoCloseable;
  }

  /** Returns the first value of a property whose text has a {@code random.*} placeholder. */
  Object pinRandom(ConfigurationProperty source, Object value) {
    String text = "" + ImportChangeEvent.resolve(source.getValue(), context.getEnvironment());
    return text.contains("${random.") && BeanUtils.isSimpleValueType(value.getClass())
        ? randomValues.computeIfAbsent(source.getName() + "=" + text, key -> value)
        : value;
  }

  boolean isAffectedBy(ImportChangeEvent change) {
    return change.affects(prefix);
  }

  /** Returns true during a rebind for a change of other prefixes. */
  boolean isPrefixUnchanged() {
    return isPrefixUnchanged;
  }

  /** Excludes a property from the rest of the current rebind, if the prefix is unchanged. */
  void skip(ConfigurationPropertyName property) {
    skipped.add(property);
  }

  boolean skips(ConfigurationPropertyName property) {
    return isPrefixUnchanged && skipped.contains(property);
  }

  /**
   * Repeats the bean's lifecycle in place, as Spring Cloud does. Every change needs this, because
   * setters and initialization may read any property.
   *
   * @param isPrefixUnchanged whether to keep configured values that code has changed, and to only
   *     log a failure of a setter or of the initialization
   */
  synchronized void rebind(boolean isPrefixUnchanged) {
    isInUse = true;
    validateOnNewInstance();
    derivedValues.repeat(() -> runLifecycle(isPrefixUnchanged));
  }

  private void runLifecycle(boolean isPrefixUnchanged) {
    properties.values().forEach(BoundProperty::beforeRebind);
    var factory = context.getAutowireCapableBeanFactory();
    factory.destroyBean(instance);
    skipped.clear();
    properties.keySet().stream()
        .filter(key -> properties.get(key).onDestroyed())
        .forEach(this::skip);
    derivedValues.undo(!isPrefixUnchanged || hasOtherInputs());
    factory.autowireBean(instance);
    this.isPrefixUnchanged = isPrefixUnchanged;
    try {
      initialize();
    } finally {
      this.isPrefixUnchanged = false;
    }
  }

  /** Returns true if injection lets the bean derive values from properties of other prefixes. */
  private boolean hasOtherInputs() {
    var inputs = new HashSet<Object>(Set.of(context.getBeanFactory().getDependenciesForBean(name)));
    inputs.remove(definition.getFactoryBeanName());
    Predicate<AnnotatedElement> isInjected =
        each -> each.isAnnotationPresent(Value.class) || each.isAnnotationPresent(Autowired.class);
    ReflectionUtils.doWithFields(instance.getClass(), inputs::add, isInjected::test);
    ReflectionUtils.doWithMethods(instance.getClass(), inputs::add, isInjected::test);
    return instance instanceof Aware || !inputs.isEmpty();
  }

  private void initialize() {
    int skippedBefore = skipped.size();
    try {
      context.getAutowireCapableBeanFactory().initializeBean(instance, name);
    } catch (ConfigurationPropertiesBindException e) {
      if (!isPrefixUnchanged || !e.contains(InvocationTargetException.class) || skips(prefix)) {
        throw e;
      }
      warn("A setter rejected its unchanged value", e); // as in a started connection pool
      if (skipped.size() == skippedBefore) {
        skip(prefix); // the setter is not tracked, so the binder cannot get past it
      }
      initialize(); // continues after that setter
    } catch (BeanCreationException e) {
      if (!isPrefixUnchanged) {
        throw e;
      }
      warn("A bean with unchanged properties failed to initialize again", e);
      onInitialized(false);
    }
  }

  /** Omits the exception's message, which may quote a value. */
  private void warn(String event, BeanCreationException failure) {
    String reason = failure.getMostSpecificCause().getClass().getSimpleName();
    String remedy =
        "Make the bean @RefreshScope, or add it to spring.cloud.refresh.never-refreshable";
    LOG.warn("{}: bean={}, reason={}. {}.", event, name, reason, remedy);
  }

  /** Keeps an invalid value out of the bean that the application is using. */
  private void validateOnNewInstance() {
    Constructor<?>[] constructors = instance.getClass().getDeclaredConstructors();
    if (constructors.length != 1 || constructors[0].getParameterCount() != 0) {
      return;
    }
    try {
      Object trial = BeanUtils.instantiateClass(constructors[0]);
      context.getAutowireCapableBeanFactory().autowireBean(trial);
      var binder = context.getBean(ConfigurationPropertiesBindingPostProcessor.class);
      binder.postProcessBeforeInitialization(trial, name);
    } catch (BeanInstantiationException e) {
      // Binding the bean itself also validates it.
    } catch (ConfigurationPropertiesBindException e) {
      // The new instance lacks the values that a @Bean method sets, and may fail for that alone.
      if (definition.getFactoryMethodName() == null || isCausedByConfiguredValue(e)) {
        throw e;
      }
    }
  }

  private static boolean isCausedByConfiguredValue(ConfigurationPropertiesBindException failure) {
    return failure.contains(ConversionFailedException.class)
        || (failure.getMostSpecificCause() instanceof BindValidationException e
            && e.getValidationErrors().getAllErrors().stream()
                .anyMatch(error -> Origin.from(error) != null));
  }
}
