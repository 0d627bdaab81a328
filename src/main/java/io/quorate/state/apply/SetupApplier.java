package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Policies;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies one {@link Command.ApplySetup} through the appliers of policies, rules and queues. The
 * old policies authorize its policies and rules, and the new ones its folders and queues. Not
 * thread-safe.
 */
final class SetupApplier {
  /** The {@link WorkBudget} cost of a part that can be rolled back alone. */
  private static final int UNITS_PER_PART = 32;

  /** The schemes that can name one client. The later an entry, the fewer clients share an ID. */
  private static final List<String> SCHEMES = List.of("ip", "x509", "sasl", "digest", "jwt");

  private final CommandContext context;
  private final StateDraft draft;
  private final Command.ApplySetup setup;
  private final Map<Command, Rejected> omitted = new IdentityHashMap<>();

  SetupApplier(CommandContext context, StateDraft draft, Command.ApplySetup setup) {
    this.context = context;
    this.draft = draft;
    this.setup = setup;
  }

  Outcome apply() {
    State before = draft.state();
    Rejected rejection = validate(before);
    if (rejection != null) {
      return rejection;
    }
    List<Command> changes = setup.changes();
    setup.withheld().forEach(index -> omitted.put(changes.get(index), Command.ApplySetup.WITHHELD));
    Outcome outcome = applyChanges(before);
    if (outcome.isRejection()) {
      draft.policies = before.policies();
      draft.rules = before.rules();
      draft.kept = before.kept();
      draft.quotaUsage = before.quotaUsage();
    }
    return outcome;
  }

  private @Nullable Rejected validate(State before) {
    var paths = new ArrayList<>(setup.scope().roots());
    setup.policies().forEach(change -> paths.add(change.path()));
    for (ZPath path : paths) {
      context.spend(CommandContext.costOf(path));
      if (!SetupScope.mayAdminister(before, context.author().identities(), path, setup.mode())) {
        return Rejections.noAuth(path, "administer");
      }
    }
    return setup.scope().hashOf(before) == setup.expectedHash()
        ? null
        : new Rejected(
            ErrorCode.BADVERSION, null, "the policies or rules have changed; plan again", true);
  }

  private Outcome applyChanges(State before) {
    Policies target = before.policies().withAll(setup.policies());
    for (Command.OfPolicy change : setup.policies()) {
      if (!before.isAllowedAt(Acl.ADMIN, context.author().identities(), change.path())
          && grantsMore(target, draft.policies, change.path())) {
        omitted.put(change, Rejections.noAuth(change.path(), "administer"));
      }
    }
    var rules = new SetupRuleApplier(context, draft, setup.rules(), omitted);
    if (rules.apply() instanceof Rejected rejection) {
      return rejection;
    }
    if (applyPolicies(target) instanceof Rejected rejection) {
      return rejection;
    }
    setup.folders().forEach(folder -> applyPart(context, folder, part -> create(part, folder)));
    configureQueues();
    return outcome();
  }

  private static boolean grantsMore(Policies policies, Policies others, ZPath path) {
    return !policies.grantsAt(path).isWithin(others.grantsAt(path));
  }

  private boolean isAnyOmitted(List<? extends Command> changes) {
    return changes.stream().anyMatch(omitted::containsKey);
  }

  /** The removal of a policy relies on the policy above, so it is omitted if that falls short. */
  private Outcome applyPolicies(Policies target) {
    if (isAnyOmitted(setup.policies())) {
      Policies partial = draft.policies.withAll(policyChanges(target));
      for (Command.OfPolicy change : setup.policies()) {
        if (change instanceof Command.RemovePolicy && grantsMore(target, partial, change.path())) {
          omitted.putIfAbsent(change, Command.ApplySetup.OMITTED_WITH_OTHERS);
        }
      }
    }
    return new PolicyApplier(context, draft).applyAll(policyChanges(target));
  }

  /** A policy whose change is omitted still loses what it must lose. */
  private List<Command.OfPolicy> policyChanges(Policies target) {
    var changes = new ArrayList<Command.OfPolicy>();
    for (Command.OfPolicy change : setup.policies()) {
      if (!omitted.containsKey(change)) {
        changes.add(change);
        continue;
      }
      ZPath path = change.path();
      Acl old = draft.policies.grantsAt(path);
      Acl common = commonGrants(old, target.grantsAt(path));
      if (draft.policies.at(path) == null || !old.isWithin(common)) {
        changes.add(new Command.SetPolicy(path, common));
      }
    }
    return changes;
  }

  /**
   * Returns what both grant. Only the author's groups are known, so only the author keeps a
   * permission that they grant under different names.
   */
  private Acl commonGrants(Acl old, Acl target) {
    Acl common = old.intersect(target);
    List<Identity> author = context.author().identities();
    int missing = 0;
    for (int perm = Acl.READ; perm <= Acl.ADMIN; perm <<= 1) {
      if (old.allows(perm, author) && target.allows(perm, author) && !common.allows(perm, author)) {
        missing |= perm;
      }
    }
    if (missing == 0) {
      return common;
    }
    Identity own =
        Collections.max(author, Comparator.comparing(who -> SCHEMES.indexOf(who.scheme())));
    var entries = new ArrayList<>(common.entries());
    entries.add(new Acl.Entry(missing, own.scheme(), own.id()));
    return new Acl(entries);
  }

