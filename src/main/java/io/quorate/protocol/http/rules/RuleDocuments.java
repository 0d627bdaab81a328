package io.quorate.protocol.http.rules;

import io.quorate.config.ByteSize;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.state.State;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Usage;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/** Converts rules from and to JSON. */
public final class RuleDocuments {

  private RuleDocuments() {}

  /** Reads one rule, a list of rules, or an object with that list in the field {@code rules}. */
  public static List<Rule> read(RuleScope scope, JsonNode body) {
    JsonNode list = body;
    if (JsonFields.dropNulls(body).has("rules")) {
      // The result of a GET can be sent back.
      JsonRecords.requireFields(body, "the body", RuleSchemas.RuleSet.class);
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

  private static Rule readRule(JsonNode json) {
    for (String field : List.of("maxBytes", "maxKeptBytes")) {
      if (json instanceof ObjectNode fields && fields.path(field).isString()) {
        fields.put(field, readSize(field, fields.path(field).asString()));
      }
    }
    var rule = JsonRecords.read(JsonFields.dropNulls(json), "a rule", RuleSchemas.Rule.class);
    return new Rule(
        rule.match() == null ? null : Glob.parse(rule.match()),
        rule.format() == null ? null : readFormat(rule.format()),
        readSchema((JsonNode) rule.schema()),
        rule.secret(),
        rule.keepVersions(),
        new Quota(readLimit(rule.maxCount()), readLimit(rule.maxBytes())),
        readLimit(rule.maxKeptBytes()),
        rule.team());
  }

  private static long readSize(String field, String text) {
    return ByteSize.parse(text)
        .orElseThrow(
            () ->
                Problem.badArguments("\"" + field + "\" must be a size such as 4096 or \"100MB\""));
  }

  /** A number is never read as unlimited, so that {@link Rule} checks its range. */
  private static long readLimit(@Nullable Long limit) {
    return limit == null ? Quota.UNLIMITED : Math.min(limit, Rule.MAX_QUOTA + 1);
  }

  private static Rule.Format readFormat(String name) {
    return Arrays.stream(Rule.Format.values())
        .filter(format -> format.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() -> Problem.badArguments("\"format\" must be json, yaml or properties"));
  }

  private static @Nullable String readSchema(@Nullable JsonNode schema) {
    if (schema == null) {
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

  /** Returns the usage of a rule set of {@code state}; null if it has no quota. */
  static @Nullable Usage usage(@Nullable RuleSet set, State state) {
    return set != null && set.quota().hasLimit() ? state.quotaUsage().of(set) : null;
  }

  static RuleSchemas.RuleSet write(RuleSet set, State state) {
    Usage usage = usage(set, state);
    TextOrBase64 prefix = prefix(set.scope());
    List<RuleSchemas.Rule> rules = set.rules().stream().map(RuleDocuments::write).toList();
    return new RuleSchemas.RuleSet(
        path(set.scope()),
        prefix.text(),
        prefix.base64(),
        set.version(),
        rules,
        usage == null ? null : usage.bytes(),
        usage == null ? null : usage.count());
  }

  /** Returns the fields of a rule that differ from their default. */
  public static JsonNode withoutDefaults(Rule rule) {
    var fields = (ObjectNode) Json.MAPPER.readTree(Json.bytes(write(rule)));
    if (!rule.secret()) {
      fields.remove("secret");
    }
    if (rule.keepVersions() == 0) {
      fields.remove("keepVersions");
    }
    return fields;
  }

  static RuleSchemas.Rule write(Rule rule) {
    return new RuleSchemas.Rule(
        Objects.toString(rule.match(), null),
        rule.format() == null ? null : name(rule.format()),
        rule.schema() == null ? null : new RawValue(rule.schema()),
        rule.secret(),
        rule.keepVersions(),
        writeLimit(rule.quota().maxBytes()),
        writeLimit(rule.quota().maxCount()),
        writeLimit(rule.maxKeptBytes()),
        rule.team());
  }

  private static @Nullable Long writeLimit(long limit) {
    return limit == Quota.UNLIMITED ? null : limit;
  }

  static String name(Rule.Format format) {
    return format.name().toLowerCase(Locale.ROOT);
  }
}
