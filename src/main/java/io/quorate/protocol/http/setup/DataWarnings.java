package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.rules.ExistingValueCheck;
import io.quorate.protocol.http.setup.SetupSchemas.Warning;
import io.quorate.server.rules.ValueValidator;
import io.quorate.state.Command;
import io.quorate.state.Policies.Policy;
import io.quorate.state.State;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the stored data that a planned setup does not suit. The permissions before the setup decide
 * what it reveals. Not thread-safe.
 */
final class DataWarnings {
  /** The limit on the paths in a warning, and on the warnings of one kind. */
  static final int MAX_LISTED = 50;

  private final Setup setup;
  private final State before;
  private final State after;
  private final List<Identity> caller;
  private final List<Warning> warnings = new ArrayList<>();

  private DataWarnings(Setup setup, State before, State after, List<Identity> caller) {
    this.before = before;
    this.setup = setup;
    this.after = after;
    this.caller = caller;
  }

  static List<Warning> of(
      Setup setup,
      State before,
      SetupPreview plan,
      List<Identity> caller,
      ValueValidator validator) {
    var found = new DataWarnings(setup, before, plan.after(), caller);
    RequestWork.compute(plan.after().tree().weightBytes(), found::scan);
    found.checkRules(plan.command().rules(), validator);
    return found.warnings;
  }

  private void add(ZPath path, String detail) {
    warnings.add(new Warning(detail, setup.pointerTo(path)));
  }

  private DataWarnings scan() {
    setup
        .scope()
        .forEachZnode(
            after,
            (path, node) -> {
              if (!node.acl().equals(Acl.OPEN) && warnings.size() < MAX_LISTED) {
                checkAcl(path, node.acl());
              }
            });
    return this;
  }

  /** Names only the topmost of the znodes whose ACLs deny the same. */
  private void checkAcl(ZPath path, Acl acl) {
    if (!(after.policies().nearest(path) instanceof Policy policy)
        || !(setup.policies().get(policy.path()) instanceof Grants grants)) {
      return;
    }
    boolean isLikeParent =
        !path.equals(policy.path())
            && after.find(path.parent()) instanceof Znode parent
            && parent.acl().equals(acl);
    Grants denied = isLikeParent ? Grants.NONE : grants.minus(Grants.of(acl));
    if (!denied.isEmpty() && before.mayListPolicy(caller, path)) {
      add(
          path,
          "the ACL of %s overrides a grant: %s; change it with quorate acl"
              .formatted(path, String.join("; ", denied.describe("%s is denied %s"))));
    }
  }

  private void checkRules(List<Command.OfRules> changes, ValueValidator validator) {
    long deadlineNanos = System.nanoTime() + ExistingValueCheck.MAX_DURATION.toNanos();
    for (Command.OfRules change : changes) {
      ZPath path = SetupPlanner.pathOf(change);
      if (System.nanoTime() - deadlineNanos > 0) {
        add(path, "not all existing values were checked against the rules");
        return;
      }
      var existing =
          ExistingValueCheck.run(validator, before, caller, after.rules(), change.scope());
      if (existing.invalidCount() > 0) {
        add(
            path,
            "existing values that violate the rules of %s: %d, such as %s; they stay"
                .formatted(path, existing.invalidCount(), existing.invalid().getFirst().path()));
      }
      if (after.rules().at(change.scope()) instanceof RuleSet set && exceedsQuota(set)) {
        add(path, "the data at " + path + " exceeds its quota; it stays, but cannot grow");
      }
    }
  }

  private boolean exceedsQuota(RuleSet set) {
    Quota quota = set.quota();
    Usage usage = quota.hasLimit() ? after.quotaUsage().of(set) : Usage.ZERO;
    return quota.isCountExceededBy(usage) || quota.isSizeExceededBy(usage);
  }
}
