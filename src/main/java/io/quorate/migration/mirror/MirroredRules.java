package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.rules.RuleDocuments;
import io.quorate.state.Command;
import io.quorate.state.MirroredTree;
import io.quorate.state.State;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Protections;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Computes the commands that give a standby its source's rules on the mirrored data. */
final class MirroredRules {
  private MirroredRules() {}

  /**
   * Returns the rules that the standby must have, by its own scopes.
   *
   * @param source the source's response to {@code GET /rules}
   */
  static Map<RuleScope, List<Rule>> read(Mirror mirror, JsonNode source) throws IOException {
    var wanted = new LinkedHashMap<RuleScope, List<Rule>>();
    var enclosing = new ArrayList<RuleSet>();
    try {
      for (JsonNode set : source.path("rules")) {
        RuleScope scope = readScope(set);
        RuleScope local = localScope(mirror, scope);
        boolean isEnclosing =
            scope instanceof RuleScope.Subtree(ZPath path) && mirror.path().isWithin(path);
        if (local != null || isEnclosing) {
          List<Rule> rules = RuleDocuments.read(scope, set.path("rules"));
          if (local != null) {
            wanted.put(local, rules);
          }
          if (isEnclosing) {
            enclosing.add(new RuleSet(scope, rules, 0));
          }
        }
      }
    } catch (Problem | IllegalArgumentException e) {
      throw new IOException("the source's rules are not valid here; upgrade this cluster", e);
    }
    if (mirror.replicates(mirror.path())) {
      addInheritedSecrets(mirror, Rules.of(0, enclosing), wanted);
    }
    return wanted;
  }

  /**
   * Returns the commands that copy the rules, except that they unmask nothing and drop no version.
   */
  static List<Command> narrowingChanges(Map<RuleScope, List<Rule>> wanted, State state) {
    var commands = new ArrayList<Command>();
    wanted.forEach(
        (scope, rules) -> {
          List<Rule> current = state.rules().listAt(scope);
          List<Rule> both =
              Protections.withVersionsOf(current, Protections.withSecretsOf(current, rules));
          if (both.size() > RuleSet.MAX_RULES) {
            int versions = both.stream().mapToInt(Rule::keepVersions).max().orElseThrow();
            both =
                Stream.concat(
                        Stream.of(Protections.secret(null).withKeepVersions(versions)),
                        rules.stream())
                    .limit(RuleSet.MAX_RULES)
                    .toList();
          }
          commands.addAll(replacement(scope, withoutLowerLimit(current, both), state));
        });
    return commands;
  }

  /**
   * Returns the commands that remove the differences that {@link #narrowingChanges} leaves. A lower
   * {@code maxKeptBytes} may count on the other changes, so these are last, the innermost first.
   */
  static List<Command> changes(Mirror mirror, Map<RuleScope, List<Rule>> wanted, State state) {
    var commands = new ArrayList<Command>();
    var lowerLimits = new ArrayList<Command>();
    wanted.forEach(
        (scope, rules) -> {
          List<Rule> interim = withoutLowerLimit(state.rules().listAt(scope), rules);
          commands.addAll(replacement(scope, interim, state));
          if (!interim.equals(rules)) {
            lowerLimits.addAll(0, replacement(scope, rules, state));
          }
        });
    for (RuleSet set : state.rules().all()) {
      if (isMirrored(mirror, set.scope()) && !wanted.containsKey(set.scope())) {
        commands.add(new Command.RemoveRules(set.scope()));
      }
    }
    commands.addAll(lowerLimits);
    return commands;
  }

  private static List<Rule> withoutLowerLimit(List<Rule> current, List<Rule> rules) {
    long limit = keptLimitOf(current);
    return keptLimitOf(rules) < limit ? withKeptLimit(rules, limit) : rules;
  }

  private static long keptLimitOf(List<Rule> rules) {
    return rules.stream().mapToLong(Rule::maxKeptBytes).min().orElse(Quota.UNLIMITED);
  }

  private static List<Command> replacement(RuleScope scope, List<Rule> rules, State state) {
    if (state.rules().listAt(scope).equals(rules)) {
      return List.of();
    }
    var commands = new ArrayList<>(intermediateLimits(scope, rules, state.kept()));
    commands.add(new Command.SetRules(scope, rules));
    return commands;
  }

