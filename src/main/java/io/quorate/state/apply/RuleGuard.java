package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Submission;
import io.quorate.state.WrittenValue;
import io.quorate.state.history.Change;
import io.quorate.state.rules.Rules;
import io.quorate.state.rules.ScopedRule;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that no unvalidated value is written under a rule. Validation itself happens before the
 * log, so {@code apply} rejects what the proposer cannot have validated: values under a rule that
 * it had not seen, and values that are computed during {@code apply}.
 */
final class RuleGuard {
  private static final Rejected RULES_CHANGED =
      Rejected.of(
          ErrorCode.RULESCHANGED,
          null,
          "the rules changed after this write was validated; nothing was applied, try again");

  private RuleGuard() {}

  /** Returns a rejection if the submission was validated against outdated rules, else null. */
  static @Nullable Rejected checkVersion(Rules rules, Submission submission) {
    if (!submission.invalidValues().isEmpty()) {
      return rules.version() == submission.rulesVersion() ? null : RULES_CHANGED;
    }
    return rules.validationVersion() > submission.rulesVersion()
            && !submission.isReplicated()
            && WrittenValue.requiredRulesVersion(submission.command(), rules)
                > submission.rulesVersion()
        ? RULES_CHANGED
        : null;
  }

  /**
   * Charges for the patterns that {@code apply} will match against the names that the submission
   * writes. Returns a rejection if that exceeds the work budget, else null.
   */
  static @Nullable Rejected chargeMatching(CommandContext context, Submission submission) {
    Rules rules = context.rules();
    if ((!rules.keepsVersions() && submission.invalidValues().isEmpty())
        || submission.isReplicated()) {
      return null;
    }
    WrittenValue.forEach(
        submission.command(),
        value -> {
          if (value.path() != null) {
            context.spendOnMatching(value.path());
          } else if (value.key() != null) {
            context.spend(rules.matchSteps(value.key()) / WorkBudget.MATCH_STEPS_PER_UNIT);
          }
        });
    return context.checkBudget();
  }

  /**
   * Returns a rejection if a schema applies to the counter at {@code path}, else null. A decimal
   * number is valid in every format.
   */
  static @Nullable Rejected checkCounter(CommandContext context, ZPath path) {
    if (!context.rules().hasValidation()) {
      return null;
    }
    context.spendOnMatching(path);
    Rejected overBudget = context.checkBudget();
    if (overBudget != null) {
      return overBudget;
    }
    for (ScopedRule scoped : context.rules().matching(path)) {
      if (scoped.rule().schema() != null) {
        return cannotValidate(path, scoped, "a counter");
      }
    }
    return null;
  }

  /**
   * Applies a command on a lock, barrier or queue, and rejects it if it stored data to which a
   * format or schema applies. Commands that only move or delete existing data are never rejected.
   */
  static Outcome applyRecipe(CommandContext context, Command command, Supplier<Outcome> applier) {
    if (context.rules().hasSubtreeQuotas() && command.mayGrow()) {
      context.setSavepoint(); // quotas are checked after the last change
    }
    if (!context.rules().hasValidation() || !command.mayGrow()) {
      return applier.get();
    }
    context.setSavepoint();
    Outcome outcome = applier.get();
    if (outcome.isRejection()) {
      return outcome;
    }
    for (Change change : context.changes()) {
      Rejected rejection = storesData(change) ? checkRecipeData(context, change.path()) : null;
      if (rejection != null) {
        return rejection;
      }
    }
    return outcome;
  }

  private static boolean storesData(Change change) {
    Znode before = change.before();
    Znode after = change.after();
    return after != null
        && (before == null ? after.dataLength() > 0 : !before.data().equals(after.data()));
  }

  private static @Nullable Rejected checkRecipeData(CommandContext context, ZPath path) {
    if (path.isWithin(ZooKeeperQuotas.ROOT)) {
      return null;
    }
    context.spendOnMatching(path);
    Rejected overBudget = context.checkBudget();
    if (overBudget != null) {
      return overBudget;
    }
    for (ScopedRule scoped : context.rules().matching(path)) {
      if (scoped.rule().validates()) {
        return cannotValidate(path, scoped, "a lock, barrier or queue");
      }
    }
    return null;
  }

  private static Rejected cannotValidate(ZPath path, ScopedRule scoped, String recipe) {
    return Rejected.of(
        ErrorCode.INVALIDVALUE,
        path,
        "a rule on "
            + scoped.scope()
            + " validates the value of "
            + path
            + ", which is not possible for "
            + recipe
            + ": use another path, or narrow the rule's match");
  }
}
