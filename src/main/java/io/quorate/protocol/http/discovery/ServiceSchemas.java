package io.quorate.protocol.http.discovery;

import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.description.ApiSchemas.OpenedSession;
import io.quorate.server.discovery.ServiceInstance;
import io.swagger.v3.oas.annotations.media.Schema;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The JSON bodies of {@code /services}. */
final class ServiceSchemas {
  static final String TARGETS =
      "[{\"targets\":[\"10.0.0.7:8080\"],\"labels\":{\"__meta_quorate_service\":\"shop\"}}]";

  private static final String INSTANCE_FIELDS =
      "\"id\":\"shop-1\",\"address\":\"10.0.0.7\",\"port\":8080,\"secure\":false,"
          + "\"metadata\":{\"zone\":\"a\"},\"enabled\":true,\"registeredMs\":1767225600000";
  private static final String REGISTERED =
      "When the instance's znode was created, in ms since the epoch.";
  private static final String UNREADABLE =
      "Number of child znodes that were skipped: malformed, denied or secret.";

  private ServiceSchemas() {}

  @Api.Sample(
      name = "instance",
      value = "{\"address\":\"10.0.0.7\",\"port\":8080,\"metadata\":{\"zone\":\"a\"}}")
  @Schema(name = "InstanceRequest")
  record InstanceRequest(
      @Schema(description = "IP address or host name. Defaults to the caller's address.")
          @Nullable String address,
      @Schema(minimum = "1", maximum = "65535", requiredMode = Schema.RequiredMode.REQUIRED)
          @Nullable Integer port,
      @Schema(description = "Whether the port uses TLS.") boolean secure,
      Map<String, String> metadata,
      @Schema(description = "false registers the instance as drained. Default: true.")
          @Nullable Boolean enabled,
      @Schema(
              description = "Opens a session with this timeout, which owns the instance.",
              example = "15s",
              implementation = String.class)
          @Nullable Duration ttl) {}

  @Api.Sample(
      name = "failure",
      value = "{\"address\":\"10.0.0.7\",\"port\":8080,\"output\":\"connection refused\"}")
  @Schema(name = "FailureRequest")
  record FailureRequest(
      @Schema(description = "IP address or host name. Defaults to the caller's address.")
          @Nullable String address,
      @Schema(minimum = "1", maximum = "65535", requiredMode = Schema.RequiredMode.REQUIRED)
          @Nullable Integer port,
      @Schema(description = "Whether the port uses TLS.") boolean secure,
      Map<String, String> metadata,
      @Schema(description = "The output of the check. Only 1,024 characters are stored.")
          @Nullable String output,
      @Schema(
              description =
                  "Whether this process has registered the instance before, so that it keeps any drain.")
          boolean registered) {
    InstanceRequest instance() {
      return new InstanceRequest(address, port, secure, metadata, null, null);
    }
  }

  @Api.Sample(name = "drain", value = "{\"enabled\":false}")
  @Schema(name = "InstanceChange")
  record InstanceChange(
      @Schema(requiredMode = Schema.RequiredMode.REQUIRED) @Nullable Boolean enabled) {}

  @Api.Sample(
      name = "registered",
      value = "{\"name\":\"shop\",\"path\":\"/services/shop/shop-1\"," + INSTANCE_FIELDS + "}")
  @Schema(name = "RegisteredInstance")
  record RegisteredInstance(
      String name,
      @Schema(description = "The instance's znode.") String path,
      String id,
      String address,
      int port,
      boolean secure,
      Map<String, String> metadata,
      boolean enabled,
      @Schema(description = REGISTERED) long registeredMs,
      @Nullable Integer timeoutMs,
      @Nullable OpenedSession session) {}

  @Api.Sample(name = "instance", value = "{" + INSTANCE_FIELDS + "}")
  @Schema(name = "ServiceInstance")
  record Instance(
      String id,
      String address,
      int port,
      boolean secure,
      Map<String, String> metadata,
      boolean enabled,
      @Schema(description = REGISTERED) long registeredMs) {
    static Instance of(ServiceInstance instance) {
      return new Instance(
          instance.id(),
          instance.host().text(),
          instance.port(),
          instance.secure(),
          instance.metadata(),
          instance.enabled(),
          instance.registeredMs());
    }
  }

  @Api.Sample(
      name = "service",
      value =
          "{\"name\":\"shop\",\"path\":\"/services/shop\",\"instances\":[{"
              + INSTANCE_FIELDS
              + "}],\"unreadable\":0}")
  @Schema(name = "Service")
  record Service(
      String name,
      @Schema(description = "The service's znode, for a watch. It may not exist yet.") String path,
      List<Instance> instances,
      @Schema(description = UNREADABLE) @Nullable Integer unreadable,
      @Schema(description = "With since, instead of unreadable: the IDs that have left the list.")
          @Nullable List<String> removed) {}

  @Schema(name = "ServiceSummary")
  record ServiceSummary(
      String name,
      @Schema(description = "Number of enabled instances.") int instances,
      int drained,
      @Schema(description = UNREADABLE) int unreadable) {}

  @Api.Sample(
      name = "services",
      value =
          "{\"path\":\"/services\",\"services\":[{\"name\":\"shop\",\"instances\":2,"
              + "\"drained\":0,\"unreadable\":0}]}")
  @Schema(name = "ServiceList")
  record ServiceList(
      @Schema(description = "The parent znode of all services.") String path,
      List<ServiceSummary> services) {}

  @Schema(name = "InstanceHealth")
  record HealthOfInstance(
      String id,
      @Schema(allowableValues = {"passing", "failing", "drained"}) String status,
      String address,
      int port,
      boolean secure,
      Map<String, String> metadata,
      @Schema(description = "When it was registered or began to fail, in ms since the epoch.")
          long registeredMs,
      @Schema(
              description =
                  "Present while the check fails, also if the instance is drained. Empty for a caller who may only read it, and only as world:anyone.")
          @Nullable String output,
      @Schema(description = "True if it is under maintenance.") @Nullable Boolean maintenance,
      @Schema(description = "True if it is under maintenance and has no process.")
          @Nullable Boolean absent) {}

  @Api.Sample(
      name = "health",
      value =
          "{\"name\":\"shop\",\"path\":\"/services/shop\",\"instances\":[{\"id\":\"shop-1\","
              + "\"status\":\"failing\",\"address\":\"10.0.0.7\",\"port\":8080,\"secure\":false,"
              + "\"metadata\":{},\"registeredMs\":1767225600000,"
              + "\"output\":\"connection refused\"}],\"unreadable\":0}")
  @Schema(name = "ServiceHealth")
  record HealthOfService(
      String name,
      @Schema(description = "The service's znode. It may not exist yet.") String path,
      List<HealthOfInstance> instances,
      @Schema(description = UNREADABLE) int unreadable) {}

  @Schema(name = "ServiceHealthSummary")
  record HealthSummary(
      String name,
      int passing,
      int failing,
      int drained,
      @Schema(description = UNREADABLE) int unreadable) {}

  @Api.Sample(
      name = "health",
      value =
          "{\"path\":\"/services\",\"services\":[{\"name\":\"shop\",\"passing\":2,"
              + "\"failing\":1,\"drained\":0,\"unreadable\":0}]}")
  @Schema(name = "ServiceHealthList")
  record HealthList(
      @Schema(description = "The parent znode of all services.") String path,
      List<HealthSummary> services) {}

  @Schema(name = "PrometheusTarget")
  record PrometheusTarget(List<String> targets, Map<String, String> labels) {}
}
