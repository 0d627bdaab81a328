package io.quorate.state.apply;

import io.quorate.state.ApplyResult;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine.CommandResult;
import io.quorate.state.tree.ZPath;
import java.util.Optional;

/**
 * Applies the requests for locks and groups that have an idempotency key. Such a request is
 * evaluated again until it is granted, and never creates a lock node after that. A duplicate leaves
 * the data of an existing lock node alone, because a later request may have changed it. Stateless.
 *
 * <p>A waiter is granted by another client's command, so recording its grant takes a further log
 * entry. A sequenced key avoids that: it counts as granted once it has a lock node, whose fencing
 * token is then known. Its client starts again with a new key if that node is lost. A final
 * rejection also consumes such a key, since a delayed duplicate could otherwise take the lock in a
 * new session that no client closes.
 */
final class KeyedGrants {
  private KeyedGrants() {}

  static boolean isEntry(Command command) {
    Command unguarded = CommandTraversal.unguarded(command);
    return unguarded instanceof Command.Enter || unguarded instanceof Command.EnterOnce;
  }

  /** Applies a request that has not been granted, and records its effect on the key. */
  static CommandResult apply(
      StateDraft draft, Submission submission, Submission.IdempotencyKey key, boolean isSequenced) {
    boolean wasQueued = draft.idempotencyCache.hasWaiter(key);
    boolean onlyReports = wasQueued && lockNode(draft, submission).isPresent();
    Command command = onlyReports ? withoutData(submission.command()) : submission.command();
    CommandResult result = CommandDispatcher.dispatch(draft, withCommand(submission, command));
    LockNode node =
        result.result().outcome().isRejection() ? null : lockNode(draft, submission).orElse(null);
    IdempotencyCache cache = draft.idempotencyCache;
    int maxCount = IdempotencyCache.maxGrants(draft.settings, draft.level);
    boolean isConsumedWhenQueued = isSequenced && draft.level >= FormatLevel.CONSUMED_WHEN_QUEUED;
    if (isConsumedWhenQueued
        && result.result().outcome() instanceof Outcome.Rejected rejected
        && isFinal(rejected.code(), submission.command())) {
      draft.idempotencyCache = cache.withRejection(key, rejected.code(), maxCount, draft.timeMs);
    }
    if (node == null) {
      return result;
    }
    if (isConsumedWhenQueued || isGranted(draft, submission, node)) {
      draft.idempotencyCache = cache.withGrant(key, node.fencingToken(), maxCount, draft.timeMs);
    } else if (draft.level >= FormatLevel.READ_ONLY_REPLAYS && !wasQueued && hasData(submission)) {
      draft.idempotencyCache = cache.withWaiter(key, maxCount, draft.timeMs);
    }
    return result;
  }

  /**
   * Whether neither the member nor the client submits the request again, although it could succeed
   * later. A request without permission must not occupy the cache.
   */
  private static boolean isFinal(ErrorCode code, Command entry) {
    return switch (code) {
      case CONFLICT, DONE, QUOTAEXCEEDED -> true;
      // The member submits a waiting request for a periodic lock again after each release.
      case LOCKED -> CommandTraversal.unguarded(entry) instanceof Command.Enter;
      default -> false;
    };
  }

  /** Reports the lock node while the request's grant is held, and otherwise rejects the request. */
  static CommandResult replay(
      StateDraft draft, Submission submission, Submission.IdempotencyKey key, long fencingToken) {
    boolean isHeld =
        lockNode(draft, submission).filter(node -> node.fencingToken() == fencingToken).isPresent();
    if (isHeld && draft.level < FormatLevel.READ_ONLY_REPLAYS) {
      return CommandDispatcher.dispatch(draft, submission);
    }
    if (isHeld) {
      // As for a cached result, the conditions were checked when the request was applied.
      Command lookup = withoutData(CommandTraversal.unguarded(submission.command()));
      return CommandDispatcher.dispatch(draft, withCommand(submission, lookup));
    }
    var context = new CommandContext(draft, submission.author());
    Outcome outcome = new SessionApplier(context).validateAuthor();
    if (outcome == null) {
      Optional<ErrorCode> rejection = draft.idempotencyCache.findRejection(key);
      String history =
          rejection.isPresent()
              ? "was rejected with this error"
              : "was granted, and its lock node has been deleted since";
      outcome =
          Outcome.Rejected.of(
              rejection.orElse(ErrorCode.NOTHELD),
              lockPath(submission),
              "the request with this Idempotency-Key "
                  + history
                  + "; use a new key to acquire or join again");
    }
    return new CommandResult(new ApplyResult(outcome, draft.zxid), null, true);
  }

  /** A candidate has joined its group even if it does not lead. */
  private static boolean isGranted(StateDraft draft, Submission submission, LockNode node) {
    return node.mode().equals(LockNode.Mode.LATCH)
        || new CommandContext(draft, submission.author())
            .waitQueue(node.lockPath())
            .isGranted(node);
  }

  private static boolean hasData(Submission submission) {
    return !withoutData(submission.command()).equals(submission.command());
  }

  private static Submission withCommand(Submission submission, Command command) {
    return new Submission(
        submission.author(),
        submission.idempotencyKey(),
        command,
        submission.rulesVersion(),
        submission.invalidValues());
  }

  /** Returns the entry that has the same checks, and only finds an existing lock node. */
  private static Command withoutData(Command entry) {
    return switch (entry) {
      case Command.Guarded guarded ->
          new Command.Guarded(guarded.conditions(), withoutData(guarded.command()));
      case Command.Enter enter ->
          new Command.Enter(enter.lockPath(), enter.mode(), null, null, enter.waitMode());
      case Command.EnterOnce once -> new Command.EnterOnce(once.lockPath(), null, once.periodMs());
      default -> throw new IllegalArgumentException("not an entry: " + entry);
    };
  }

  private static Optional<LockNode> lockNode(StateDraft draft, Submission submission) {
    var context = new CommandContext(draft, submission.author());
    return Optional.ofNullable(context.authorLockNode(lockPath(submission)))
        .map(path -> LockNode.of(path, context.existing(path).czxid()));
  }

  private static ZPath lockPath(Submission submission) {
    return ((Command.OfWaitQueue) CommandTraversal.unguarded(submission.command())).lockPath();
  }
}
