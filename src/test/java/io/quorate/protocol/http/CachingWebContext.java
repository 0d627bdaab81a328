package io.quorate.protocol.http;

import java.util.Map;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;

/**
 * A web application context that leaves its parsed class files and annotations to the next one.
 * Spring discards them after each start, and a test JVM starts dozens of servers. No bean is
 * shared.
 */
final class CachingWebContext extends AnnotationConfigServletWebServerApplicationContext {
  private static final DefaultResourceLoader CACHES = new DefaultResourceLoader();

  @Override
  public <T> Map<Resource, T> getResourceCache(Class<T> valueType) {
    return CACHES.getResourceCache(valueType);
  }

  @Override
  protected void resetCommonCaches() {}
}
