package io.quorate.protocol.http;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;

/**
 * A web application context that leaves its bean definitions, parsed class files and annotations to
 * the next one. Spring would find them again at each start, and a test JVM starts dozens of
 * servers. No bean is shared.
 */
final class CachingWebContext extends AnnotationConfigServletWebServerApplicationContext {
  private static final DefaultResourceLoader CACHES = new DefaultResourceLoader();
  private static final Map<List<String>, Map<String, AbstractBeanDefinition>> DEFINITIONS =
      new ConcurrentHashMap<>();

  private final List<String> options;

  /**
   * @param options the options that may decide which beans exist
   */
  CachingWebContext(List<String> options) {
    this.options = options;
  }

  @Override
  protected void invokeBeanFactoryPostProcessors(ConfigurableListableBeanFactory beanFactory) {
    List<String> registered = List.of(getBeanDefinitionNames());
    List<String> key = List.of(options.toString(), registered.toString());
    Map<String, AbstractBeanDefinition> cached = DEFINITIONS.get(key);
    if (cached != null) {
      // A definition records that its configuration class has been parsed.
      cached.forEach(this::replaceDefinition);
    }
    super.invokeBeanFactoryPostProcessors(beanFactory);
    DEFINITIONS.computeIfAbsent(key, absent -> copyDefinitions());
    beanFactory.freezeConfiguration(); // caches lookups by type
  }

  private void replaceDefinition(String name, AbstractBeanDefinition definition) {
    if (containsBeanDefinition(name)) {
      removeBeanDefinition(name);
    }
    registerBeanDefinition(name, definition.cloneBeanDefinition());
  }

  /** Omits the definitions with a supplier, which belongs to one context. */
  private Map<String, AbstractBeanDefinition> copyDefinitions() {
    var copies = new LinkedHashMap<String, AbstractBeanDefinition>();
    for (String name : getBeanDefinitionNames()) {
      var definition = (AbstractBeanDefinition) getBeanDefinition(name);
      if (definition.getInstanceSupplier() == null) {
        copies.put(name, definition.cloneBeanDefinition());
      }
    }
    return copies;
  }

  @Override
  public <T> Map<Resource, T> getResourceCache(Class<T> valueType) {
    return CACHES.getResourceCache(valueType);
  }

  @Override
  protected void resetCommonCaches() {}
}
