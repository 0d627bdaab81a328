package io.quorate.spring;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindException;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.origin.Origin;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.env.PropertyResolver;
import org.springframework.util.ReflectionUtils;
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
  }

  boolean dependsOn(ImportChangeEvent change) {
    return change.affects(prefix)
        || mayReadOtherProperties()
        || requiresHelper()
        || holdsInjectedBean();
  }

  /** Repeats the bean's lifecycle in place, as Spring Cloud does. */
  synchronized void rebind() {
    validateOnNewInstance();
    AutowireCapableBeanFactory factory = context.getAutowireCapableBeanFactory();
    factory.destroyBean(instance);
    derivedValues.undo();
    factory.autowireBean(instance);
    factory.initializeBean(instance, name);
  }

  private boolean mayReadOtherProperties() {
    var members = new ArrayList<AnnotatedElement>();
    ReflectionUtils.doWithFields(instance.getClass(), members::add);
    ReflectionUtils.doWithMethods(instance.getClass(), members::add);
    return instance instanceof EnvironmentAware
        || members.stream()
            .anyMatch(
                member ->
                    AnnotatedElementUtils.isAnnotated(member, Value.class)
                        || AnnotatedElementUtils.isAnnotated(member, Autowired.class)
                        || (member instanceof Field field && providesProperties(field.getType())));
  }

  /** A helper may read any property for the bean, and need not be a bean itself. */
  private boolean requiresHelper() {
    return !(instance instanceof Record)
        && Arrays.stream(instance.getClass().getDeclaredConstructors())
            .allMatch(
                constructor ->
                    !Arrays.stream(constructor.getParameterTypes())
                        .allMatch(BeanUtils::isSimpleProperty));
  }

  /** Ignores a bean that only the {@code @Bean} method used, since that does not run again. */
  private boolean holdsInjectedBean() {
    var values = new ArrayList<@Nullable Object>();
    ReflectionUtils.doWithFields(
        instance.getClass(), field -> values.add(field.get(instance)), Field::trySetAccessible);
    return Arrays.stream(context.getBeanFactory().getDependenciesForBean(name))
        .map(context.getBeanFactory()::getSingleton)
        .filter(Objects::nonNull)
        .anyMatch(bean -> values.stream().anyMatch(value -> value == bean));
  }

  private static boolean providesProperties(Class<?> type) {
    return PropertyResolver.class.isAssignableFrom(type)
        || BeanFactory.class.isAssignableFrom(type)
        || type.isAnnotationPresent(ConfigurationProperties.class);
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
