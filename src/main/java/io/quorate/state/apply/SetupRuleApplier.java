package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.SetupScope;
import io.quorate.state.rules.Protections;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.ZPath;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules of one {@link Command.ApplySetup}. An omitted change still adds its secret
 * rules, so that no grant depends on a rule. Not thread-safe.
 */
final class SetupRuleApplier {
  private final RuleApplier applier;
  private final Rules before;
  private final List<Command.OfRules> changes;
  private final Map<Command, Rejected> omitted;

  /**
   * @param omitted has the withheld changes, and receives the other omitted ones
   */
  SetupRuleApplier(
      CommandContext context,
      StateDraft draft,
      List<Command.OfRules> changes,
      Map<Command, Rejected> omitted) {
    this.applier = new RuleApplier(context, draft);
    this.before = draft.rules;
    this.changes = changes;
    this.omitted = omitted;
  }

  /** Returns the rejection of the whole setup, or null. */
  @Nullable Rejected apply() {
    Rules target = Command.OfRules.applyAll(changes, before);
    if (applier.checkLimits(target, null) instanceof Rejected rejection) {
      return rejection;
    }
    for (Command.OfRules change : changes) {
      if (applier.authorize(change.scope()) instanceof Rejected denial) {
        omitted.put(change, denial);
      }
    }
    omitDependents();
    List<Command.OfRules> attempted = changes.stream().filter(this::isPending).toList();
    Rules scanned = Command.OfRules.applyAll(attempted, before);
    for (Command.OfRules change : attempted) {
      if (change instanceof Command.SetRules set
          && applier.scan(set, scanned) instanceof Rejected rejection) {
        omitted.put(set, rejection);
      }
    }
    return store(attempted, scanned);
  }

  /** Each repetition has omitted further changes. */
  private @Nullable Rejected store(List<Command.OfRules> attempted, Rules scanned) {
    omitDependents();
    var stored = new LinkedHashMap<RuleScope, List<Rule>>();
    for (Command.OfRules change : changes) {
      List<Rule> old = before.listAt(change.scope());
      List<Rule> rules =
          isPending(change) ? change.rules() : Protections.withSecretsOf(change.rules(), old);
      if (rules.size() > RuleSet.MAX_RULES) {
        return secretsDoNotFit(change.path(), "there are too many on " + change.scope());
      } else if (isPending(change) || !rules.equals(old)) {
        stored.put(change.scope(), rules);
      }
    }
    Rules changed = before.withAll(stored);
    Rejected overLimit = applier.checkLimits(changed, null);
    int omittedCount = omitted.size();
    if (overLimit == null) {
      omitted.putAll(applier.adaptVersions(attempted, scanned, changed));
    } else { // an omitted removal was to free capacity
      attempted.forEach(c -> omitted.putIfAbsent(c, Command.ApplySetup.OMITTED_WITH_OTHERS));
    }
    if (omitted.size() > omittedCount) {
      return store(attempted, scanned);
    } else if (overLimit != null) {
      return secretsDoNotFit(null, "the cluster's rule limit is reached");
    } else if (!stored.isEmpty()) {
      applier.commit(List.copyOf(stored.keySet()), changed);
    }
    return null;
  }

  private static Rejected secretsDoNotFit(@Nullable ZPath path, String cause) {
    return Rejected.of(
        ErrorCode.TOOLARGE,
        path,
        "rules that cannot change must still gain the new secret rules, but "
            + cause
            + ": apply the revocation by itself first");
  }

  /** A rule may move up or down, so the changes at and below a changed path go together. */
  private void omitDependents() {
    var causes = new SetupScope(pathsOf(changes.stream().filter(omitted::containsKey).toList()));
    var subtrees = new SetupScope(pathsOf(changes).stream().filter(causes::overlaps).toList());
    for (Command.OfRules change : changes) {
      if (subtrees.covers(Objects.requireNonNull(change.path()))) {
        omitted.putIfAbsent(change, Command.ApplySetup.OMITTED_WITH_OTHERS);
      }
    }
  }

  private static List<ZPath> pathsOf(List<Command.OfRules> changes) {
    return changes.stream().map(change -> Objects.requireNonNull(change.path())).toList();
  }

  private boolean isPending(Command change) {
    return !omitted.containsKey(change);
  }
}
