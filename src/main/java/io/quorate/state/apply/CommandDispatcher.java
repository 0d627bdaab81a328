package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.HiddenPaths;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyStepApplier;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;

/**
 * Routes one command to its applier, and executes the compound commands: multis, transactions and
 * guarded commands. {@link StateMachine} uses one instance per command.
 */
final class CommandDispatcher {
  private final StateDraft draft;
  private final CommandContext context;
  private final PreconditionChecker preconditions;
  private final ZnodeApplier znodes;
  private final InvalidValues invalid;

  private CommandDispatcher(StateDraft draft, CommandContext context, InvalidValues invalid) {
    this.draft = draft;
    this.invalid = invalid;
    this.context = context;
    this.preconditions = new PreconditionChecker(context);
    this.znodes = new ZnodeApplier(context, preconditions);
  }

  /** Applies {@code command} to {@code draft}. A rejected command changes nothing. */
  static StateMachine.CommandResult dispatch(StateDraft draft, Author author, Command command) {
    return dispatch(draft, Submission.of(author, command));
  }

  /** Also enforces the result of the submission's validation against the rules. */
  static StateMachine.CommandResult dispatch(StateDraft draft, Submission submission) {
    Command command = submission.command();
    var context = new CommandContext(draft, submission.author());
    context.enforceLimitsOn(submission);
    Outcome rejection = new SessionApplier(context).validateAuthor();
    if (rejection == null) {
      rejection = HiddenPaths.check(draft.policies, submission);
    }
    if (rejection == null) {
      rejection = RuleGuard.checkVersion(draft.rules, submission);
    }
    if (rejection == null) {
      rejection = RuleGuard.chargeMatching(context, submission);
    }
    Outcome outcome =
        rejection == null
            ? new CommandDispatcher(draft, context, InvalidValues.of(submission, draft.rules))
                .apply(command)
            : rejection;
    if (outcome.isRejection()) {
      return context.reject(outcome);
    }
    QuotaTracker.Excess excess = context.findQuotaExcess();
    if (excess != null) {
      return context.reject(excess.rejection());
    }
    if (unwrap(command, draft.level) instanceof Command.OfCluster clusterCommand) {
      new ClusterApplier(context, draft).apply(clusterCommand);
    }
    return context.commit(outcome);
  }

  /** Strips the guards, which have already been checked, from a command. */
  private static Command unwrap(Command command, int level) {
    return command instanceof Command.Guarded guarded && level >= FormatLevel.GUARDED_SETTINGS
        ? unwrap(guarded.command(), level)
        : command;
  }

  private Outcome apply(Command command) {
    return switch (command) {
      case Command.Op op -> execute(op);
      case Command.Multi multi -> executeAll(true, multi.ops());
      case Command.Transaction transaction -> execute(transaction);
      case Command.Guarded guarded -> execute(guarded);
      case Command.Joint joint -> execute(joint);
      case Command.KeySteps steps -> execute(steps);
      case Command.Promote promote -> execute(promote);
      case Command.OfKeys keys -> new KeyApplier(context, draft, invalid).apply(keys.change());
      case Command.OfWaitQueue lockCommand ->
          RuleGuard.applyRecipe(
              context, command, () -> new LockApplier(context, znodes).apply(lockCommand));
      case Command.OfQueue queue ->
          RuleGuard.applyRecipe(
              context, command, () -> new QueueApplier(context, znodes).apply(queue));
      case Command.OfSession session -> new SessionApplier(context).apply(session);
      case Command.OfPolicy policy -> new PolicyApplier(context, draft).apply(policy);
      case Command.OfRules rules -> new RuleApplier(context, draft).apply(rules);
      case Command.ApplySetup setup -> new SetupApplier(context, draft, setup).apply();
      case Command.Purge purge -> new PurgeApplier(context, draft).apply(purge);
      case Command.OfCluster clusterCommand ->
          new ClusterApplier(context, draft).validate(clusterCommand); // dispatch applies it
      case Command.Reap reap -> znodes.reap(reap.path());
      case Command.Migrate migrate ->
          new MigrationApplier(context, draft).applyStep(migrate.step());
    };
  }

  private Outcome execute(Command.Transaction transaction) {
    return execute(transaction, true);
  }

  /**
   * Applies the keys last: if they are rejected the znodes are rolled back, and once they are
   * applied nothing can reject the command.
   */
  private Outcome execute(Command.Joint joint) {
    var keys = new KeyApplier(context, draft, invalid);
    Rejected denial = keys.authorize(joint.keys());
    if (denial != null) {
      return denial;
    }
    Outcome outcome = execute(joint.znodes(), keys.comparesHold(joint.keys().compares()));
    return outcome instanceof Outcome.MultiResult multiResult
        ? keys.applyJoint(multiResult, joint.keys())
        : outcome;
  }

