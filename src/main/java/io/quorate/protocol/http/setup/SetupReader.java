package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.rules.RuleDocuments;
import io.quorate.protocol.http.setup.SetupSchemas.Warning;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.Command.SetQueue;
import io.quorate.state.ItemQueue;
import io.quorate.state.Policies;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses one setup, and rejects what would not have the effect that it seems to. Not thread-safe.
 */
final class SetupReader {
  private static final String SECTIONS = "grants, inherit, rules or queue";
  private static final String QUEUE_FIELDS = "maxAttempts, dead or maxItems";
  private static final String RULE_FIELDS =
      "match, format, schema, secret, keepVersions, maxKeptBytes, maxBytes, maxCount or team";
  private static final int MAX_ATTEMPTS = 1_000_000;
  private static final int MAX_ITEMS = 10_000_000;

  /** No deeper znode can be created. */
  private static final int MAX_DEPTH = 500;

  /** The cluster's 10,000 policies and 2,000 rules, and 8,000 other paths. */
  private static final int MAX_ENTRIES = 20_000;

  /** The paths of the policies and rules count toward their limits, so any stored ones fit. */
  private static final long MAX_PATH_CHARS = Policies.MAX_CHARS + Rules.MAX_BYTES;

  /** The variable of a shell or a template. A name such as Outer$Inner is none. */
  static final String VARIABLE =
      "\\$[({]|\\$[A-Z_][A-Z0-9_]+\\b|(?<!\\w)\\$[A-Za-z]|%[A-Z_]{3,}%|<[A-Za-z][\\w-]*>|\\{\\{[^,{]*}}";

  /** A glob, a wildcard of Vault, or a variable. */
  private static final Pattern PLACEHOLDER =
      Pattern.compile("\\*|/\\+(/|$)|\\{[^{}/]*,|\\{\\{|" + VARIABLE);

  /** The same in a rule's match, which is a glob. */
  private static final Pattern PLACEHOLDER_IN_MATCH = Pattern.compile("(^|/)\\+(/|$)|" + VARIABLE);

  /** A character or segment that no path has, or an unescaped space at an end or after a comma. */
  private static final Pattern TYPO_IN_MATCH =
      Pattern.compile("\\p{Cc}|/(/|$)|(^|/)\\.\\.?(/|$)|^ |, |(?<!\\\\) $");

  private final State state;
  private final List<Identity> caller;
  private final GrantsReader grantsReader;
  private final TreeSet<ZPath> paths = new TreeSet<>(ZPath.DEPTH_FIRST);
  private final Map<ZPath, Map<String, Integer>> ownGrants = new TreeMap<>(ZPath.DEPTH_FIRST);
  private final Set<ZPath> notInheriting = new HashSet<>();
  private final Map<ZPath, List<Rule>> rules = new TreeMap<>(ZPath.DEPTH_FIRST);
  private final Map<ZPath, SetQueue> queues = new TreeMap<>(ZPath.DEPTH_FIRST);
  private final Set<ZPath> deadLetterQueues = new HashSet<>();
  private final List<Warning> warnings = new ArrayList<>();
  private long pathChars;

  private SetupReader(State state, List<Identity> caller) {
    this.state = state;
    this.caller = caller;
    this.grantsReader = new GrantsReader(state, caller, warnings);
  }

  /**
   * @param state has the names that are accepted as they are, so that an export can be applied
   * @throws Problem with the pointer to the first error
   */
  static Setup read(JsonNode body, State state, List<Identity> caller) {
    if (body.size() > MAX_ENTRIES) {
      throw Problem.tooLarge("a setup has at most " + MAX_ENTRIES + " paths; split it");
    }
    var reader = new SetupReader(state, caller);
    new Field("", body, "", null)
        .fields("a mapping of paths such as /teams/shop")
        .forEach(reader::readEntry);
    var scope = new SetupScope(List.copyOf(reader.paths));
    return new Setup(
        scope, reader.paths, reader.policies(), reader.rules, reader.queues, reader.warnings);
  }

