package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.rules.RuleDocuments;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Command.SetQueue;
import io.quorate.state.ItemQueue;
import io.quorate.state.Policies.Policy;
import io.quorate.state.State;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Turns the differences between a setup and a state into a command. */
final class SetupDiff {
  /** Lets 1 equal 1.0, because YAML and JSON libraries differ in how they write a number. */
  private static final Comparator<JsonNode> BY_VALUE =
      (a, b) -> a.equals(b) || (a.isNumber() && b.isNumber() && isSameNumber(a, b)) ? 0 : 1;

  private SetupDiff() {}

  /**
   * @param deletes whether to remove the policies and rules that the setup covers but lacks
   */
  static ApplySetup between(State state, Setup setup, List<Identity> caller, boolean deletes) {
    List<Command.OfPolicy> policies = policyChanges(state, setup, deletes);
    State target = state.withPolicies(state.policies().withAll(policies));
    boolean revokes =
        policies.stream()
            .map(Command.OfPolicy::path)
            .anyMatch(path -> !Grants.at(state, path).minus(Grants.at(target, path)).isEmpty());
    // An unreadable queue always differs, so that its settings cannot be guessed.
    List<SetQueue> queues =
        setup.queues().values().stream()
            .filter(set -> !readableQueue(state, caller, set.queue()).equals(Optional.of(set)))
            .toList();
    return new ApplySetup(
        setup.scope(),
        setup.scope().hashOf(state),
        revokes ? Command.SetupMode.REVOKING : Command.SetupMode.STRICT,
        policies,
        ruleChanges(state, setup, deletes),
        folders(state, setup, queues),
        queues,
        List.of());
  }

  private static List<Command.OfPolicy> policyChanges(State state, Setup setup, boolean deletes) {
    var changes = new ArrayList<Command.OfPolicy>();
    setup
        .policies()
        .forEach(
            (path, grants) -> {
              if (!hasPolicy(state, path, grants)) {
                changes.add(new Command.SetPolicy(path, grants.toAcl()));
              }
            });
    for (Policy stored : setup.scope().policiesIn(state)) {
      if (deletes && !setup.policies().containsKey(stored.path())) {
        changes.add(new Command.RemovePolicy(stored.path()));
      }
    }
    return changes;
  }

  private static boolean hasPolicy(State state, ZPath path, Grants grants) {
    return state.policies().at(path) instanceof Policy stored
        && Grants.of(stored.grants()).equals(grants);
  }

  private static List<Command.OfRules> ruleChanges(State state, Setup setup, boolean deletes) {
    var desired = new TreeMap<ZPath, List<Rule>>(ZPath.DEPTH_FIRST);
    if (deletes) {
      setup.scope().rulesIn(state).keySet().forEach(path -> desired.put(path, List.of()));
    }
    desired.putAll(setup.rules());
    var changes = new ArrayList<Command.OfRules>();
    desired.forEach(
        (path, rules) -> {
          var scope = new RuleScope.Subtree(path);
          List<Rule> stored = state.rules().listAt(scope);
          if (!onlyIn(rules, stored).isEmpty() || !onlyIn(stored, rules).isEmpty()) {
            changes.add(
                rules.isEmpty()
                    ? new Command.RemoveRules(scope)
                    : new Command.SetRules(scope, rules));
          }
        });
    return changes;
  }

  /**
   * Returns the fields of the rules that {@code others} lack. The order of fields does not count.
   */
  static List<JsonNode> onlyIn(List<Rule> rules, List<Rule> others) {
    if (rules.equals(others)) {
      return List.of();
    }
    List<JsonNode> known = others.stream().map(RuleDocuments::withoutDefaults).toList();
    return rules.stream()
        .map(RuleDocuments::withoutDefaults)
        .filter(rule -> known.stream().noneMatch(other -> rule.equals(BY_VALUE, other)))
        .toList();
  }

  private static boolean isSameNumber(JsonNode a, JsonNode b) {
    return (a.isFloatingPointNumber() || b.isFloatingPointNumber())
        && a.numberValue().doubleValue() == b.numberValue().doubleValue();
  }

  /** Returns the stored settings of a queue, or their defaults, if the caller may read them. */
  static Optional<SetQueue> readableQueue(State state, List<Identity> caller, ZPath path) {
    CallerView view = CallerView.of(state, caller);
    if (view.isDenied(path)) {
      return Optional.empty();
    }
    ItemQueue.Config config =
        view.find(path) instanceof Znode node
            ? ItemQueue.Config.of(path, node, state.level())
            : ItemQueue.Config.DEFAULT;
    return Optional.of(
        new SetQueue(path, config.maxAttempts(), config.deadLetterQueue(), config.maxItems()));
  }

  static boolean hasSettings(SetQueue set) {
    return !set.equals(new SetQueue(set.queue(), 0, null, ItemQueue.Config.DEFAULT_MAX_ITEMS));
  }

  /**
   * Returns the creations of the missing paths. Those that {@code queues} need are first, so that
   * no other takes their place in a quota.
   */
  private static List<Command.Create> folders(
      State state, Setup setup, Collection<SetQueue> queues) {
    var needed = new TreeSet<ZPath>(ZPath.DEPTH_FIRST);
    queues.forEach(set -> needed.addAll(set.paths()));
    Predicate<ZPath> isNeeded =
        path -> needed.ceiling(path) instanceof ZPath next && next.isWithin(path);
    return Stream.concat(needed.stream(), setup.paths().stream())
        .distinct()
        .filter(path -> state.find(path) == null && !SetupReader.hasWildcard(path))
        .sorted(Comparator.comparing(isNeeded.negate()::test).thenComparing(ZPath.DEPTH_FIRST))
        .map(path -> folder(path, setup))
        .toList();
  }

  /** A path with grants is open, so that its policy alone decides. Any other inherits its ACL. */
  private static Command.Create folder(ZPath path, Setup setup) {
    return new Command.Create(
        path.parent(),
        path.name(),
        Command.Naming.EXACT,
        Bytes.EMPTY,
        FolderType.CONTENT_TYPE,
        setup.policies().containsKey(path) ? Acl.OPEN : Acl.UNSPECIFIED,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }
}
