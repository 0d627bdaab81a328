package io.quorate.protocol.http.rules;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.util.RawValue;

/** Converts rules from and to JSON. */
public final class RuleDocuments {
  private static final Set<String> RULE_FIELDS =
      Set.of("match", "format", "schema", "secret", "keepVersions");

  /** The fields of {@link #write}, so that the result of a GET can be sent back. */
  private static final Set<String> SET_FIELDS =
      Set.of("rules", "path", "prefix", "prefixBase64", "version");

  private RuleDocuments() {}

  /** Reads one rule, a list of rules, or an object with that list in the field {@code rules}. */
  public static List<Rule> read(RuleScope scope, JsonNode body) {
    JsonNode list = body;
    if (JsonFields.dropNulls(body).has("rules")) {
      JsonFields.requireObject(body, "the body", SET_FIELDS);
      list = body.get("rules");
    }
    try {
      List<Rule> rules =
          list.isArray()
              ? list.valueStream().map(RuleDocuments::readRule).toList()
              : List.of(readRule(list));
      RuleSet.check(scope, rules);
      return rules;
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage()));
    }
  }

  private static Rule readRule(JsonNode rule) {
    JsonFields.requireObject(JsonFields.dropNulls(rule), "a rule", RULE_FIELDS);
    return new Rule(
        rule.has("match") ? Glob.parse(JsonFields.text(rule, "match", "")) : null,
        rule.has("format") ? readFormat(JsonFields.text(rule, "format", "")) : null,
        readSchema(rule.path("schema")),
        JsonFields.flag(rule, "secret", false),
        JsonFields.number(rule, "keepVersions", 0, 0, Rule.MAX_KEEP_VERSIONS));
  }

  private static Rule.Format readFormat(String name) {
    return Arrays.stream(Rule.Format.values())
        .filter(format -> format.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() -> Problem.badArguments("\"format\" must be json, yaml or properties"));
  }

  private static @Nullable String readSchema(JsonNode schema) {
    if (schema.isMissingNode()) {
      return null;
    }
    if (!schema.isObject() && !schema.isBoolean()) {
      throw Problem.badArguments(
          "\"schema\" must be a JSON Schema object such as {\"type\":\"object\"}, not in quotes");
    }
    return Json.MAPPER.writeValueAsString(schema);
  }

  static @Nullable String path(RuleScope scope) {
    return scope instanceof RuleScope.Subtree subtree ? subtree.path().toString() : null;
  }

  static TextOrBase64 prefix(RuleScope scope) {
    return TextOrBase64.of(scope instanceof RuleScope.KeyPrefix keys ? keys.prefix() : null);
  }

  static RuleSchemas.RuleSet write(RuleSet set) {
    TextOrBase64 prefix = prefix(set.scope());
    List<RuleSchemas.Rule> rules = set.rules().stream().map(RuleDocuments::write).toList();
    return new RuleSchemas.RuleSet(
        path(set.scope()), prefix.text(), prefix.base64(), set.version(), rules);
  }

  static RuleSchemas.Rule write(Rule rule) {
    return new RuleSchemas.Rule(
        Objects.toString(rule.match(), null),
        rule.format() == null ? null : name(rule.format()),
        rule.schema() == null ? null : new RawValue(rule.schema()),
        rule.secret(),
        rule.keepVersions());
  }

  static String name(Rule.Format format) {
    return format.name().toLowerCase(Locale.ROOT);
  }
}
