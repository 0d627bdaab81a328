package io.quorate.protocol.http.rules;

import static io.quorate.state.rules.Rule.MAX_KEEP_VERSIONS;
import static io.quorate.state.rules.Rule.MAX_TEAM_CHARS;

import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Violations.InvalidValueDocument;
import io.quorate.protocol.http.exchange.Violations.ViolationDocument;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Request and response bodies of the rule endpoints. */
public final class RuleSchemas {
  private static final String MATCH =
      "A glob for names relative to the path or prefix, with * ** ? and {a,b}. Default: all.";
  private static final String FORMAT =
      "The syntax of the values. With only a schema, the name's extension decides, or else json.";
  private static final String SCHEMA = "A JSON Schema (2020-12) without external references.";
  private static final String SECRET = "Whether values are masked where they are shown in passing.";
  private static final String KEEP_VERSIONS = "The number of versions that outlive the history.";
  private static final String MAX_BYTES =
      "Quota on usedBytes, in a rule without match. A size such as \"100MB\" is accepted too.";
  private static final String MAX_COUNT = "Quota on usedCount, in a rule without match.";
  private static final String MAX_KEPT_BYTES =
      "The size beyond which the oldest kept versions of the path or prefix are dropped, in a rule"
          + " without match. A size such as \"100MB\" is accepted too. Default: maxBytes, unless an enclosing rule keeps versions.";
  private static final String TEAM =
      "The public name under which metrics report the queues and quotas of the path or prefix, in a"
          + " rule without match.";
  private static final String TEAM_REGEX = "^[a-z0-9-]{1," + MAX_TEAM_CHARS + "}$";
  private static final String USED_BYTES =
      "With a quota: the size of the znodes' data, or of the keys and their values.";
  private static final String USED_COUNT = "With a quota: the number of znodes or keys.";

  private static final String RULE =
      "{\"match\":\"**/*.yml\",\"format\":\"yaml\",\"schema\":{\"required\":[\"pool\"]},"
          + "\"secret\":false,\"keepVersions\":20}";
  private static final String FIELDS =
      "\"path\":\"/config/shop\",\"version\":1,\"rules\":[" + RULE + "]";
  private static final String VIOLATIONS =
      "\"violations\":[{\"pointer\":\"/pool\",\"line\":1,"
          + "\"message\":\"required property 'pool' not found\"}]";
  private static final String INVALID =
      "\"invalid\":[{\"path\":\"/config/shop/application.yml\"," + VIOLATIONS + "}]";

  private RuleSchemas() {}

  @Schema(name = "Rule")
  public record Rule(
      @Schema(description = MATCH) @Nullable String match,
      @Schema(
              description = FORMAT,
              allowableValues = {"json", "yaml", "properties"})
          @Nullable String format,
      @Schema(description = SCHEMA, types = "object", additionalPropertiesSchema = Object.class)
          @Nullable Object schema,
      @Schema(description = SECRET) boolean secret,
      @Schema(description = KEEP_VERSIONS, minimum = "0", maximum = "" + MAX_KEEP_VERSIONS)
          int keepVersions,
      @Schema(description = MAX_BYTES, minimum = "1") @Nullable Long maxBytes,
      @Schema(description = MAX_COUNT, minimum = "1") @Nullable Long maxCount,
      @Schema(description = MAX_KEPT_BYTES, minimum = "1") @Nullable Long maxKeptBytes,
      @Schema(description = TEAM, pattern = TEAM_REGEX) @Nullable String team) {}

  @Api.Sample(name = "yaml", value = RULE)
  @Schema(name = "NewRules")
  record NewRules(
      @Schema(description = MATCH) String match,
      @Schema(
              description = FORMAT,
              allowableValues = {"json", "yaml", "properties"})
          String format,
      @Schema(description = SCHEMA) Map<String, Object> schema,
      @Schema(description = SECRET) Boolean secret,
      @Schema(description = KEEP_VERSIONS) Integer keepVersions,
      @Schema(description = "Several rules, in place of the other fields.") List<Rule> rules,
      @Schema(description = MAX_BYTES, minimum = "1") Long maxBytes,
      @Schema(description = MAX_COUNT, minimum = "1") Long maxCount,
      @Schema(description = MAX_KEPT_BYTES, minimum = "1") Long maxKeptBytes,
      @Schema(description = TEAM, pattern = TEAM_REGEX) String team) {}

