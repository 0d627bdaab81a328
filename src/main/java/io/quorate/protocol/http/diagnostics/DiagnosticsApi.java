package io.quorate.protocol.http.diagnostics;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Content;
import io.swagger.v3.oas.annotations.media.ExampleObject;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;

/** Routes and OpenAPI description of {@code /diagnostics}. */
@Tag(name = "diagnostics")
interface DiagnosticsApi {
  @GetMapping("/diagnostics/health")
  @Operation(
      operationId = "memberHealth",
      summary = "Get this member's health checks",
      description =
          "Returns the /actuator/health response on the API port, even if management.server.port"
              + " moves the actuator to another port. The status is 200 even if the member is"
              + " unhealthy. Operators only.")
  @Api.Returns(description = "The result of each health check.", json = MemberHealth.class)
  Response health(ApiRequest request);

  @GetMapping("/diagnostics/metrics")
  @Operation(
      operationId = "memberMetrics",
      summary = "Get this member's metrics",
      description =
          "Returns the /actuator/prometheus response on the API port, even if"
              + " management.server.port moves the actuator to another port. Operators only.")
  @Api.Returns(
      description = "The metrics in the Prometheus text format.",
      content =
          @Content(
              mediaType = "text/plain",
              schema = @Schema(type = "string"),
              examples = @ExampleObject(name = "one metric", value = "quorate_znodes 12.0")))
  Response metrics(ApiRequest request);

  @GetMapping("/diagnostics/setup")
  @Operation(
      operationId = "memberSetup",
      summary = "Get this member's security and backup setup",
      description = "The facts that quorate doctor --production checks. Operators only.")
  @Api.Returns(description = "The setup of the responding member.", json = MemberSetup.class)
  Response setup(ApiRequest request);

  @GetMapping("/diagnostics/security")
  @Operation(
      operationId = "memberSecurity",
      summary = "Get this member's operators, revocations and audit log size",
      description = "The facts that quorate doctor compares between members. Operators only.")
  @Api.Returns(description = "The facts of the responding member.", json = MemberSecurity.class)
  Response security(ApiRequest request);

  @GetMapping("/diagnostics/overload")
  @Operation(
      operationId = "clusterOverload",
      summary = "List the overloaded members",
      description =
          "Returns the members that have been overloaded or starting in the last 2 s, as the leader"
              + " knows them. Without a leader, only the responding member is covered. Operators"
              + " only.")
  @Api.Returns(description = "The overloaded members and their causes.", json = Overload.class)
  Response overload(ApiRequest request);

  @GetMapping("/diagnostics/doctor")
  @Operation(
      operationId = "doctor",
      summary = "Check the cluster and this member for problems",
      description =
          "Runs the checks of quorate doctor, with the caller's permissions. The command adds those"
              + " of the advertised addresses and the client's clock, and compares the members."
              + " Some checks scan the tree, so do not use it as a probe. The texts may change"
              + " between releases. Operators only, unless partial is set.")
  @Api.Param(
      name = "scope",
      description = "member omits the checks of the cluster and its data. Defaults to all.",
      oneOf = {"all", "member"})
  @Api.Param(name = "production", description = "Adds the production checklist.", type = "boolean")
  @Api.Param(
      name = "partial",
      description =
          "Admits every caller that may read /cluster, and skips the checks that need an operator.",
      type = "boolean")
  @Api.Returns(description = "The results, also if there are problems.", json = DoctorReport.class)
  Response doctor(ApiRequest request);

  @Api.Sample(
      name = "full port",
      value = "{\"members\":[{\"id\":2,\"causes\":[\"connections\"]}],\"expirySuspended\":14}")
  @Schema(name = "Overload")
  record Overload(
      List<OverloadedMember> members,
      @Schema(
              description =
                  "The number of sessions and leases whose timeout is suspended. Absent if no"
                      + " leader has reported it.")
          @Nullable Integer expirySuspended) {}

  @Api.Sample(
      name = "one operator",
      value =
          """
      {"operators":["x509:CN=admin"],"revoked":"none","auditBytes":4096,"freeBytes":900000000}
      """)
  @Schema(name = "MemberSecurity")
  record MemberSecurity(
      @Schema(description = "A password hash is replaced by a 16-bit checksum.")
          List<String> operators,
      @Schema(description = "A summary of the certificates that quorate.tls.crl revokes.")
          String revoked,
      long auditBytes,
      @Schema(description = "Free space on the disk of the audit log; 0 without a log.")
          long freeBytes) {}

  @Schema(name = "OverloadedMember")
  record OverloadedMember(
      int id,
      @Schema(description = "Any of starting, cpu, connections and memory.") List<String> causes) {}

  @Api.Sample(
      name = "secure",
      value =
          """
      {"id":1,"tls":true,"plaintextPorts":[],"peerAuthentication":true,"operators":true,
       "unmatchableOperators":[],"rootRestricted":true,"anonymouslyWritable":[],
       "audit":true,"archive":true}
      """)
  @Schema(name = "MemberSetup")
  record MemberSetup(
      int id,
      boolean tls,
      @Schema(description = "The configuration keys of open ports that never use TLS.")
          List<String> plaintextPorts,
      boolean peerAuthentication,
      boolean operators,
      @Schema(description = "Configured operators that no certificate can match.")
          List<String> unmatchableOperators,
      @Schema(description = "Whether the cluster is closed or has a policy on /.")
          boolean rootRestricted,
      @Schema(description = "Examples of what a client without credentials may change.")
          List<String> anonymouslyWritable,
      boolean audit,
      boolean archive) {}

  @Api.Sample(
      name = "healthy",
      value = "{\"status\":\"UP\",\"components\":{\"quorum\":{\"status\":\"UP\"}}}")
  @Schema(name = "MemberHealth")
  record MemberHealth(String status, Map<String, Object> components) {}
}