  /** Each policy has a copy of the inherited grants, so a small body can exceed any limit. */
  private Map<ZPath, Grants> policies() {
    var policies = new TreeMap<ZPath, Grants>(ZPath.DEPTH_FIRST);
    long chars = 0;
    for (Map.Entry<ZPath, Map<String, Integer>> own : ownGrants.entrySet()) {
      ZPath path = own.getKey();
      Grants base = notInheriting.contains(path) ? Grants.NONE : Grants.inherited(policies, path);
      Grants grants = base.with(own.getValue());
      policies.put(path, grants);
      chars += grants.toAcl().chars();
      if (chars > Policies.MAX_CHARS) {
        throw Problem.tooLarge(
            "with the inherited grants, the policies exceed the cluster's limit of %d characters; grant to groups"
                .formatted(Policies.MAX_CHARS));
      }
    }
    return policies;
  }

  private void readEntry(Field entry) {
    ZPath path = path(entry.name(), entry);
    paths.add(path);
    if (entry.json().isNull()) {
      return;
    }
    for (Field section : entry.fields(SECTIONS)) {
      switch (section.name()) {
        case "grants" -> ownGrants.put(path, grantsReader.read(section));
        case "inherit" -> {
          if (!section.flag()) {
            notInheriting.add(path);
          }
        }
        case "rules" -> rules.put(path, rules(path, section));
        case "queue" -> queues.put(path, queue(path, section));
        default -> throw section.unknown(SECTIONS);
      }
    }
    if (notInheriting.contains(path) && !ownGrants.containsKey(path)) {
      throw entry.error("\"inherit: false\" needs grants; \"grants: {}\" grants nothing");
    }
  }

  private ZPath path(String text, Field source) {
    pathChars += text.length();
    if (pathChars > MAX_PATH_CHARS) {
      throw Problem.tooLarge(
          "the paths of a setup have at most " + MAX_PATH_CHARS + " characters; split it");
    }
    if (!text.startsWith("/")) {
      throw source.error("expected a path that begins with a slash; check the indentation");
    }
    if (text.length() > 1 && text.endsWith("/")) {
      throw source.error(text + " ends with a slash, as after an unset variable; omit the slash");
    }
    ZPath path;
    try {
      path = ZPath.of(text);
    } catch (IllegalPathException e) {
      throw source.error(String.valueOf(e.getMessage()));
    }
    if (path.depth() > MAX_DEPTH) {
      throw source.error("a path has at most " + MAX_DEPTH + " segments");
    }
    if (PLACEHOLDER.matcher(text).find() && !hasValueWithin(path)) {
      // An entry without sections only lets --delete remove what is stored there.
      boolean isBare =
          source.json().isNull() || source.json().equals(Json.MAPPER.createObjectNode());
      warnings.add(
          source.warningIf(
              hasWildcard(path) ? isBare : isStored(path),
              "a path is no pattern or template, so %s is a literal name; list each path, or use a rule's match"
                  .formatted(text)));
    }
    return path;
  }

  static boolean hasWildcard(ZPath path) {
    return path.toString().contains("*");
  }

  private boolean isStored(ZPath path) {
    return SetupScope.mayAdminister(state, caller, path, Command.SetupMode.REVOKING)
        && (state.policies().at(path) != null
            || state.rules().at(new RuleScope.Subtree(path)) != null);
  }

  private boolean hasValueWithin(ZPath root) {
    if (!SetupScope.mayAdminister(state, caller, root, Command.SetupMode.REVOKING)) {
      return false;
    }
    var found = new AtomicBoolean(state.find(root) instanceof Znode top && isValue(top));
    state
        .tree()
        .forEachBelow(
            root,
            null,
            (path, node) -> {
              found.compareAndSet(false, isValue(node));
              return !found.get();
            });
    return found.get();
  }

  private static boolean isValue(Znode node) {
    return RecipeZnodes.Content.of(node) == RecipeZnodes.Content.VALUE;
  }

