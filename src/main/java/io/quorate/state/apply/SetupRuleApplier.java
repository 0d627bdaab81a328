package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.rules.Protections;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.ZPath;
import java.util.ArrayDeque;
import java.util.Comparator;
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
  /** The znodes that are counted to order the scans: 1/8 of the work budget. */
  private static final int MAX_COUNTED = WorkBudget.SHARED_UNITS / 8 * WorkBudget.VISITS_PER_UNIT;

  /**
   * A change, with the kinds of {@link Protections} that it adds and removes.
   *
   * @param size the number of znodes below its path, up to a limit
   */
  private record Edit(
      Command.OfRules change, ZPath path, int added, int removed, boolean lowersLimit, int size) {
    /** A rule may move up or down, and a lower maxKeptBytes may count on fewer kept versions. */
    boolean dependsOn(Edit other) {
      return ((removed & other.added) != 0 || lowersLimit)
          && (path.isWithin(other.path) || other.path.isWithin(path));
    }
  }

  private final CommandContext context;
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
    this.context = context;
    this.applier = new RuleApplier(context, draft);
    this.before = draft.rules;
    this.changes = changes;
    this.omitted = omitted;
  }

  /** Returns the rejection of the whole setup, or null. */
  @Nullable Rejected apply() {
    Rules target = rulesAfter(changes);
    if (applier.checkLimits(target, null) instanceof Rejected rejection) {
      return rejection;
    }
    for (Command.OfRules change : changes) {
      if (applier.authorize(change.scope()) instanceof Rejected denial) {
        omitted.put(change, denial);
      }
    }
    List<Edit> edits = changes.stream().map(change -> editOf(change, target)).toList();
    omitDependents(edits);
    List<Command.OfRules> attempted = changes.stream().filter(this::isPending).toList();
    Rules scanned = rulesAfter(attempted);
    // A large subtree is last, so that it does not use up the work budget of the others.
    for (Edit edit : edits.stream().sorted(Comparator.comparingInt(Edit::size)).toList()) {
      if (edit.change() instanceof Command.SetRules set
          && isPending(set)
          && applier.scan(set, scanned) instanceof Rejected rejection) {
        omitted.put(set, rejection);
      }
    }
    return store(edits, attempted, scanned);
  }

  /** Each repetition has omitted further changes. */
  private @Nullable Rejected store(
      List<Edit> edits, List<Command.OfRules> attempted, Rules scanned) {
    omitDependents(edits);
    var stored = new LinkedHashMap<RuleScope, List<Rule>>();
    for (Command.OfRules change : changes) {
      List<Rule> old = oldRulesOf(change);
      List<Rule> rules =
          isPending(change) ? rulesOf(change) : Protections.withSecretsOf(rulesOf(change), old);
      if (rules.size() > RuleSet.MAX_RULES) {
        return Rejected.of(
            ErrorCode.TOOLARGE,
            change.path(),
            "the rules of "
                + change.scope()
                + " cannot change, and are too many to add the new secret rules");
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
      return store(edits, attempted, scanned);
    } else if (overLimit == null && !stored.isEmpty()) {
      applier.commit(List.copyOf(stored.keySet()), changed);
    }
    return overLimit;
  }

  private Rules rulesAfter(List<Command.OfRules> applied) {
    var byScope = new LinkedHashMap<RuleScope, List<Rule>>();
    applied.forEach(change -> byScope.put(change.scope(), rulesOf(change)));
    return before.withAll(byScope);
  }

  private Edit editOf(Command.OfRules change, Rules target) {
    ZPath path = Objects.requireNonNull(change.path());
    int size = context.tree().countBelow(path, MAX_COUNTED / changes.size());
    context.spend(size / WorkBudget.VISITS_PER_UNIT);
    return new Edit(
        change,
        path,
        Protections.onlyIn(rulesOf(change), oldRulesOf(change)),
        Protections.onlyIn(oldRulesOf(change), rulesOf(change)),
        RuleApplier.maxKeptBytes(target.at(change.scope()))
            < RuleApplier.maxKeptBytes(before.at(change.scope())),
        size);
  }

  private void omitDependents(List<Edit> edits) {
    var causes =
        new ArrayDeque<>(edits.stream().filter(edit -> !isPending(edit.change())).toList());
    while (causes.poll() instanceof Edit cause) {
      for (Edit edit : edits) {
        if (edit.dependsOn(cause) && isPending(edit.change())) {
          omitted.put(edit.change(), Command.ApplySetup.OMITTED_WITH_OTHERS);
          causes.add(edit);
        }
      }
    }
  }

  private boolean isPending(Command change) {
    return !omitted.containsKey(change);
  }

  private List<Rule> oldRulesOf(Command.OfRules change) {
    return before.at(change.scope()) instanceof RuleSet set ? set.rules() : List.of();
  }

  private static List<Rule> rulesOf(Command.OfRules change) {
    return change instanceof Command.SetRules set ? set.rules() : List.of();
  }
}
