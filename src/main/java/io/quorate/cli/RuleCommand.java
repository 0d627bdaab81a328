package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.storage.files.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The {@code rule} command. A rule validates, masks, keeps or limits the values of a subtree or
 * prefix.
 */
@Command(
    name = "rule",
    description = {
      "List, set or remove the rules of a subtree or key prefix: format, schema, secret, kept"
          + " versions, quota and team.",
      "A rule is identified by its --match. Setting one changes only the given fields, keeps the"
          + " other rules there, and lists the existing values that violate it.",
      "With PATH, --prefix or --all-keys alone, show the rules there. Without them, list all rules."
    },
    footer = {
      "Examples:",
      "quorate rule /config/shop --schema shop.schema.json",
      "quorate rule /config/flags --match '**/*.json' --format json --keep-versions 20",
      "quorate rule --prefix app/credentials/ --secret",
      "quorate rule /tenants/shop --team shop --max-bytes 100MB --max-count 10000",
      "quorate rule /config/shop/application.yml --validate new.yml"
    })
final class RuleCommand extends CliCommand {
  private static final int MAX_ATTEMPTS = 20;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "PATH",
      description = "Root of the subtree.")
  @Nullable String path;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Prefix of etcd keys, in place of PATH.")
  @Nullable String prefix;

  @Option(names = "--all-keys", description = "All etcd keys, in place of PATH.")
  boolean isAllKeys;

  @Option(
      names = "--match",
      paramLabel = "GLOB",
      description = "Apply the rule only to these relative names, such as '**/*.yml'.")
  @Nullable String match;

  @Option(names = "--format", paramLabel = "FORMAT", description = "json, yaml or properties.")
  @Nullable String format;

  @Option(
      names = "--schema",
      paramLabel = "FILE",
      description = "JSON Schema that values must satisfy, or - for standard input.")
  @Nullable String schemaFile;

  @Option(
      names = "--secret",
      arity = "0",
      description = "Mask the values wherever they are shown in passing.")
  boolean isSecret;

  @Option(names = "--no-secret", description = "Stop masking the values.")
  boolean isNotSecret;

  @Option(
      names = "--keep-versions",
      paramLabel = "N",
      description = "Keep the last N versions of each value beyond the history.")
  @Nullable Integer keepVersions;

  @Option(
      names = "--max-bytes",
      paramLabel = "SIZE",
      description = "Limit the total size of the znodes or keys there, such as 100MB.")
  @Nullable String maxBytes;

  @Option(
      names = "--max-count",
      paramLabel = "N",
      description = "Limit the number of znodes or keys there.")
  @Nullable Long maxCount;

  @Option(
      names = "--max-kept-bytes",
      paramLabel = "SIZE",
      description = "Drop the oldest kept versions there beyond this total size, such as 100MB.")
  @Nullable String maxKeptBytes;

  @Option(names = "--no-quota", description = "Remove the limits that this command does not set.")
  boolean shouldRemoveQuota;

  @Option(
      names = "--team",
      paramLabel = "NAME",
      description = "Report the queues and quotas there under this public name in the metrics.")
  @Nullable String team;

  @Option(names = "--no-team", description = "Remove the team.")
  boolean shouldRemoveTeam;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "Replace all rules there with the JSON in FILE, or - for standard input.")
  @Nullable String rulesFile;

  @Option(
      names = "--dry-run",
      description =
          "Set nothing, and exit with status 1 if an existing value violates the rules or cannot be checked.")
  boolean isDryRun;

  @Option(
      names = "--remove",
      description = "Remove the rule with this --match, or all rules there.")
  boolean shouldRemove;

  @Option(
      names = "--validate",
      paramLabel = "FILE",
      description =
          "Validate FILE as the value of the znode PATH or the key PREFIX; write nothing.")
  @Nullable String valueFile;

  @Option(
      names = "--require-rule",
      description =
          "With --validate, exit with status 1 if no format or schema applies there (default).")
  boolean isRuleRequired;

  @Option(
      names = "--no-require-rule",
      description = "With --validate, accept any value where no format or schema applies.")
  boolean isRuleOptional;

  @Mixin HoldingOption holding = new HoldingOption();

  @Override
  public Integer call() {
    boolean hasFields =
        format != null
            || schemaFile != null
            || isSecret
            || isNotSecret
            || keepVersions != null
            || changesQuota()
            || changesTeam();
    checkOptions(hasFields);
    if (targetCount() == 0) {
      show(client().send(Request.of("GET", "/rules")).json().path("rules"));
    } else if (valueFile != null) {
      validate(valueFile);
    } else if (shouldRemove) {
      remove();
    } else if (rulesFile != null) {
      put(readJson(rulesFile), Map.of());
    } else if (hasFields) {
      JsonNode schema = schemaFile == null ? null : readJson(schemaFile);
      update((rules, condition) -> put(withChangedRule(rules, schema), condition));
    } else {
      show(List.of(client().send(read()).json()));
    }
    return Cli.EXIT_OK;
  }

  private boolean changesQuota() {
    return maxBytes != null || maxCount != null || maxKeptBytes != null || shouldRemoveQuota;
  }

  private boolean changesTeam() {
    return team != null || shouldRemoveTeam;
  }

  private void checkOptions(boolean hasFields) {
    long actions =
        Stream.of(hasFields, rulesFile != null, shouldRemove, valueFile != null)
            .filter(isGiven -> isGiven)
            .count();
    String error = null;
    if (targetCount() > 1 || (actions > 0 && targetCount() == 0)) {
      error = "give either PATH or --prefix, or --all-keys";
    } else if ("".equals(prefix)) {
      error = "--prefix is empty; --all-keys selects every key";
    } else if ("".equals(match)) {
      error = "--match is empty; omit it to select every value";
    } else if (isAllKeys && valueFile != null) {
      error = "--validate needs the PATH of a znode, or a key in --prefix";
    } else if (actions > 1) {
      error = "--file, --remove, --validate and the fields of a rule are mutually exclusive";
    } else if (match != null && !hasFields && !shouldRemove) {
      error = "--match needs --format, --schema, --secret, --keep-versions or --remove";
    } else if (match != null && changesQuota()) {
      error = "a quota covers the whole path or prefix; omit --match";
    } else if (match != null && changesTeam()) {
      error = "a team covers the whole path or prefix; omit --match";
    } else if (team != null && shouldRemoveTeam) {
      error = "--team and --no-team are mutually exclusive";
    } else if (isDryRun && !hasFields && rulesFile == null) {
      error = "--dry-run needs the fields of a rule, or --file";
    } else if ((isRuleRequired || isRuleOptional) && valueFile == null) {
      error = (isRuleRequired ? "--require-rule" : "--no-require-rule") + " needs --validate";
    } else if (isRuleRequired && isRuleOptional) {
      error = "--require-rule and --no-require-rule are mutually exclusive";
    } else if (isSecret && isNotSecret) {
      error = "--secret and --no-secret are mutually exclusive";
    }
    if (error != null) {
      throw new ParameterException(spec.commandLine(), error);
    }
  }

  private long targetCount() {
    return Stream.of(path != null, prefix != null, isAllKeys).filter(isGiven -> isGiven).count();
  }

  private Request read() {
    return Request.of("GET", isAllKeys ? "/rules?prefix=" : resource());
  }

  private String resource() {
    return "/rules?" + (isAllKeys ? "allKeys=true" : query("prefix"));
  }

  private String query(String keyParameter) {
    return path == null
        ? keyParameter + "=" + CliClient.urlEncode(String.valueOf(prefix))
        : "path=" + CliClient.urlEncode(RemoteZnode.requirePath(path));
  }

  /** Passes the current rules and the headers of a compare-and-set, and retries on a conflict. */
  private void update(BiConsumer<ArrayNode, Map<String, String>> change) {
    for (int attempt = 1; ; attempt++) {
      CliClient.Response response = client().sendUnchecked(read());
      try {
        if (response.status() == 404) {
          change.accept(CliJson.MAPPER.createArrayNode(), Map.of("If-None-Match", "*"));
        } else {
          JsonNode set = response.requireSuccess().json();
          change.accept(
              (ArrayNode) set.path("rules"),
              Map.of("If-Match", '"' + set.path("version").asString("") + '"'));
        }
        return;
      } catch (CliException e) {
        if (e.httpStatus() != 412 || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private boolean hasMatch(JsonNode rule) {
    return rule.path("match").asString("").equals(match == null ? "" : match);
  }

  private ArrayNode withChangedRule(ArrayNode rules, @Nullable JsonNode schema) {
    var rule =
        (ObjectNode)
            rules.valueStream().filter(this::hasMatch).findFirst().orElseGet(rules::addObject);
    if (match != null) {
      rule.put("match", match);
    }
    if (format != null) {
      rule.put("format", format);
    }
    if (schema != null) {
      rule.set("schema", schema);
    }
    if (isSecret || isNotSecret) {
      rule.put("secret", isSecret);
    }
    if (keepVersions != null) {
      rule.put("keepVersions", keepVersions);
    }
    // The lowest limit of all rules applies, so a new one replaces them all.
    if (maxBytes != null || shouldRemoveQuota) {
      rules.forEach(each -> ((ObjectNode) each).remove("maxBytes"));
    }
    if (maxCount != null || shouldRemoveQuota) {
      rules.forEach(each -> ((ObjectNode) each).remove("maxCount"));
    }
    if (maxKeptBytes != null || shouldRemoveQuota) {
      rules.forEach(each -> ((ObjectNode) each).remove("maxKeptBytes"));
    }
    if (maxKeptBytes != null) {
      rule.put("maxKeptBytes", maxKeptBytes);
    }
    if (maxBytes != null) {
      rule.put("maxBytes", maxBytes);
    }
    if (maxCount != null) {
      rule.put("maxCount", maxCount);
    }
    if (changesTeam()) {
      rules.forEach(each -> ((ObjectNode) each).remove("team"));
    }
    if (team != null) {
      rule.put("team", team);
    }
    return rules;
  }

  private void remove() {
    if (match == null) {
      client().send(Request.of("DELETE", resource()));
    } else {
      update(this::removeMatching);
    }
  }

  private void removeMatching(ArrayNode rules, Map<String, String> condition) {
    List<JsonNode> others = rules.valueStream().filter(rule -> !hasMatch(rule)).toList();
    if (others.size() == rules.size()) {
      throw CliException.failed("no rule there has --match " + match + "; nothing was changed");
    }
    Request request =
        others.isEmpty()
            ? Request.of("DELETE", resource())
            : Request.of("PUT", resource()).json(others);
    client().send(request.headers(condition));
  }

  private void put(JsonNode rules, Map<String, String> condition) {
    String target = resource() + (isDryRun ? "&dryRun=true" : "");
    JsonNode response =
        client().send(Request.of("PUT", target).headers(condition).json(rules)).json();
    show(List.of(response));
    JsonNode existing = response.path("existing");
    int invalidCount = existing.path("invalidCount").asInt(0);
    int unreadable = existing.path("unreadable").asInt(0);
    boolean isComplete = existing.path("complete").asBoolean(true);
    for (JsonNode keyword : response.path("ignoredKeywords")) {
      warn("unknown schema keyword has no effect: " + keyword.asString(""));
    }
    if (!cli.isJson()) {
      PlanValidation.printInvalid(this, existing);
      printer()
          .line(
              "existing values: %d checked, %d invalid"
                      .formatted(existing.path("checked").asInt(0), invalidCount)
                  + (unreadable > 0 ? ", " + unreadable + " not readable" : "")
                  + (isComplete ? "" : "; stopped at the limit"));
    }
    boolean isOverQuota =
        QuotaReport.of(List.of(response)).stream().anyMatch(quota -> quota.used() > quota.limit());
    if (isOverQuota) {
      warn("the existing data exceeds the quota; it stays, but cannot grow");
    }
    if (isDryRun && (invalidCount > 0 || isOverQuota)) {
      throw CliException.failed("existing values violate the rules; nothing was changed");
    }
    if (isDryRun && (unreadable > 0 || !isComplete)) {
      throw CliException.failed(
          "not all existing values were checked; "
              + (isComplete ? "use credentials that can read them" : "check smaller subtrees"));
    }
  }

  private void validate(String file) {
    JsonNode result =
        client()
            .send(Request.of("POST", "/rules/validate?" + query("key")).body(read(file)))
            .json();
    boolean isValid = result.path("valid").asBoolean(false);
    boolean hasRule = !result.path("rules").isEmpty();
    boolean lacksRequiredRule = !isRuleOptional && !hasRule;
    if (cli.isJson()) {
      printer().json(result);
    } else if (!isValid) {
      JsonNode name = CliJson.MAPPER.createObjectNode().put("path", file);
      result
          .path("violations")
          .forEach(violation -> warn(PlanValidation.describe(name, violation)));
    } else if (!lacksRequiredRule) {
      printer().line(hasRule ? "valid" : "no format or schema applies");
    }
    if (!isValid) {
      throw CliException.failed(file + " violates a rule (INVALIDVALUE)");
    }
    if (lacksRequiredRule) {
      String target = path == null ? "the key " + prefix : path;
      throw CliException.failed(
          "no format or schema applies to " + target + "; \"quorate rule\" lists the rules");
    }
  }

  private void show(Iterable<JsonNode> ruleSets) {

    if (cli.isJson()) {
      ruleSets.forEach(printer()::json);
      return;
    }
    var rows = new ArrayList<List<String>>();
    var keptLimits = new ArrayList<List<String>>();
    var teams = new ArrayList<List<String>>();
    for (JsonNode set : ruleSets) {
      String scope = QuotaReport.scopeOf(set);
      set.path("rules")
          .valueStream()
          .filter(rule -> rule.has("team"))
          .findFirst()
          .ifPresent(rule -> teams.add(List.of(scope, rule.path("team").asString(""))));
      QuotaReport.limitOf(set, "maxKeptBytes")
          .ifPresent(limit -> keptLimits.add(List.of(scope, limit.toString())));
      for (JsonNode rule : set.path("rules")) {
        rows.add(
            List.of(
                scope,
                rule.path("match").asString("(all)"),
                rule.path("format").asString(rule.has("schema") ? "(by name)" : "-"),
                rule.has("schema") ? "yes" : "no",
                rule.path("secret").asBoolean(false) ? "yes" : "no",
                rule.path("keepVersions").asString("0")));
      }
    }
    printer().table(List.of("SCOPE", "MATCH", "FORMAT", "SCHEMA", "SECRET", "VERSIONS"), rows);
    List<QuotaReport> quotas = QuotaReport.of(ruleSets);
    if (!quotas.isEmpty()) {
      printer().line("");
      printer()
          .table(
              List.of("SCOPE", "QUOTA", "USED", "LIMIT", "USE%"),
              quotas.stream().map(QuotaReport::row).toList());
    }
    if (!keptLimits.isEmpty()) {
      printer().line("");
      printer().table(List.of("SCOPE", "MAX KEPT BYTES"), keptLimits);
    }
    if (!teams.isEmpty()) {
      printer().line("");
      printer().table(List.of("SCOPE", "TEAM"), teams);
    }
  }

  private static JsonNode readJson(String file) {
    try {
      JsonNode json =
          CliJson.MAPPER
              .reader()
              .with(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
              .readTree(TextFile.read(new ByteArrayInputStream(read(file))));
      if (json == null || json.isMissingNode() || json.isNull()) {
        throw CliException.failed(file + " is empty; expected JSON");
      }
      return json;
    } catch (JacksonException e) {
      String line = e.getLocation() == null ? "" : ":" + e.getLocation().getLineNr();
      throw CliException.failed(file + line + ": not valid JSON: " + CliJson.reason(e));
    } catch (IOException e) {
      throw CliException.failed(file + " cannot be read: " + CliException.reason(e));
    }
  }

  private static byte[] read(String file) {
    try {
      return file.equals("-") ? System.in.readAllBytes() : Files.readAllBytes(Path.of(file));
    } catch (IOException e) {
      throw CliException.of(e);
    }
  }
}