  private List<Rule> rules(ZPath path, Field section) {
    var scope = new RuleScope.Subtree(path);
    List<Rule> read = section.elements().stream().map(rule -> rule(scope, rule)).toList();
    try {
      if (!read.isEmpty()) {
        RuleSet.check(scope, read);
      }
    } catch (IllegalArgumentException e) {
      throw section.error(String.valueOf(e.getMessage()));
    }
    return read;
  }

  private Rule rule(RuleScope scope, Field mapping) {
    ObjectNode rule = Json.MAPPER.createObjectNode();
    for (Field field : mapping.fields("a rule such as {keepVersions: 20}, or [] for none")) {
      String name = field.name();
      switch (name) {
        case "match" -> rule.put(name, match(scope, field));
        case "format", "team", "maxBytes", "maxKeptBytes" -> rule.put(name, field.text());
        case "schema" -> rule.set(name, schema(field));
        case "secret" -> rule.put(name, field.flag());
        case "keepVersions" -> rule.put(name, field.number(0, Rule.MAX_KEEP_VERSIONS));
        case "maxCount" -> rule.put(name, field.number(1, Rule.MAX_QUOTA));
        case "schemaFile" ->
            throw field.error("a member reads no file; send its content as schema");
        default -> throw field.unknown(RULE_FIELDS);
      }
    }
    try {
      return RuleDocuments.read(scope, rule).getFirst();
    } catch (Problem problem) {
      throw problem.with("pointer", mapping.pointer());
    }
  }

  private String match(RuleScope scope, Field field) {
    String match = field.text();
    if (PLACEHOLDER_IN_MATCH.matcher(match).find()) {
      String detail = "match is a glob with * ** ? and {a,b}, in which + and variables are literal";
      warnings.add(field.warningIf(isStoredMatch(scope, match), detail));
    } else if (TYPO_IN_MATCH.matcher(match).find()) {
      String detail =
          "match has a control character such as a line break, an empty, . or .. segment, or a"
              + " space at one end or after a comma; write it like '{*.key,secrets/**}', with a"
              + " backslash before such a space if the name has it";
      warnings.add(field.warningIf(isStoredMatch(scope, match), detail));
    }
    return match;
  }

  private boolean isStoredMatch(RuleScope scope, String match) {
    return CallerView.of(state, caller).mayAdminister(scope)
        && state.rules().listAt(scope).stream()
            .anyMatch(rule -> match.equals(String.valueOf(rule.match())));
  }

  private static JsonNode schema(Field field) {
    if (!field.json().isObject() && !field.json().isBoolean()) {
      throw field.error(
          "expected a JSON Schema such as {\"type\":\"object\"}, or a schemaFile with one");
    }
    return field.json();
  }

  private SetQueue queue(ZPath path, Field section) {
    int maxAttempts = 0;
    ZPath dead = null;
    int maxItems = ItemQueue.Config.DEFAULT_MAX_ITEMS;
    for (Field field : section.fields(QUEUE_FIELDS + ", or {} for the defaults")) {
      switch (field.name()) {
        case "maxAttempts" -> maxAttempts = (int) field.number(0, MAX_ATTEMPTS);
        case "dead" -> dead = path(field.text(), field);
        case "maxItems" -> maxItems = (int) field.number(1, MAX_ITEMS);
        default -> throw field.unknown(QUEUE_FIELDS);
      }
    }
    if (path.isRoot()) {
      throw section.error("the root znode cannot be a queue");
    } else if ((dead == null) != (maxAttempts == 0)) {
      throw section.error("maxAttempts and dead, the dead-letter queue, must be set together");
    } else if (dead != null && (path.isWithin(dead) || dead.isWithin(path))) {
      throw section.error("the dead-letter queue must not be at, above or below " + path);
    } else if (dead != null && !deadLetterQueues.add(dead)) {
      throw section.error("2 queues cannot share the dead-letter queue " + dead);
    }
    return new SetQueue(path, maxAttempts, dead, maxItems);
  }
}
