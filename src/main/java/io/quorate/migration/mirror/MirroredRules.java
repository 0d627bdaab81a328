package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.rules.RuleDocuments;
import io.quorate.state.Command;
import io.quorate.state.MirroredTree;
import io.quorate.state.State;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeyRange;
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
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Computes the commands that give a standby its source's rules on the mirrored data. */
final class MirroredRules {
  private MirroredRules() {}

  /**
   * Returns the commands, with the removals last, so that a rule that has moved never lapses.
   *
   * @param source the source's response to {@code GET /rules}
   */
  static List<Command> changes(Mirror mirror, JsonNode source, State state) throws IOException {
    Rules local = state.rules();
    Map<RuleScope, List<Rule>> wanted = read(mirror, source);
    var commands = new ArrayList<Command>();
    wanted.forEach(
        (scope, rules) -> {
          RuleSet current = local.at(scope);
          if (current == null || !current.rules().equals(rules)) {
            commands.addAll(intermediateLimits(scope, rules, state.kept()));
            commands.add(new Command.SetRules(scope, rules));
          }
        });
    for (RuleSet set : local.all()) {
      if (isMirrored(mirror, set.scope()) && !wanted.containsKey(set.scope())) {
        commands.add(new Command.RemoveRules(set.scope()));
      }
    }
    return commands;
  }

  /** Approaches a {@code maxKeptBytes} that would drop too many versions for one command. */
  private static List<Command> intermediateLimits(
      RuleScope scope, List<Rule> rules, KeptVersions kept) {
    long target = rules.stream().mapToLong(Rule::maxKeptBytes).min().orElse(Quota.UNLIMITED);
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

  private static Map<RuleScope, List<Rule>> read(Mirror mirror, JsonNode source)
      throws IOException {
    var wanted = new LinkedHashMap<RuleScope, List<Rule>>();
    try {
      for (JsonNode set : source.path("rules")) {
        RuleScope scope = localScope(mirror, set);
        if (scope != null && isMirrored(mirror, scope)) {
          wanted.put(scope, RuleDocuments.read(scope, set.path("rules")));
        }
      }
    } catch (Problem | IllegalArgumentException e) {
      throw new IOException("the source's rules are not valid here; upgrade this cluster", e);
    }
    return wanted;
  }

  private static @Nullable RuleScope localScope(Mirror mirror, JsonNode set) {
    if (set.has("path")) {
      ZPath path = ZPath.of(set.path("path").asString(""));
      return path.isWithin(mirror.path()) ? new RuleScope.Subtree(mirror.toLocalPath(path)) : null;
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
