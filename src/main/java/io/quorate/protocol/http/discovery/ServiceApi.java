package io.quorate.protocol.http.discovery;

import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.media.ArraySchema;
import io.swagger.v3.oas.annotations.media.Content;
import io.swagger.v3.oas.annotations.media.ExampleObject;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PatchMapping;
import org.springframework.web.bind.annotation.PutMapping;

/** Routes and OpenAPI description of {@code /services}. */
@Tag(name = "services")
interface ServiceApi {
  String PROCESS = "Quorate-Process";
  String DEREGISTRATION = "Quorate-Deregistration";
  String MAINTENANCE = "maintenance";
  String WARNING = "Quorate-Warning";
  String OWNER_ONLY =
      "With Quorate-Session, fails with 409 unless that session owns the instance, so that a"
          + " replaced instance cannot affect its successor.";

  @Api.Param(
      name = "name",
      in = ParameterIn.PATH,
      description = "Name of the service.",
      required = true,
      example = "shop")
  @Retention(RetentionPolicy.RUNTIME)
  @interface ServiceName {}

  @Api.Param(
      name = "id",
      in = ParameterIn.PATH,
      description = "ID of the instance.",
      required = true,
      example = "shop-1")
  @Retention(RetentionPolicy.RUNTIME)
  @interface InstanceId {}

  @Api.Param(name = "all", description = "Includes drained instances.", type = "boolean")
  @Retention(RetentionPolicy.RUNTIME)
  @interface AllInstances {}

  @Api.Param(
      name = "metadata",
      description = "KEY=VALUE: lists only the instances that have all such entries.",
      type = "array")
  @Retention(RetentionPolicy.RUNTIME)
  @interface MetadataFilter {}

  @Api.Param(
      name = MAINTENANCE,
      description =
          "Has no effect: instances under maintenance are always included, even if absent.",
      type = "boolean")
  @Retention(RetentionPolicy.RUNTIME)
  @interface MaintenanceListing {}

  @Api.Param(
      name = SecretMasks.PARAMETER,
      description = "Includes the instances that a rule marks as secret.",
      type = "boolean")
  @Api.LongPollParams
  @Api.ConsistencyParams
  @Retention(RetentionPolicy.RUNTIME)
  @interface ListingParams {}

  @Api.Param(
      name = "If-Match",
      in = ParameterIn.HEADER,
      description = "Expected ETags: the instance must have one of them. * matches any.")
  @Api.IdempotencyKey
  @Api.FencingToken
  @Retention(RetentionPolicy.RUNTIME)
  @interface WriteParams {}

  @PutMapping("/services/{name}/{id}")
  @Operation(
      operationId = "registerInstance",
      summary = "Register or replace an instance",
      description =
          "The instance belongs to the session in Quorate-Session, or with ttl to a new session."
              + " With neither, it stays until it is deleted.")
  @ServiceName
  @InstanceId
  @WriteParams
  @Api.Param(
      name = PROCESS,
      in = ParameterIn.HEADER,
      description =
          "Random ID of the registering process, which then does not end its own drain. Together"
              + " with If-None-Match: *, the registration ends no drain.")
  @Api.Param(name = "acl", description = "ACL of a new instance, as for PUT /znodes.")
  @Api.AllowWiderAccess
  @Api.Accepts(json = ServiceSchemas.InstanceRequest.class, required = true)
  @Api.Returns(
      status = 201,
      description = "The instance was registered.",
      json = ServiceSchemas.RegisteredInstance.class)
  @Api.Returns(
      description = "The instance replaced one with the same ID.",
      json = ServiceSchemas.RegisteredInstance.class)
  Response register(ApiRequest request);

  @PutMapping("/services/{name}/{id}/failure")
  @Operation(
      operationId = "reportInstanceFailure",
      summary = "Report that an instance's health check fails",
      description =
          "The report belongs to the session in Quorate-Session, and ends with it or when it"
              + " registers the instance. Only the health view shows it, once the instance is"
              + " deregistered.")
  @ServiceName
  @InstanceId
  @Api.IdempotencyKey
  @Api.FencingToken
  @Api.Param(
      name = PROCESS,
      in = ParameterIn.HEADER,
      description = "Random ID of the process, as in its registrations.")
  @Api.Param(
      name = DEREGISTRATION,
      in = ParameterIn.HEADER,
      description =
          "If this failure has already made the process deregister the instance, the Quorate-Zxid"
              + " of that response. described_changes then shows the deletion as a failure.")
  @Api.SessionToken
  @Api.Param(name = "acl", description = "ACL of the instance, as in its registrations.")
  @Api.Accepts(json = ServiceSchemas.FailureRequest.class, required = true)
  @Api.Returns(status = 204, description = "The report is stored.")
  Response reportFailure(ApiRequest request);

