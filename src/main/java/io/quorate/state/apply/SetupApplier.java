package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Applies one {@link Command.ApplySetup} through the appliers of policies, rules and queues. The
 * old policies authorize its policies and rules, and the new ones its folders and queues. Not
 * thread-safe.
 */
final class SetupApplier {
  /** The {@link WorkBudget} cost of a part that can be rolled back alone. */
  private static final int UNITS_PER_PART = 32;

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
    Outcome outcome = applyChanges();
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

  private Outcome applyChanges() {
    var rules = new RuleApplier(context, draft);
    Rules changedRules = setup.appliedTo(draft.rules);
    if (rules.checkLimits(changedRules, null) instanceof Rejected rejection) {
      return rejection;
    }
    omitAllIfAny(setup.rules(), rules.applyAll(setup.rules(), changedRules));
    if (new PolicyApplier(context, draft).applyAll(setup.policies())
        instanceof Rejected rejection) {
      return rejection;
    }
    for (Command.Create folder : setup.folders()) {
      if (context.applyPart(part -> create(part, folder)) instanceof Rejected rejection) {
        omitted.put(folder, rejection);
      }
    }
    context.applyPart(this::configureQueues);
    return outcome();
  }

  private void omitAllIfAny(List<? extends Command> changes, Map<Command, Rejected> rejections) {
    if (!rejections.isEmpty()) {
      changes.forEach(change -> omitted.put(change, Command.ApplySetup.OMITTED_WITH_OTHERS));
      omitted.putAll(rejections);
    }
  }

  private static Outcome create(CommandContext part, Command.Create folder) {
    Rejected rejection = charge(part);
    if (rejection == null) {
      rejection = znodesOf(part).createFolder(folder.path(), folder.acl());
    }
    return rejection == null ? Outcome.DONE : rejection;
  }

  /** A dead-letter queue has one source, so its old source releases it first. */
  private Outcome configureQueues(CommandContext all) {
    var sources = new TreeMap<ZPath, ZPath>();
    for (Command.SetQueue set : setup.queues()) {
      if (set.deadLetterQueue() instanceof ZPath dead) {
        sources.put(dead, set.queue());
      }
    }
    var queues = new QueueConfigurer(all, znodesOf(all));
    for (Command.SetQueue set : setup.queues()) {
      ZPath dead = queues.configOf(set.queue()).deadLetterQueue();
      if (dead != null && !sources.getOrDefault(dead, set.queue()).equals(set.queue())) {
        var release = new Command.SetQueue(set.queue(), 0, null, set.maxItems());
        all.applyPart(part -> configure(part, release)); // if it fails, so does the new source
      }
    }
    var rejections = new IdentityHashMap<Command, Rejected>();
    for (Command.SetQueue set : setup.queues()) {
      if (all.applyPart(part -> configure(part, set)) instanceof Rejected rejection) {
        rejections.put(set, rejection);
      }
    }
    omitAllIfAny(setup.queues(), rejections);
    return rejections.isEmpty() ? Outcome.DONE : Command.ApplySetup.OMITTED_WITH_OTHERS;
  }

  /** Narrows no ACL of a dead-letter queue, since that would defeat the grants of the setup. */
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
    if (outcome.isRejection() || dead == null || before == null || before.isReapable()) {
      return outcome;
    }
    return before.acl().equals(part.existing(dead).acl())
        ? outcome
        : QueueConfigurer.tooOpen(set.queue(), dead);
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
      if (rejection != null && rejectsSetup(change, rejection)) {
        return new Outcome.MultiRejected(true, results.size(), changes.size(), rejection);
      }
      results.add(rejection == null ? Outcome.DONE : rejection);
    }
    return new Outcome.MultiResult(true, results);
  }

  private boolean rejectsSetup(Command change, Rejected rejection) {
    boolean isFolderOverQuota =
        change instanceof Command.Create && rejection.code() == ErrorCode.QUOTAEXCEEDED;
    return setup.mode() == Command.SetupMode.STRICT
        && !isFolderOverQuota
        && !rejection.equals(Command.ApplySetup.OMITTED_WITH_OTHERS);
  }
}
