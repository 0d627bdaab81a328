package io.quorate.spring;

import java.lang.reflect.Constructor;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindException;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.origin.Origin;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.util.StringUtils;

/**
 * A {@code @ConfigurationProperties} singleton, with the values that binding and initialization
 * replaced. Confined to the thread that creates the bean, and then guarded by {@link #rebind}.
 */
final class BoundBean {
  private final ConfigurableApplicationContext context;
  private final String name;
  private final Object instance;
  private final ConfigurationPropertyName prefix;
  private final BeanDefinition definition;
  private final SequencedMap<ConfigurationPropertyName, BoundProperty> properties =
      new LinkedHashMap<>();
  private final DerivedValues derivedValues;
  private boolean reusesBoundValues;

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
    if (!StringUtils.hasText(
        definition.getInitMethodName())) { // rebinding does not repeat that method
      derivedValues.beforeInitialization(instance);
    }
  }

  void onInitialized() {
    derivedValues.afterInitialization();
    properties.values().forEach(BoundProperty::onInitialized);
  }

  boolean isAffectedBy(ImportChangeEvent change) {
    return change.affects(prefix);
  }

  boolean reusesBoundValues() {
    return reusesBoundValues;
  }

  /**
   * Repeats the bean's lifecycle in place, as Spring Cloud does. Every change needs this, because
   * setters and initialization may read any property.
   *
   * @param reusesBoundValues whether to skip the binder, which would replace what code has changed
   *     in configured values
   */
  synchronized void rebind(boolean reusesBoundValues) {
    validateOnNewInstance();
    properties.values().forEach(BoundProperty::beforeRebind);
    AutowireCapableBeanFactory factory = context.getAutowireCapableBeanFactory();
    factory.destroyBean(instance);
    derivedValues.undo();
    factory.autowireBean(instance);
    this.reusesBoundValues = reusesBoundValues;
    try {
      factory.initializeBean(instance, name);
    } finally {
      this.reusesBoundValues = false;
    }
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
      context
          .getBean(ConfigurationPropertiesBindingPostProcessor.class)
          .postProcessBeforeInitialization(trial, name);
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
