package io.quorate.protocol.http.description;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.springdoc.webmvc.ui.SwaggerIndexTransformer;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.env.Environment;
import org.springframework.core.io.Resource;
import org.springframework.stereotype.Component;
import org.springframework.web.servlet.resource.TransformedResource;

/**
 * Makes springdoc's initializer start Swagger UI through {@code static/swagger/page.js}. With
 * single sign-on it also loads the console's sign-in, because Swagger UI's own OAuth support does
 * not refresh tokens.
 */
@Component
final class SwaggerPage implements BeanPostProcessor {
  private final Environment environment;

  SwaggerPage(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof SwaggerIndexTransformer springdoc) {
      return (SwaggerIndexTransformer)
          (request, resource, chain) -> withPage(springdoc.transform(request, resource, chain));
    }
    return bean;
  }

  private Resource withPage(Resource resource) throws IOException {
    if (!"swagger-initializer.js".equals(resource.getFilename())) {
      return resource;
    }
    boolean hasSignIn = !environment.getProperty("quorate.login.client-id", "").isBlank();
    String signIn = hasSignIn ? "await import('../console/swagger.js')" : "null";
    String script =
        resource
            .getContentAsString(StandardCharsets.UTF_8)
            .replace("window.onload = function", "window.onload = async function")
            .replace(
                "SwaggerUIBundle({",
                "(await import('../swagger/page.js')).start(" + signIn + ", {");
    return new TransformedResource(resource, script.getBytes(StandardCharsets.UTF_8));
  }
}
