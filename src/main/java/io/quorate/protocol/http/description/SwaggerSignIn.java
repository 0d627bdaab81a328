package io.quorate.protocol.http.description;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.springdoc.webmvc.ui.SwaggerIndexTransformer;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.core.io.Resource;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.resource.TransformedResource;

/**
 * Adds the console's sign-in to Swagger UI, whose own OAuth support does not refresh tokens.
 *
 * <p>The condition is evaluated at runtime, because the required issuer disables the AOT bean
 * definitions.
 */
@Component
@ConditionalOnProperty("quorate.login.client-id")
final class SwaggerSignIn implements BeanPostProcessor {
  private static final String LOADER =
      "\naddEventListener('load', () => import('../console/swagger.js'));\n";

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof SwaggerIndexTransformer springdoc) {
      return (SwaggerIndexTransformer)
          (request, resource, chain) -> withLoader(springdoc.transform(request, resource, chain));
    }
    return bean;
  }

  private static Resource withLoader(Resource resource) throws IOException {
    if (!"swagger-initializer.js".equals(resource.getFilename())) {
      return resource;
    }
    String script = resource.getContentAsString(StandardCharsets.UTF_8) + LOADER;
    return new TransformedResource(resource, script.getBytes(StandardCharsets.UTF_8));
  }
}
