package io.quorate.spring;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.PriorityOrdered;

/** Tracks the lifecycle of {@code @ConfigurationProperties} singletons. Thread-safe. */
final class BoundBeans
    implements BeanPostProcessor, PriorityOrdered, ConfigurationPropertiesBindHandlerAdvisor {
  private final ConfigurableApplicationContext context;
  private final Map<String, BoundBean> byName = new ConcurrentHashMap<>();
  private final CopyOnWriteArrayList<String> initializedNames = new CopyOnWriteArrayList<>();
  private final List<String> neverResetPrefixes;

  BoundBeans(ConfigurableApplicationContext context) {
    this.context = context;
    this.neverResetPrefixes =
        Binder.get(context.getEnvironment())
            .bind("spring.cloud.refresh.never-reset-nested-types", Bindable.listOf(String.class))
            .orElseGet(List::of);
  }

  /** Precedes Spring Boot's binding post-processor. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (context.containsBeanDefinition(name)
        && context.getBeanFactory().getMergedBeanDefinition(name).isSingleton()
        && findByInstance(bean).isEmpty()) {
      var properties = ConfigurationPropertiesBean.get(context, bean, name);
      if (properties != null) {
        byName.put(name, new BoundBean(context, properties, new DerivedValues(this::isNeverReset)));
      }
    }
    return bean;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (byName.containsKey(name)) {
      byName.get(name).onInitialized(true);
      initializedNames.addIfAbsent(name);
    }
    return bean;
  }

  @Override
  public BindHandler apply(BindHandler parent) {
    return new RestoringBindHandler(parent, this);
  }

  /** Returns true if nested values of this type keep the properties that were removed. */
  boolean isNeverReset(Class<?> type) {
    return neverResetPrefixes.stream().anyMatch(type.getName()::startsWith);
  }

  boolean belongTo(Object eventSource) {
    return context.equals(eventSource);
  }

  /** Orders bean names so that each follows its dependencies. */
  Comparator<String> initializationOrder() {
    return Comparator.comparingInt(initializedNames::indexOf);
  }

  Optional<String> nameOf(Class<?> type) {
    return Arrays.stream(context.getBeanNamesForType(type)).findFirst().filter(byName::containsKey);
  }

  Optional<BoundBean> find(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  Optional<BoundBean> findByInstance(Object instance) {
    return byName.values().stream().filter(bean -> bean.instance() == instance).findAny();
  }
}
