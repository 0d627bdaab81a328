package io.quorate.server.access;

import io.quorate.server.access.GainReport.Kind;
import io.quorate.state.Command;
import io.quorate.state.Policies;
import io.quorate.state.Readers;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.ScopedRule;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the gains of a setup that no grant of it asks for, in one pass over the data. Not
 * thread-safe; an instance serves one call.
 *
 * <ul>
 *   <li>The removal of a policy must give no reader to a value, or to an old value that is secret.
 *   <li>A change of rules must unmask no value, current or old.
 *   <li>A change of a policy must pass the {@link DeletedValueCheck}.
 * </ul>
 */
public final class SetupGains {
  private final State before;
  private final State after;
  private final DeletedValueCheck deletedValueCheck;
  private final GrantVisibility visibility;
  private final ReaderComparison comparison = new ReaderComparison();

  // The changes that can cause a gain, by path.
  private final Map<ZPath, Command> policyChanges = new HashMap<>();
  private final Map<RuleScope, Command> ruleChanges = new HashMap<>();

  private final Map<Command, GainTally> tallies = new IdentityHashMap<>();

  private SetupGains(State before, State after, List<Identity> author, DeletedValueCheck check) {
    this.before = before;
    this.after = after;
    this.deletedValueCheck = check;
    this.visibility = new GrantVisibility(before, after, author);
  }

  /** Returns the gains of each change that has any. The keys are compared by identity. */
  public static Map<Command, GainReport> of(
      State before,
      State after,
      Command.ApplySetup setup,
      List<Identity> author,
      DeletedValueCheck check) {
    return new SetupGains(before, after, author, check).search(setup);
  }

  private Map<Command, GainReport> search(Command.ApplySetup setup) {
    setup.policies().stream()
        .filter(this::mayWiden)
        .forEach(change -> policyChanges.put(change.path(), change));
    setup.rules().stream()
        .filter(this::replacesSecretRule)
        .forEach(change -> ruleChanges.put(change.scope(), change));
    var paths = new ArrayList<>(policyChanges.keySet());
    ruleChanges.values().forEach(change -> paths.add(Objects.requireNonNull(change.path())));
    if (!paths.isEmpty()) {
      var scope = new SetupScope(paths);
      scope.forEachZnode(before, this::compareCurrent);
      compareOldValues(scope);
      compareKeys();
    }
    boolean isComplete = !comparison.isExhausted();
    if (!isComplete) {
      policyChanges.values().stream()
          .filter(Command.RemovePolicy.class::isInstance)
          .forEach(this::tallyOf);
    }
    var reports = new IdentityHashMap<Command, GainReport>();
    tallies.forEach((change, tally) -> reports.put(change, tally.report(isComplete)));
    return reports;
  }

  private boolean mayWiden(Command.OfPolicy change) {
    return change instanceof Command.RemovePolicy
        ? !admittedAt(change.path()).isEmpty() || comparison.isExhausted()
        : DeletedValueCheck.mayBePublishedBy(
            before, after, new AccessChange.OfPolicy(change.path()));
  }

  private List<List<Identity>> admittedAt(ZPath path) {
    return comparison.gained(Readers.ofPolicy(before, path), Readers.ofPolicy(after, path));
  }

  private boolean replacesSecretRule(Command.OfRules change) {
    return before.rules().at(change.scope()) instanceof RuleSet old
        && old.rules().stream().anyMatch(Rule::secret);
  }

  private void compareCurrent(ZPath path, Znode node) {
    if (RecipeZnodes.Content.of(node) == RecipeZnodes.Content.VALUE) {
      checkMasking(path);
      if (policyChangeAt(path) instanceof Command.RemovePolicy removal) {
        Readers previous = Readers.ofCurrent(before, path, node);
        add(removal, path, Kind.ZNODE, previous, Readers.ofCurrent(after, path, node));
      }
    }
  }

  private void compareOldValues(SetupScope scope) {
    OldValues.forEachZnode(
        before,
        scope.roots().size() == 1 ? scope.roots().getFirst() : ZPath.ROOT,
        old -> {
          boolean isCurrent =
              before.find(old.path()) instanceof Znode node && node.hasSameValueAs(old.node());
          if (!isCurrent && scope.covers(old.path())) {
            compareOld(old);
          }
          return true;
        });
  }

  private void compareOld(OldValues.Version old) {
    if (RecipeZnodes.Content.of(old.node()) != RecipeZnodes.Content.VALUE) {
      return;
    }
    ZPath path = old.path();
    checkMasking(path);
    Command change = policyChangeAt(path);
    if (change instanceof Command.RemovePolicy && before.rules().isSecret(path)) {
      Readers previous = old.readersIn(before, before.history());
      add(change, path, Kind.OLD_ZNODE, previous, old.readersIn(after, before.history()));
    } else if (change != null && deletedValueCheck.isPublished(old, before, after)) {
      tallyOf(change).add(List.of(), Kind.OLD_ZNODE, 1);
    }
  }

  /** The policy of the root governs etcd's keys while its authentication is disabled. */
  private void compareKeys() {
    int keyCount = after.keys().accounts().enabled() ? 0 : after.keys().keys().size();
    if (keyCount > 0 && policyChanges.get(ZPath.ROOT) instanceof Command.RemovePolicy removal) {
      admittedAt(ZPath.ROOT).forEach(gain -> tallyOf(removal).add(gain, Kind.KEY, keyCount));
    }
  }

  private void checkMasking(ZPath path) {
    if (ruleChanges.isEmpty() || after.rules().isSecret(path)) {
      return;
    }
    for (ScopedRule scoped : before.rules().matching(path)) {
      if (scoped.rule().secret() && ruleChanges.get(scoped.scope()) instanceof Command change) {
        tallyOf(change).addUnmasked();
      }
    }
  }

  /** Returns the change of the deeper of the old and the new policy at {@code path}, or null. */
  private @Nullable Command policyChangeAt(ZPath path) {
    return Stream.of(before, after)
        .flatMap(state -> Stream.ofNullable(state.policies().nearest(path)))
        .map(Policies.Policy::path)
        .max(ZPath.DEPTH_FIRST)
        .map(policyChanges::get)
        .orElse(null);
  }

  private void add(Command change, ZPath path, Kind kind, Readers previous, Readers readers) {
    for (List<Identity> gain : comparison.gained(previous, readers)) {
      if (gain.isEmpty() || visibility.seesGrantsAt(path, readers)) {
        tallyOf(change).add(gain, kind, 1);
      } else {
        tallyOf(change).addUnlisted(kind);
      }
    }
  }

  private GainTally tallyOf(Command change) {
    return tallies.computeIfAbsent(change, absent -> new GainTally());
  }
}