  /** Applies the keys last, as for a {@link Command.Joint}. */
  private Outcome execute(Command.KeySteps command) {
    if (!context.author().equals(Author.CLUSTER)) {
      return Rejected.of(ErrorCode.NOAUTH, null, "only the cluster itself replicates keys");
    }
    Outcome outcome = executeAll(true, command.znodes());
    if (outcome.isRejection()) {
      return outcome;
    }
    var applier = new KeyStepApplier(draft.keys, context.keyContext());
    try {
      for (KeyStep step : command.steps()) {
        applier.apply(step);
      }
    } catch (KeyStepApplier.MismatchException e) {
      return Rejected.of(ErrorCode.CONFLICT, null, String.valueOf(e.getMessage()));
    } finally {
      context.spend(applier.keysScanned() / WorkBudget.VISITS_PER_UNIT);
    }
    if (applier.keys() != draft.keys) {
      draft.keys = applier.keys();
      context.consumeZxid();
    }
    return outcome;
  }

  private Outcome execute(Command.Transaction transaction, boolean keyConditionsHold) {
    boolean holds = keyConditionsHold;
    for (Command.Condition condition : transaction.conditions()) {
      context.spend(CommandContext.costOf(condition.path()));
      Rejected overBudget = context.checkBudget();
      if (overBudget != null) {
        return overBudget;
      }
      Znode node = context.find(condition.path());
      if (node != null && !preconditions.isAllowed(condition, node)) {
        return Rejections.noAuth(condition.path(), "read");
      }
      preconditions.recordCondition(condition.path(), condition.precondition());
      holds &= preconditions.check(condition.path(), node, condition.precondition()) == null;
    }
    return executeAll(holds, holds ? transaction.then() : transaction.otherwise());
  }

  private Outcome execute(Command.Promote promote) {
    context.assignZxid(Math.max(context.zxid(), promote.minZxid()), context.timeMs());
    Outcome outcome = apply(promote.removal());
    if (!outcome.isRejection()) {
      draft.kept = draft.kept.promotedAt(context.zxid());
    }
    return outcome;
  }

  private Outcome execute(Command.Guarded guarded) {
    for (Command.Condition condition : guarded.conditions()) {
      Znode node = context.find(condition.path());
      if (node != null && !preconditions.isAllowed(condition, node)) {
        return Rejections.noAuth(condition.path(), "read");
      }
      Rejected rejection = preconditions.check(condition.path(), node, condition.precondition());
      if (rejection != null) {
        return rejection;
      }
    }
    return apply(guarded.command());
  }

  private Outcome executeAll(boolean succeeded, List<Command.Op> ops) {
    context.setSavepoint();
    var results = new ArrayList<Outcome>(ops.size());
    for (Command.Op op : ops) {
      context.beginOperation(results.size());
      preconditions.recordConditionOf(op);
      Outcome result = execute(op);
      if (result instanceof Rejected rejected) {
        return new Outcome.MultiRejected(succeeded, results.size(), ops.size(), rejected);
      }
      results.add(result);
    }
    QuotaTracker.Excess excess = context.findQuotaExcess();
    return excess == null
        ? new Outcome.MultiResult(succeeded, results)
        : new Outcome.MultiRejected(
            succeeded, excess.operationIndex(), ops.size(), excess.rejection());
  }

  private Outcome execute(Command.Op op) {
    context.spend(CommandContext.costOf(op.path()));
    Rejected overBudget = context.checkBudget();
    if (overBudget != null) {
      return overBudget;
    }
    return switch (op) {
      case Command.OfZnode znode ->
          invalid.contains(op) ? executeInvalid(znode) : znodes.apply(znode);
      case Command.Count count -> new CounterApplier(context, znodes).apply(count);
      case Command.Done done -> new QueueApplier(context, znodes).complete(done);
      case Command.SetLifetime set -> execute(set);
    };
  }

  private Outcome execute(Command.SetLifetime set) {
    ZPath path = set.path();
    if (!context.author().equals(Author.CLUSTER)) {
      return Rejections.noAuth(path, "change the lifetime of");
    }
    Znode node = context.find(path);
    if (node == null) {
      return Rejections.noNode(path);
    }
    if (node.isEphemeral() || set.lifetime() instanceof Lifetime.Ephemeral) {
      return Rejected.of(ErrorCode.BADARGUMENTS, path, "an ephemeral znode keeps its lifetime");
    }
    context.replace(path, node, node.withLifetime(set.lifetime()));
    return new Outcome.Updated(path, node.stat());
  }

  private Outcome executeInvalid(Command.OfZnode op) {
    context.setSavepoint();
    Znode before = op instanceof Command.Create ? null : context.find(op.path());
    Outcome outcome = znodes.apply(op);
    Rejected rejection = outcome.isRejection() ? null : invalid.check(op, before, context);
    return rejection == null ? outcome : rejection;
  }
}
