package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.RulePermissions;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Applies the commands that set and remove {@link Rules}. */
final class RuleApplier {
  /** The {@link WorkBudget} rate for rebuilding the index of all rules. */
  private static final int RULES_PER_UNIT = 4;

  private final CommandContext context;
  private final StateDraft draft;

  /** The changes of a setup may share hundreds of enclosing rules. */
  private final Map<RuleScope, Boolean> mayAdministerByScope = new LinkedHashMap<>();

  RuleApplier(CommandContext context, StateDraft draft) {
    this.context = context;
    this.draft = draft;
  }

  Outcome apply(Command.OfRules command) {
    context.spend(draft.rules.count() / RULES_PER_UNIT);
    Rejected rejection = context.checkBudget();
    if (rejection == null) {
      rejection = authorize(command.scope());
    }
    if (rejection == null) {
      rejection = command.checkPrecondition(draft.rules);
    }
    if (rejection != null) {
      return rejection;
    }
    return switch (command) {
      case Command.SetRules set -> set(set);
      case Command.RemoveRules remove -> remove(remove);
    };
  }

  private Outcome set(Command.SetRules set) {
    Rules changed = draft.rules.with(set.scope(), set.rules());
    var keeper = new VersionKeeper(draft, changed);
    Rejected rejection = checkLimits(changed, set.path());
    if (rejection == null) {
      rejection = prepare(set, changed, keeper);
    }
    return rejection == null ? store(set.scope(), changed, keeper) : rejection;
  }

  /** Does the scans of one change of a setup. A rejection leaves the draft unchanged. */
  @Nullable Rejected scan(Command.SetRules set, Rules changed) {
    var keeper = new VersionKeeper(draft, changed);
    Rejected rejection = prepare(set, changed, keeper);
    if (rejection == null) {
      draft.kept = keeper.result();
    }
    return rejection;
  }

  /**
   * Adapts the kept versions to a setup's changes. It takes them together, so that no version is
   * dropped which the resulting rules keep.
   *
   * @param changes in depth-first order
   * @param scanned the rules that {@link #scan} was given
   * @param changed the resulting rules
   * @return the rejected changes. If there are any, the draft is unchanged
   */
  Map<Command, Rejected> adaptVersions(
      List<Command.OfRules> changes, Rules scanned, Rules changed) {
    var keeper = new VersionKeeper(draft, changed);
    List<ZPath> keeping =
        changes.stream()
            .filter(
                change ->
                    keepsVersions(draft.rules.at(change.scope()))
                        || keepsVersions(scanned.at(change.scope()))
                            != keepsVersions(changed.at(change.scope())))
            .map(change -> Objects.requireNonNull(change.path()))
            .toList();
    new SetupScope(keeping).roots().forEach(root -> keeper.trim(new RuleScope.Subtree(root)));
    var rejections = new IdentityHashMap<Command, Rejected>();
    for (Command.OfRules change : changes.reversed()) {
      updateCoverage(change.scope(), changed, keeper);
      RuleSet set = changed.at(change.scope());
      if (maxKeptBytes(set) >= maxKeptBytes(draft.rules.at(change.scope()))
          || keeper.keptBytes(change.scope()) <= maxKeptBytes(set)) {
        continue;
      }
      Rejected rejection = context.checkBudget();
      if (rejection == null) {
        rejection = enforceKeptLimit(set, keeper);
      }
      if (rejection != null) {
        rejections.put(change, rejection);
      }
    }
    if (rejections.isEmpty()) {
      draft.kept = keeper.result();
    }
    return rejections;
  }

  @Nullable Rejected checkLimits(Rules changed, @Nullable ZPath path) {
    boolean fullCapacity = context.author().identities().contains(Identity.SUPER);
    if (!changed.areWithinLimits(draft.rules, fullCapacity)) {
      return Rejected.of(
          ErrorCode.TOOLARGE,
          path,
          "rule limit exceeded: the cluster allows "
              + Rules.MAX_COUNT
              + " rules with "
              + Rules.MAX_BYTES
              + " bytes"
              + (fullCapacity ? "" : ", half of that for non-operators")
              + ": remove some, or cover several paths with one pattern");
    }
    return null;
  }

  /** Does the work that grows with the data in the scope, and changes only {@code keeper}. */
  private @Nullable Rejected prepare(Command.SetRules set, Rules changed, VersionKeeper keeper) {
    Rejected denial = authorizeKeptLimit(set, changed);
    if (denial != null) {
      return denial;
    }
    if (hasQuota(changed.at(set.scope())) && !hasQuota(draft.rules.at(set.scope()))) {
      context.chargeScan(set.scope());
      Rejected overBudget = checkBudget(set, "measure their usage");
      if (overBudget != null) {
        return overBudget;
      }
    }
    if (keepsVersions(changed.at(set.scope()))) {
      keeper.track(set.scope(), context.zxid());
      return checkBudget(set, "start keeping their versions");
    }
    return null;
  }

