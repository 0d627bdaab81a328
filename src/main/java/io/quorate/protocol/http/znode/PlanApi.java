package io.quorate.protocol.http.znode;

import static io.swagger.v3.oas.annotations.media.Schema.RequiredMode.REQUIRED;

import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Json.AclEntry;
import io.quorate.protocol.http.exchange.JsonRecords.OrInteger;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.PostMapping;
import tools.jackson.databind.JsonNode;

/** Route and OpenAPI description of {@code POST /plan}. */
@Tag(name = "transactions")
interface PlanApi {
  @PostMapping("/plan")
  @Operation(
      operationId = "plan",
      summary = "Plan the operations that make a subtree equal to a set of records",
      description =
          "Changes nothing, and needs only the read permission. Many records take several requests,"
              + " each of which plans the paths from \"from\" up to \"next\". Sort the steps of all"
              + " responses by phase, keeping their order otherwise, and send their operations to"
              + " POST /txn with allow-wider-access, and with allow-lockout=true for a setAcl."
              + " After an interruption, a new plan has the remaining steps.")
  @Api.Param(
      name = SecretMasks.PARAMETER,
      type = "boolean",
      description = "Returns the old values of secrets too, and records that in the audit log.")
  @Api.Accepts(required = true, json = PlanRequest.class)
  @Api.Returns(description = "The steps; none if the subtree is equal.", json = PlanResponse.class)
  Response plan(ApiRequest request);

  @Api.Sample(
      name = "one value",
      value =
          "{\"path\":\"/app\",\"mode\":\"apply\",\"delete\":true,\"oldValues\":10,"
              + "\"records\":[{\"path\":\"/app\",\"data\":\"hello\"}]}")
  @Schema(name = "PlanRequest")
  record PlanRequest(
      @Schema(requiredMode = REQUIRED, description = "Root of the subtree.") String path,
      @Schema(
              requiredMode = REQUIRED,
              allowableValues = {"import", "apply", "restore"},
              description =
                  "The command whose rules apply. The records are the lines of an export, files, or"
                      + " the complete subtree of a backup.")
          String mode,
      @Schema(description = "import: keeps the existing values.") boolean keep,
      @Schema(
              description =
                  "import: skips an existing queue that lacks items of the records, instead of failing.")
          boolean allowIncompleteQueues,
      @Schema(
              description =
                  "import: the path in this cluster of which the records are a copy. Its present protection counts as theirs.")
          @Nullable String source,
      @Schema(description = "apply: deletes the znodes without a record, unless they are in use.")
          boolean delete,
      @Schema(
              implementation = String[].class,
              description = "apply: the names that delete keeps. A final * matches any suffix.")
          JsonNode hidden,
      @Schema(description = "restore: also changes the ACLs of existing znodes.")
          boolean restoreAcls,
      @Schema(minimum = "0", description = "The number of changes that get their old value.")
          int oldValues,
      @Schema(
              description =
                  "The \"next\" of the previous request. The records of its ancestors are sent again.")
          @Nullable String from,
      @Schema(description = "The path of the first record of the following request.")
          @Nullable String next,
      @Schema(
              requiredMode = REQUIRED,
              implementation = PlanRecord[].class,
              description =
                  "In depth-first order, with siblings sorted by name. End a request after a record"
                      + " without descendants. A restore also takes the ancestors of path, and creates"
                      + " the missing ones.")
          JsonNode records) {}

  @Schema(name = "PlanRecord", description = "A line of an export, with an absolute path.")
  record PlanRecord(
      @Schema(requiredMode = REQUIRED) String path,
      @Schema(
              description =
                  "Without a value, an existing znode keeps its own, except in a restore.")
          @Nullable String data,
      @Nullable String dataBase64,
      @Schema(description = "With size, replaces the data of a value over 4 KB. In hex.")
          @Nullable String sha256,
      @Schema(minimum = "0") int size,
      @Nullable String contentType,
      @Schema(implementation = AclEntry[].class) @Nullable JsonNode acl,
      @Schema(allowableValues = {"persistent", "container"}) @Nullable String mode,
      @OrInteger @Nullable String ttl,
      @Schema(description = "The number of the next sequential child.") int sequence,
      boolean restricted,
      boolean secret,
      @Schema(description = "apply: a subdirectory without a value.") boolean folder,
      @Schema(description = "apply: leaves the znode and its descendants alone.") boolean skip) {}

  @Api.Sample(
      name = "one change",
      value =
          "{\"zxid\":\"0x2a\",\"steps\":[{\"phase\":1,\"path\":\"/app\",\"operation\":{\"set\":\"/app\"},"
              + "\"needsValue\":true,\"etag\":\"0x29\",\"change\":\"set\",\"oldSize\":2,\"oldData\":\"hi\"}],"
              + "\"skipped\":[],\"warnings\":[],\"keptValues\":0,\"unnormalized\":[]}")
  @Schema(
      name = "PlanResponse",
      requiredProperties = {"zxid", "steps", "skipped", "warnings", "keptValues", "unnormalized"})
  record PlanResponse(
      String zxid,
      List<PlanStep> steps,
      List<SkippedZnode> skipped,
      List<String> warnings,
      @Schema(description = "With keep: the number of values that may differ from their records.")
          int keptValues,
      @Schema(
              description =
                  "apply: the existing paths that are not in Unicode NFC, and their NFC forms if those"
                      + " exist too. Plan again with such a path for a file of the same name.")
          List<String> unnormalized,
      @Schema(description = "restore: \"not restored\" if there are etcd keys under the same path.")
          @Nullable String keys) {}

  @Schema(
      name = "PlanStep",
      requiredProperties = {"phase", "path", "operation"})
  record PlanStep(
      int phase,
      String path,
      @Schema(implementation = ZnodeSchemas.Operation.class) JsonNode operation,
      @Schema(description = "Add the value of the record at path to the operation.")
          @Nullable Boolean needsValue,
      @Schema(description = "Make the transaction conditional on this ETag of path.")
          @Nullable String etag,
      @Schema(description = "The following step must be in the same transaction.")
          @Nullable Boolean joinsNext,
      @Schema(
              allowableValues = {"create", "set", "acl", "delete"},
              description = "Absent for a step that is not worth showing.")
          @Nullable String change,
      @Schema(description = "Show neither the old nor the new value.") @Nullable Boolean secret,
      @Nullable Integer oldSize,
      @Schema(description = "Absent beyond oldValues, or 2 MB in total.") @Nullable String oldData,
      @Nullable String oldDataBase64) {}

  @Schema(
      name = "SkippedZnode",
      description = "A znode that the plan leaves alone.",
      requiredProperties = {"path", "reason"})
  record SkippedZnode(
      String path,
      @Schema(
              allowableValues = {
                "in-use",
                "hidden",
                "excluded",
                "deleted-queue",
                "recipe",
                "incomplete-queue"
              },
              description =
                  "excluded is the existing znode of a record with skip. Drop the steps of later requests below a deleted-queue."
                      + " An import or an apply names a recipe that differs from its records, and an incomplete-queue that lacks an item.")
          String reason,
      @Schema(description = "The current value of a counter.") @Nullable Long counter) {}
}