  @PatchMapping("/services/{name}/{id}")
  @Operation(
      operationId = "updateInstance",
      summary = "Drain or enable an instance",
      description = OWNER_ONLY)
  @ServiceName
  @InstanceId
  @WriteParams
  @Api.Param(
      name = MAINTENANCE,
      description =
          "Begins or ends maintenance: a drain that outlasts restarts, and that only a request"
              + " with this parameter ends. Fails with 409 if it cannot be recorded.",
      type = "boolean")
  @Api.Accepts(json = ServiceSchemas.InstanceChange.class, required = true)
  @Api.Returns(
      description = "The instance, whose lifetime is unchanged.",
      json = ServiceSchemas.Instance.class)
  Response update(ApiRequest request);

  @DeleteMapping("/services/{name}/{id}")
  @Operation(
      operationId = "deregisterInstance",
      summary = "Deregister an instance",
      description = OWNER_ONLY)
  @ServiceName
  @InstanceId
  @WriteParams
  @Api.Returns(status = 204, description = "The instance was deregistered.")
  Response deregister(ApiRequest request);

  @GetMapping("/services/{name}/{id}")
  @Operation(operationId = "readInstance", summary = "Get an instance")
  @ServiceName
  @InstanceId
  @Api.LongPollParams
  @Api.ConsistencyParams
  @Api.Returns(
      description = "The instance, enabled or drained.",
      json = ServiceSchemas.Instance.class)
  Response readInstance(ApiRequest request);

  @GetMapping("/services/{name}")
  @Operation(
      operationId = "readService",
      summary = "List the instances of a service",
      description =
          "Returns the address, port and metadata of each enabled instance. With ?view=health,"
              + " returns their health instead, like GET /service-health/{name}.")
  @Api.Variant(name = "view", value = "health", of = "readServiceHealth")
  @ServiceName
  @MetadataFilter
  @AllInstances
  @Api.ChangesSince
  @ListingParams
  @Api.Returns(
      description = "The instances, sorted by ID. An unknown service has none.",
      json = ServiceSchemas.Service.class)
  Response readService(ApiRequest request);

  @GetMapping("/services")
  @Operation(
      operationId = "listServices",
      summary = "List the services",
      description =
          "Counts the enabled and drained instances of each service. With ?view=prometheus, returns"
              + " scrape targets instead, like GET /service-targets; with ?view=health, the health"
              + " of each service, like GET /service-health.")
  @Api.Variant(name = "view", value = "health", of = "listServiceHealth")
  @Api.Variant(name = "view", value = "prometheus", of = "listServiceTargets")
  @ListingParams
  @Api.Returns(
      description = "The services that are not empty, sorted by name.",
      json = ServiceSchemas.ServiceList.class)
  Response list(ApiRequest request);

  @GetMapping("/service-health/{name}")
  @Operation(
      operationId = "readServiceHealth",
      summary = "List the health of a service's instances")
  @ServiceName
  @MaintenanceListing
  @MetadataFilter
  @ListingParams
  @Api.Returns(
      description = "The passing, failing and drained instances, sorted by ID.",
      json = ServiceSchemas.HealthOfService.class)
  Response readHealth(ApiRequest request);

  @GetMapping("/service-health")
  @Operation(
      operationId = "listServiceHealth",
      summary = "Count the instances of each service by health")
  @MaintenanceListing
  @ListingParams
  @Api.Returns(
      description = "The services that are not empty, sorted by name.",
      json = ServiceSchemas.HealthList.class)
  Response listHealth(ApiRequest request);

  @GetMapping("/service-targets")
  @Operation(operationId = "listServiceTargets", summary = "List all instances for Prometheus")
  @MetadataFilter
  @AllInstances
  @ListingParams
  @Api.Returns(
      description = "The instances, in the format of Prometheus' HTTP service discovery.",
      content =
          @Content(
              mediaType = Api.JSON,
              array =
                  @ArraySchema(
                      schema = @Schema(implementation = ServiceSchemas.PrometheusTarget.class)),
              examples = @ExampleObject(name = "targets", value = ServiceSchemas.TARGETS)))
  Response listTargets(ApiRequest request);
}
