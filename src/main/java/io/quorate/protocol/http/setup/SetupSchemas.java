package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.rules.RuleSchemas;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.swagger.v3.oas.annotations.media.ArraySchema;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Request and response bodies of {@code /setup}. */
final class SetupSchemas {
  private static final String POINTER = "A JSON Pointer into the request body.";

  private SetupSchemas() {}

  @Api.Sample(
      name = "team",
      value =
          """
          {"/teams/shop":{"grants":{"world:anyone":["all"]},
          "rules":[{"team":"shop","maxCount":10000}]},
          "/teams/shop/orders":{"queue":{"maxAttempts":5,"dead":"/teams/shop/failed"}}}""")
  @Schema(
      name = "Setup",
      description = "The content of a setup file: an entry for each path.",
      types = "object",
      additionalPropertiesSchema = Entry.class)
  record Document() {}

  @Schema(name = "SetupEntry")
  record Entry(
      @Schema(description = "With grants: false omits those of the paths above.")
          @Nullable Boolean inherit,
      @Schema(description = "The policy, as the permissions of each scheme:id.")
          @Nullable Map<String, List<String>> grants,
      @ArraySchema(schema = @Schema(implementation = RuleSchemas.Rule.class))
          @Nullable List<JsonNode> rules,
      @Nullable Queue queue) {}

  @Schema(name = "SetupQueue")
  record Queue(@Nullable Integer maxAttempts, @Nullable String dead, @Nullable Integer maxItems) {
    /** Returns the settings that differ from their default. */
    static Queue of(Command.SetQueue set) {
      return new Queue(
          set.maxAttempts() == 0 ? null : set.maxAttempts(),
          Objects.toString(set.deadLetterQueue(), null),
          set.maxItems() == ItemQueue.Config.DEFAULT_MAX_ITEMS ? null : set.maxItems());
    }
  }

  @Api.Sample(
      name = "plan",
      value =
          """
          {"etag":"s9c41d07be2a6f318","applied":false,"changes":[{"action":"add",
          "section":"policy","path":"/teams/shop","details":["grants group:shop read"]}],
          "missingPaths":["/teams/shop"],"droppedVersions":0,"omitted":[],"outside":[],
          "retainedAccess":[],"warnings":[]}""")
  @Schema(
      name = "SetupResult",
      description = "An idempotent retry gets only applied and the first omission.")
  record Result(
      @Schema(description = "For If-Match: the policies and rules before this request.")
          @Nullable String etag,
      @Schema(description = "Whether this request has written anything.") boolean applied,
      @Nullable List<Change> changes,
      @Schema(description = "The paths that are created.") @Nullable List<String> missingPaths,
      @Schema(description = "The number of kept versions that are dropped.")
          @Nullable Long droppedVersions,
      @Schema(description = "The changes that a revocation does not wait for.")
          List<Omission> omitted,
      @Schema(description = "With delete=true: what stays, as it is outside the body's paths.")
          @Nullable List<Outside> outside,
      @Schema(description = "Lost permissions that a policy which the body lacks still grants.")
          @Nullable List<RetainedAccess> retainedAccess,
      @Schema(description = "Only a dry run has those that concern stored data.")
          @Nullable List<Warning> warnings) {}

  @Schema(name = "SetupChange")
  record Change(
      @Schema(description = "add, change or remove.") String action,
      @Schema(description = "policy, rules or queue.") String section,
      String path,
      List<String> details) {}

  @Schema(name = "SetupOmission")
  record Omission(
      @Schema(description = "policy, rules, queue or path.") @Nullable String section,
      @Nullable String path,
      String code,
      String detail,
      @Schema(description = POINTER) @Nullable String pointer) {}

  @Schema(name = "SetupOutside")
  record Outside(@Schema(description = "policy or rules.") String section, String path) {}

  @Schema(name = "SetupRetainedAccess")
  record RetainedAccess(String path, String who, List<String> perms) {}

  @Schema(name = "SetupWarning")
  record Warning(String detail, @Schema(description = POINTER) @Nullable String pointer) {}
}