  /** A lower limit drops the versions of enclosing rules too, so it needs their permission. */
  private @Nullable Rejected authorizeKeptLimit(Command.SetRules set, Rules changed) {
    if (maxKeptBytes(changed.at(set.scope())) < maxKeptBytes(draft.rules.at(set.scope()))
        && set.scope() instanceof RuleScope.Subtree(ZPath root)) {
      for (RuleSet keeping : draft.rules.keepingSets(root)) {
        if (!mayAdministerByScope.computeIfAbsent(
            keeping.scope(), scope -> authorize(scope) == null)) {
          return Rejected.of(
              ErrorCode.NOAUTH,
              root,
              "a rule above "
                  + root
                  + " keeps versions, so adding or lowering maxKeptBytes needs the admin"
                  + " permission at that rule's path; ask its administrator");
        }
      }
    }
    return null;
  }

  private static long maxKeptBytes(@Nullable RuleSet set) {
    return set == null ? Quota.UNLIMITED : set.maxKeptBytes();
  }

  private @Nullable Rejected checkBudget(Command.SetRules set, String action) {
    Rejected overBudget = context.checkBudget();
    return overBudget != null && overBudget.code() == ErrorCode.TOOLARGE
        ? Rejected.of(
            ErrorCode.TOOLARGE,
            set.path(),
            "too many values exist to "
                + action
                + " in one step: set the rule on narrower paths or prefixes")
        : overBudget;
  }

  private static boolean hasQuota(@Nullable RuleSet set) {
    return set != null && set.quota().hasLimit();
  }

  private static boolean keepsVersions(@Nullable RuleSet set) {
    return set != null && set.keepsVersions();
  }

  private Outcome remove(Command.RemoveRules remove) {
    if (draft.rules.at(remove.scope()) == null) {
      return Rejected.of(
          ErrorCode.NONODE, remove.path(), "there are no rules on " + remove.scope());
    }
    Rules changed = draft.rules.without(remove.scope());
    return store(remove.scope(), changed, new VersionKeeper(draft, changed));
  }

  @Nullable Rejected authorize(RuleScope scope) {
    State state = draft.state();
    List<Identity> identities = context.author().identities();
    if (RulePermissions.mayAdminister(state, identities, scope)) {
      return null;
    }
    return switch (scope) {
      case RuleScope.Subtree subtree -> Rejections.noAuth(subtree.path(), "administer");
      case RuleScope.KeyPrefix keys ->
          Rejected.of(
              ErrorCode.NOAUTH,
              null,
              KeyPermissions.of(state, identities).denialDetail("change the rules of keys"));
    };
  }

  private Outcome store(RuleScope scope, Rules changed, VersionKeeper keeper) {
    if (keepsVersions(draft.rules.at(scope))) {
      keeper.trim(scope);
    }
    updateCoverage(scope, changed, keeper);
    Rejected rejection = enforceKeptLimit(changed.at(scope), keeper);
    if (rejection != null) {
      return rejection;
    }
    draft.kept = keeper.result();
    commit(List.of(scope), changed);
    return Outcome.DONE;
  }

  private void updateCoverage(RuleScope scope, Rules changed, VersionKeeper keeper) {
    boolean keptBefore = keepsVersions(draft.rules.at(scope));
    boolean keeps = keepsVersions(changed.at(scope));
    if (keptBefore && !keeps) {
      keeper.endCoverage(scope);
    } else if (keeps && !keptBefore && draft.level >= FormatLevel.KEPT_COVERAGE) {
      keeper.startCoverage(scope, context.zxid());
    }
  }

  /** Stores the rules, once the kept versions are adapted to them. */
  void commit(List<RuleScope> scopes, Rules changed) {
    scopes.forEach(scope -> updateQuotaUsage(draft.rules.at(scope), changed.at(scope)));
    draft.rules = changed;
    context.consumeZxid();
  }

  /** Returns a rejection if the limit cannot be reached in one command, else null. */
  private @Nullable Rejected enforceKeptLimit(@Nullable RuleSet set, VersionKeeper keeper) {
    if (set == null || keeper.keptBytes(set.scope()) <= set.maxKeptBytes()) {
      return null;
    }
    if (draft.budget.isSharedPoolExhausted() && !draft.budget.exceedsEntryLimit()) {
      return WorkBudget.EXHAUSTED;
    }
    keeper.enforceLimit(set, KeptVersions.MAX_DROPPED_VERSIONS);
    long reached = keeper.keptBytes(set.scope());
    return reached <= set.maxKeptBytes()
        ? null
        : Rejected.of(
            ErrorCode.TOOLARGE,
            set.scope() instanceof RuleScope.Subtree(ZPath root) ? root : null,
            "this limit would drop more than "
                + KeptVersions.MAX_DROPPED_VERSIONS
                + " kept versions in one step: set maxKeptBytes to "
                + reached
                + " first, then lower it again");
  }

  /** Scans the scope only if it had no quota. */
  private void updateQuotaUsage(@Nullable RuleSet before, @Nullable RuleSet after) {
    Usage known = null;
    if (before != null && hasQuota(before)) {
      known = draft.quotaUsage.of(before);
      draft.quotaUsage = draft.quotaUsage.without(before);
    }
    if (after != null && hasQuota(after)) {
      Usage usage =
          known != null ? known : Usage.ofScope(after.scope(), context.tree(), draft.keys.keys());
      draft.quotaUsage = draft.quotaUsage.with(after, usage);
    }
  }
}