  private void applyPart(
      CommandContext whole, Command change, Function<CommandContext, Outcome> applier) {
    if (!omitted.containsKey(change) && whole.applyPart(applier) instanceof Rejected rejection) {
      omitted.put(change, rejection);
    }
  }

  private static Outcome create(CommandContext part, Command.Create folder) {
    Rejected rejection = charge(part);
    if (rejection == null) {
      rejection = znodesOf(part).createFolder(folder.path(), folder.acl());
    }
    return rejection == null ? Outcome.DONE : rejection;
  }

  /**
   * A dead-letter queue has one source, so its old source releases it first. The queues that pass
   * one on change together.
   */
  private void configureQueues() {
    var takers = new TreeMap<ZPath, Command.SetQueue>();
    for (Command.SetQueue set : setup.queues()) {
      if (set.deadLetterQueue() instanceof ZPath dead) {
        takers.put(dead, set);
      }
    }
    var queues = new QueueConfigurer(context, znodesOf(context));
    var releases = new ArrayList<Command.SetQueue>();
    var coupled = new LinkedHashSet<Command.SetQueue>();
    for (Command.SetQueue set : setup.queues()) {
      if (queues.configOf(set.queue()).deadLetterQueue() instanceof ZPath dead
          && takers.get(dead) instanceof Command.SetQueue taker
          && !taker.equals(set)) {
        releases.add(new Command.SetQueue(set.queue(), 0, null, set.maxItems()));
        coupled.addAll(List.of(set, taker));
      }
    }
    if (context.applyPart(all -> handOver(all, releases, List.copyOf(coupled))).isRejection()) {
      coupled.forEach(set -> omitted.putIfAbsent(set, Command.ApplySetup.OMITTED_WITH_OTHERS));
    }
    setup.queues().stream()
        .filter(set -> !coupled.contains(set))
        .forEach(set -> applyPart(context, set, part -> configure(part, set)));
  }

  /** If a release fails, so does the queue that takes its dead-letter queue. */
  private Outcome handOver(
      CommandContext all, List<Command.SetQueue> releases, List<Command.SetQueue> changes) {
    releases.forEach(release -> all.applyPart(part -> configure(part, release)));
    changes.forEach(set -> applyPart(all, set, part -> configure(part, set)));
    return isAnyOmitted(changes) ? Command.ApplySetup.OMITTED_WITH_OTHERS : Outcome.DONE;
  }

  /** Narrows no ACL of a dead-letter queue, since that would override the grants of the setup. */
  private static Outcome configure(CommandContext part, Command.SetQueue set) {
    var queues = new QueueConfigurer(part, znodesOf(part));
    Rejected rejection = charge(part);
    if (rejection == null) {
      rejection = queues.authorize(set.queue(), Acl.READ, "read the settings of");
    }
    if (rejection != null) {
      return rejection;
    }
    ZPath dead = set.deadLetterQueue();
    Znode before = dead == null ? null : part.find(dead);
    Outcome outcome = RuleGuard.applyRecipe(part, set, () -> queues.configure(set));
    if (!outcome.isRejection()
        && dead != null
        && before != null
        && !before.isReapable()
        && !before.acl().equals(part.existing(dead).acl())) {
      return QueueConfigurer.tooOpen(set.queue(), dead);
    }
    return outcome;
  }

  private static @Nullable Rejected charge(CommandContext part) {
    part.spend(UNITS_PER_PART);
    return part.checkBudget();
  }

  private static ZnodeApplier znodesOf(CommandContext part) {
    return new ZnodeApplier(part, new PreconditionChecker(part));
  }

  private Outcome outcome() {
    List<Command> changes = setup.changes();
    var results = new ArrayList<Outcome>(changes.size());
    for (Command change : changes) {
      Rejected rejection = omitted.get(change);
      if (rejection != null
          && rejection.code() == ErrorCode.TOOLARGE
          && draft.budget.exceedsEntryLimit()) {
        rejection = Command.ApplySetup.OVER_BUDGET;
      }
      if (rejection != null && rejectsSetup(change, rejection)) {
        return new Outcome.MultiRejected(true, results.size(), changes.size(), rejection);
      }
      results.add(rejection == null ? Outcome.DONE : rejection);
    }
    return new Outcome.MultiResult(true, results);
  }

  private boolean rejectsSetup(Command change, Rejected rejection) {
    return setup.mode() == Command.SetupMode.STRICT
        && !Command.ApplySetup.isSkippedFolder(change, rejection)
        && !rejection.equals(Command.ApplySetup.OMITTED_WITH_OTHERS);
  }
}