  @Schema(
      name = "RuleSet",
      requiredProperties = {"version", "rules"})
  record RuleSet(
      @Nullable String path,
      @Nullable String prefix,
      @Nullable String prefixBase64,
      long version,
      List<Rule> rules,
      @Schema(description = USED_BYTES) @Nullable Long usedBytes,
      @Schema(description = USED_COUNT) @Nullable Long usedCount) {}

  @Api.Sample(name = "all", value = "{\"rules\":[{" + FIELDS + "}]}")
  @Schema(
      name = "RuleSets",
      requiredProperties = {"rules"})
  record RuleList(List<RuleSet> rules) {}

  @Api.Sample(
      name = "yaml",
      value =
          "{"
              + FIELDS
              + ",\"existing\":{\"checked\":1,\"unreadable\":0,\"complete\":true,"
              + "\"invalidCount\":1,"
              + INVALID
              + "}}")
  @Schema(
      name = "RulesSet",
      requiredProperties = {"rules", "existing"})
  record RulesSet(
      @Nullable String path,
      @Nullable String prefix,
      @Nullable String prefixBase64,
      @Schema(description = "Increases with every change of any rules. Absent in a dry run.")
          @Nullable Long version,
      List<Rule> rules,
      @Schema(description = "Unknown keywords of the schemas, which have no effect.")
          @Nullable List<String> ignoredKeywords,
      ExistingValues existing,
      @Schema(description = USED_BYTES) @Nullable Long usedBytes,
      @Schema(description = USED_COUNT) @Nullable Long usedCount) {}

  @Schema(
      name = "ExistingValues",
      requiredProperties = {"checked", "unreadable", "complete", "invalidCount", "invalid"})
  public record ExistingValues(
      int checked,
      @Schema(description = "Values that were skipped because the caller may not read them.")
          int unreadable,
      @Schema(description = "False if the check stopped at its limit.") boolean complete,
      int invalidCount,
      @Schema(description = "The first 100 invalid values.") List<InvalidValueDocument> invalid) {}

  @Api.Sample(
      name = "invalid",
      value =
          "{\"valid\":false,"
              + VIOLATIONS
              + ",\"rules\":[{\"path\":\"/config/shop\","
              + "\"match\":\"**/*.yml\",\"format\":\"yaml\"}]}")
  @Schema(
      name = "Validation",
      requiredProperties = {"valid", "violations", "rules"})
  record Validation(
      boolean valid,
      List<ViolationDocument> violations,
      @Schema(description = "The rules against which the value was validated.")
          List<AppliedRule> rules) {}

  @Schema(
      name = "AppliedRule",
      requiredProperties = {"format"})
  record AppliedRule(
      @Nullable String path,
      @Nullable String prefix,
      @Nullable String prefixBase64,
      @Nullable String match,
      String format) {}

  @Api.Sample(
      name = "one",
      value = "{\"values\":[{\"path\":\"/config/shop/application.yml\",\"data\":\"port: 80\"}]}")
  @Schema(
      name = "ValuesToValidate",
      requiredProperties = {"values"})
  record Values(
      @Schema(implementation = Value[].class) JsonNode values,
      @Schema(implementation = RuleChange[].class) @Nullable JsonNode ruleChanges) {}

  @Schema(
      name = "RuleChange",
      description = "The new rules of a subtree. An empty list removes its rules.",
      requiredProperties = {"path", "rules"})
  record RuleChange(String path, @Schema(implementation = Rule[].class) JsonNode rules) {}

  @Schema(
      name = "ValueToValidate",
      requiredProperties = {"path"})
  record Value(String path, String data, @Nullable String dataBase64) {}

  @Api.Sample(name = "one", value = "{\"invalidCount\":1," + INVALID + "}")
  @Schema(
      name = "InvalidValues",
      requiredProperties = {"invalidCount", "invalid"})
  record InvalidValues(
      int invalidCount,
      @Schema(description = "The first 100 invalid values.") List<InvalidValueDocument> invalid,
      @Schema(description = "With ruleChanges: the number of kept versions that they would drop.")
          @Nullable Long droppedVersions) {}
}
