package io.quorate.protocol.http.description;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.core.converter.ModelConverters;
import io.swagger.v3.oas.models.Components;
import io.swagger.v3.oas.models.OpenAPI;
import io.swagger.v3.oas.models.Operation;
import io.swagger.v3.oas.models.PathItem.HttpMethod;
import io.swagger.v3.oas.models.info.Info;
import io.swagger.v3.oas.models.info.License;
import io.swagger.v3.oas.models.media.Schema;
import io.swagger.v3.oas.models.responses.ApiResponse;
import io.swagger.v3.oas.models.responses.ApiResponses;
import io.swagger.v3.oas.models.security.SecurityRequirement;
import io.swagger.v3.oas.models.security.SecurityScheme;
import java.net.URI;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.springdoc.core.customizers.OpenApiCustomizer;
import org.springdoc.core.customizers.ServerBaseUrlCustomizer;
import org.springdoc.core.utils.SpringDocUtils;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures the parts of the OpenAPI document that all operations share. */
@Configuration(proxyBeanMethods = false)
class ApiDescription {
  static {
    SpringDocUtils.getConfig()
        .addResponseTypeToIgnore(Response.class)
        .addRequestWrapperToIgnore(ApiRequest.class);
  }

  @Bean
  OpenAPI quorateApi() {
    return new OpenAPI()
        .info(
            new Info()
                .title("Quorate")
                .version("1")
                .description(
                    "Quorate is a Raft-based coordination service with ZooKeeper's data model, a"
                        + " tree of znodes. To get started, write a value with PUT /text and read"
                        + " it with GET /text. /znodes/app/config and /znodes?path=/app/config"
                        + " refer to the same znode.")
                .license(new License().name("Apache-2.0").identifier("Apache-2.0")))
        .components(
            new Components()
                .addSecuritySchemes(
                    "basic", new SecurityScheme().type(SecurityScheme.Type.HTTP).scheme("basic"))
                .addSecuritySchemes(
                    "bearer",
                    new SecurityScheme()
                        .type(SecurityScheme.Type.HTTP)
                        .scheme("bearer")
                        .description("A JWT issued by an OpenID Connect provider."))
                .addSecuritySchemes(
                    "session",
                    new SecurityScheme()
                        .type(SecurityScheme.Type.APIKEY)
                        .in(SecurityScheme.In.HEADER)
                        .name("Quorate-Session")
                        .description("A session token from POST /sessions.")))
        .security(
            List.of(
                new SecurityRequirement(),
                new SecurityRequirement().addList("basic"),
                new SecurityRequirement().addList("bearer"),
                new SecurityRequirement().addList("session")));
  }

  /**
   * Makes the server URL relative: this member, under the base path that the document was requested
   * from.
   */
  @Bean
  ServerBaseUrlCustomizer relativeServerUrl() {
    return (url, request) -> URI.create(url).getRawPath() + "/";
  }

  @Bean
  OpenApiCustomizer sharedDefinitions() {
    return api -> {
      api.getPaths().keySet().removeIf(path -> path.endsWith("/**"));
      ModelConverters.getInstance(true)
          .readAll(ApiSchemas.ProblemDocument.class)
          .forEach(api.getComponents()::addSchemas);
      markNullable(api.getComponents());
      ApiHeaders.ALL.forEach(api.getComponents()::addHeaders);
      ApiErrors.declare(api.getComponents());
      api.getPaths()
          .forEach(
              (path, item) ->
                  item.readOperationsMap()
                      .forEach((method, operation) -> addSharedResponses(path, method, operation)));
      OpenResponses.declare(api);
      ApiTags.arrange(api);
      api.getComponents().setSchemas(new TreeMap<>(api.getComponents().getSchemas()));
    };
  }

  /** Marks objects and a list as nullable, which the annotations cannot express. */
  private static void markNullable(Components components) {
    for (String name : List.of("Author", "GroupLeader")) {
      Schema<?> object = Objects.requireNonNull(components.getSchemas().get(name));
      object.setTypes(new LinkedHashSet<>(List.of("object", "null")));
    }
    // Generated Java clients send an unset list as an empty one unless it is nullable.
    Schema<?> operation = Objects.requireNonNull(components.getSchemas().get("Operation"));
    Schema<?> acl = Objects.requireNonNull(operation.getProperties().get("acl"));
    acl.setTypes(new LinkedHashSet<>(List.of("array", "null")));
  }

  private static void addSharedResponses(String path, HttpMethod method, Operation operation) {
    ApiResponses responses = operation.getResponses();
    boolean isRead = method == HttpMethod.GET || method == HttpMethod.HEAD;
    if (isRead && ApiErrors.hasParameter(operation, "If-None-Match")) {
      responses.putIfAbsent(
          "304", new ApiResponse().description("Not modified: the ETag matches If-None-Match."));
    }
    responses.forEach((status, response) -> ApiHeaders.add(operation, status, response));
    ApiErrors.add(path, method, operation);
    var sorted = new ApiResponses();
    sorted.putAll(new TreeMap<>(responses));
    operation.setResponses(sorted);
  }
}
