package io.quorate.migration.mirror;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.quorate.protocol.http.description.Api;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Request and response bodies of the mirror API. */
final class MirrorSchemas {
  private MirrorSchemas() {}

  @Api.Sample(
      name = "everything",
      value =
          "{\"from\":\"https://other:8080\",\"path\":\"/\",\"into\":\"/\","
              + "\"user\":\"ops:secret\"}")
  @Schema(name = "MirrorRequest")
  record MirrorRequest(
      @Schema(description = "URL of the source cluster.", example = "https://other:8080")
          String from,
      @Schema(description = "Root of the subtree to mirror. Defaults to /.", example = "/")
          String path,
      @Schema(description = "Target path on this cluster. Defaults to /.", example = "/")
          String into,
      @Schema(
              description = "Credentials of an operator of the source, as name:password.",
              example = "ops:secret")
          String user,
      @Schema(
              description =
                  "Whether the source's policies replace this cluster's at and below \"into\". Defaults to true.")
          @Nullable Boolean policies,
      @Schema(
              description =
                  "Whether the mirror may omit what its identity cannot read. Requires \"policies\":false.")
          boolean partial) {}

  @Api.Sample(name = "outdated", value = "{\"paths\":[\"/payments\"],\"onlySourceClosed\":false}")
  @Schema(name = "PolicyDifferences")
  record PolicyDifferences(
      @Schema(description = "Paths on this cluster. Empty if policies are mirrored.")
          List<String> paths,
      @Schema(description = "Whether the source is closed, and this cluster is not.")
          boolean onlySourceClosed) {}

  @Api.Sample(
      name = "following",
      value =
          "{\"from\":\"https://other:8080\",\"path\":\"/\",\"into\":\"/\",\"phase\":\"following\","
              + "\"zxid\":\"0x2a\",\"keys\":\"mirrored\",\"revision\":17,\"lagMs\":140}")
  @Schema(name = "Mirror")
  record MirrorStatus(
      String from,
      String path,
      String into,
      @Schema(allowableValues = {"copying", "following"}) String phase,
      @Schema(description = "Latest source zxid that has been replicated.") String zxid,
      @Schema(
              allowableValues = {"mirrored", "not mirrored"},
              description = "Whether etcd keys, leases, users and roles are included.")
          String keys,
      @Schema(
              description =
                  "Latest key revision replicated from the source; absent if keys are not"
                      + " mirrored.")
          @Nullable Long revision,
      @Schema(description = "Why keys are not mirrored; absent if they are.")
          @Nullable String keysReason,
      @Schema(description = "Upper bound on the replication lag, in milliseconds.")
          @Nullable Long lagMs,
      @Schema(description = "Why replication is stalled or incomplete, if it is.")
          @Nullable String problem) {}

  @Api.Sample(
      name = "complete",
      value =
          "{\"zxid\":\"0x2a\",\"phase\":\"following\",\"keys\":\"mirrored\",\"revision\":17,\"missing\":0}")
  @Schema(name = "PromotedMirror")
  record PromotedMirror(
      String zxid,
      @Schema(
              allowableValues = {"copying", "following"},
              description = "The last phase. After copying, the data mixes states of the source.")
          String phase,
      @Schema(
              allowableValues = {"mirrored", "not mirrored", "incomplete"},
              description = "Whether etcd keys, leases, users and roles are included.")
          String keys,
      @Schema(
              description =
                  "Latest key revision replicated from the source; absent if keys are not"
                      + " mirrored.")
          @Nullable Long revision,
      @Schema(description = "Why keys are not mirrored; absent if they are.")
          @Nullable String keysReason,
      @Schema(nullable = true) @JsonInclude(ALWAYS) @Nullable Long missing) {}
}
