package io.quorate.protocol.http.cluster;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PatchMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;

/** Routes and OpenAPI description of {@code /cluster}. */
@Tag(name = "cluster")
@Api.Unfenced
interface ClusterApi {
  @GetMapping("/cluster")
  @Operation(operationId = "cluster", summary = "List the cluster members")
  @Api.Param(
      name = "last-known",
      description = "Has no effect: an unreachable member always has its last known HTTP address.",
      type = "boolean")
  @Api.Returns(
      description = "The membership as seen by the responding member.",
      json = ClusterSchemas.ClusterDocument.class)
  Response cluster(ApiRequest request);

  @GetMapping("/cluster/safe-to-stop")
  @Operation(
      operationId = "awaitSafeToStop",
      summary = "Wait until the quorum does not depend on this member",
      description =
          "For Kubernetes' preStop hook and for scripts. Gets 503 after 10 min."
              + " Requests to all voters shut the cluster down, and all succeed, if they come from"
              + " an operator or have the Helm chart's Quorate-Stop-Token header.")
  @Api.Returns(
      status = 204,
      description =
          "The other voters are a quorum, or the cluster has none or fewer than 3 voters.")
  Response awaitSafeToStop(ApiRequest request);

  @PostMapping("/cluster/members")
  @Operation(operationId = "addMember", summary = "Add a member")
  @Api.Accepts(json = ClusterSchemas.NewMember.class)
  @Api.Returns(
      status = 201,
      description = "The member was added. A new voter starts voting once it has caught up.",
      json = ClusterSchemas.ClusterDocument.class,
      name = "members")
  Response add(ApiRequest request);

  @PatchMapping("/cluster/members/{id}")
  @Operation(operationId = "updateMember", summary = "Change a member's replication address")
  @Api.Accepts(json = ClusterSchemas.MemberUpdate.class)
  @Api.Returns(
      description = "The address was changed. A running member binds it at its next start.",
      json = ClusterSchemas.ClusterDocument.class,
      name = "members")
  Response update(ApiRequest request, @PathVariable String id);

  @DeleteMapping("/cluster/members/{id}")
  @Operation(operationId = "removeMember", summary = "Remove a member")
  @Api.Returns(status = 204, description = "The member was removed.")
  Response remove(ApiRequest request, @PathVariable String id);

  @PostMapping("/cluster/upgrade")
  @Operation(operationId = "finalizeUpgrade", summary = "Finalize an upgrade")
  @Api.Returns(
      description = "The cluster uses the members' format level. No member can be rolled back.",
      json = ClusterSchemas.ClusterDocument.class,
      name = "members")
  Response finalizeUpgrade(ApiRequest request);

  @PostMapping("/cluster/leader")
  @Operation(operationId = "transferLeadership", summary = "Transfer leadership to another member")
  @Api.Accepts(json = ClusterSchemas.Leader.class)
  @Api.Returns(
      description = "Leadership was transferred to the requested member.",
      json = ClusterSchemas.ClusterDocument.class,
      name = "members")
  Response lead(ApiRequest request);
}