  /**
   * Adds to the target what the rules at and above the mirrored path mask. Their patterns are
   * relative to other paths, and the target can have another name.
   */
  private static void addInheritedSecrets(
      Mirror mirror, Rules enclosing, Map<RuleScope, List<Rule>> wanted) throws IOException {
    var secrets = new ArrayList<Rule>();
    for (RuleSet set : enclosing.all()) {
      if (set.scope() instanceof RuleScope.Subtree(ZPath scope) && !scope.equals(mirror.path())) {
        String folder =
            mirror.path().toString().substring(scope.isRoot() ? 1 : scope.toString().length() + 1);
        for (Rule rule : set.rules().stream().filter(Rule::secret).toList()) {
          if (rule.match() instanceof Glob match) {
            match.relativeTo(folder).forEach(relative -> secrets.add(Protections.secret(relative)));
          } else {
            secrets.add(Protections.secret(null));
          }
        }
      }
    }
    var target = new RuleScope.Subtree(mirror.into());
    List<Rule> rules = Protections.withSecretsOf(secrets, wanted.getOrDefault(target, List.of()));
    String name = mirror.into().isRoot() ? "" : mirror.into().name();
    boolean masksTarget =
        rules.stream()
            .anyMatch(
                rule -> rule.secret() && (rule.match() == null || rule.match().matches(name)));
    if (enclosing.isSecret(mirror.path()) && !masksTarget) {
      rules.add(Protections.secret(Glob.literal(name)));
    }
    if (rules.size() > RuleSet.MAX_RULES) {
      throw new Source.UnusableException(
          "with the secrets that it inherits, %s has more than %d rules: combine them on the source"
              .formatted(mirror.path(), RuleSet.MAX_RULES));
    }
    if (!rules.isEmpty()) {
      wanted.put(target, rules);
    }
  }

  /** Approaches a {@code maxKeptBytes} that would drop too many versions for one command. */
  private static List<Command> intermediateLimits(
      RuleScope scope, List<Rule> rules, KeptVersions kept) {
    long target = keptLimitOf(rules);
    long keptBytes =
        switch (scope) {
          case RuleScope.Subtree(ZPath root) ->
              kept.znodes().keptBytes(KeptVersions.rangesOf(root));
          case RuleScope.KeyPrefix(Bytes prefix) ->
              kept.keys().keptBytes(List.of(KeyRange.ofPrefix(prefix)));
        };
    long step = KeptVersions.SAFE_DROPPED_BYTES;
    return LongStream.iterate(keptBytes - step, limit -> limit > target, limit -> limit - step)
        .<Command>mapToObj(limit -> new Command.SetRules(scope, withKeptLimit(rules, limit)))
        .toList();
  }

  private static List<Rule> withKeptLimit(List<Rule> rules, long limit) {
    return rules.stream()
        .map(rule -> rule.limitsKeptBytes() ? rule.withMaxKeptBytes(limit) : rule)
        .toList();
  }

  /** Returns null if the data of a scope of the source is not mirrored. */
  private static @Nullable RuleScope localScope(Mirror mirror, RuleScope scope) {
    if (scope instanceof RuleScope.Subtree(ZPath path)) {
      return mirror.replicates(path) ? new RuleScope.Subtree(mirror.toLocalPath(path)) : null;
    }
    return mirror.hasKeys() ? scope : null;
  }

  private static RuleScope readScope(JsonNode set) {
    if (set.has("path")) {
      return new RuleScope.Subtree(ZPath.of(set.path("path").asString("")));
    }
    return new RuleScope.KeyPrefix(
        set.has("prefixBase64")
            ? Bytes.wrap(Base64.getDecoder().decode(set.path("prefixBase64").asString("")))
            : Bytes.utf8(set.path("prefix").asString("")));
  }

  private static boolean isMirrored(Mirror mirror, RuleScope scope) {
    return scope instanceof RuleScope.Subtree(ZPath path)
        ? MirroredTree.isMirrored(mirror.into(), path)
        : mirror.hasKeys();
  }
}
