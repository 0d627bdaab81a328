package io.quorate.migration.mirror;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** OpenAPI description of {@code /mirror}. */
@Tag(name = "cluster")
@Api.Unfenced
interface MirrorApi {
  String ADD_POLICIES = "add-policies";
  String BUMP_REVISION = "bump-revision";
  String FORCE = "force";

  @PostMapping("/mirror")
  @Operation(
      operationId = "mirror",
      summary = "Start mirroring another cluster",
      description =
          "Makes this cluster a standby that continuously replicates the source cluster. The"
              + " mirrored data is read-only until the standby is promoted. There must be no znodes"
              + " below \"into\". A mirror of / into / includes etcd keys, leases, users and roles,"
              + " and requires that this cluster has none yet. The mirror's identity must be an operator of the source that can read everything, unless \"partial\" is set. A closed source needs a closed standby. Operators only.")
  @Api.Accepts(json = MirrorSchemas.MirrorRequest.class)
  @Api.Returns(
      status = 202,
      description = "Mirroring has started.",
      json = MirrorSchemas.MirrorStatus.class)
  Response mirror(ApiRequest request);

  @GetMapping("/mirror")
  @Operation(operationId = "mirrorStatus", summary = "Get the mirror's status and replication lag")
  @Api.Returns(
      description = "The mirror's status. lagMs is an upper bound on the replication lag.",
      json = MirrorSchemas.MirrorStatus.class,
      name = "caught up")
  Response status(ApiRequest request);

  @GetMapping("/mirror/policy-differences")
  @Operation(
      operationId = "mirrorPolicyDifferences",
      summary = "Compare the standby's policies with the source's",
      description = "The comparison that quorate doctor reports. Operators only.")
  @Api.Returns(description = "The differences.", json = MirrorSchemas.PolicyDifferences.class)
  Response policyDifferences(ApiRequest request);

  @PostMapping("/mirror/resync")
  @Operation(
      operationId = "resyncMirror",
      summary = "Replace the standby's data with that of the current source",
      description =
          "A mirror stops if its source has another cluster ID or has lost writes. This accepts the"
              + " cluster that is now at the source's address, and deletes or overwrites all"
              + " mirrored data that differs from that cluster's. Operators only.")
  @Api.Param(
      name = ADD_POLICIES,
      type = "boolean",
      description = "Also mirror the source's policies from now on.")
  @Api.Returns(
      status = 202,
      description = "The resync has started.",
      json = MirrorSchemas.MirrorStatus.class)
  Response resync(ApiRequest request);

  @PostMapping("/mirror/promote")
  @Operation(
      operationId = "promoteMirror",
      summary = "Promote the standby to an independent cluster",
      description =
          "Waits a few seconds for the source's latest changes, then stops mirroring and accepts"
              + " writes. Fails with 409 if the standby is still copying. Operators only.")
  @Api.Param(
      name = BUMP_REVISION,
      type = "boolean",
      description =
          "Advance the revision far beyond the source's, so that every resumed key watch is"
              + " cancelled as compacted. Default: true if keys are mirrored and missing is not 0.")
  @Api.Param(
      name = FORCE,
      type = "boolean",
      description = "Promote a standby that is still copying, and so has partial data.")
  @Api.Returns(
      description =
          "The standby is promoted. zxid: the source zxid up to which everything was replicated."
              + " missing: the number of later zxids on the source; null if the source does not"
              + " respond or no longer continues the mirrored data, if the mirror cannot read everything, or if phase is copying.",
      json = MirrorSchemas.PromotedMirror.class)
  Response promote(ApiRequest request);

  @DeleteMapping("/mirror")
  @Operation(
      operationId = "endMirror",
      summary = "Stop mirroring",
      description =
          "The mirrored znodes and keys remain and become writable. The source is not contacted."
              + " If keys were mirrored, etcd's revision is raised above the source's. The zxid is"
              + " not, so a failover needs a promotion instead."
              + " Operators only.")
  @Api.Returns(status = 204, description = "Mirroring has stopped.")
  Response end(ApiRequest request);
}
