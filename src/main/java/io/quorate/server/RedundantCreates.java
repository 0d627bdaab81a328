package io.quorate.server;

import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.DisclosedPaths;
import io.quorate.state.ApplyResult;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.MultiRejected;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports a create that a closed cluster denied as {@code NODEEXISTS}, if the client may know that
 * the znode exists. Applications create their base znode at each start and ignore only that error,
 * but have no grant on its parent.
 *
 * <p>One rejection replaces another after apply, so the state and the format level are unaffected.
 */
final class RedundantCreates {
  private RedundantCreates() {}

  /** Returns the result that the client receives. */
  static WriteResult report(Submission submission, WriteResult result) {
    Rejected denial = Verdict.rejectionOf(result.outcome());
    State state = result.state();
    if (denial == null || denial.code() != ErrorCode.NOAUTH || !state.policies().isClosed()) {
      return result;
    }
    Command denied =
        result.outcome() instanceof MultiRejected multi
            ? deniedOp(submission, multi, state)
            : CommandTraversal.unguarded(submission.command());
    ZPath path = denied == null ? null : createdPath(denied);
    ZPath deniedAt = denial.path(); // may be that of a guard
    if (path == null || deniedAt == null || !path.isWithin(deniedAt)) {
      return result;
    }
    Znode node = state.find(path);
    if (node == null
        || node.czxid() > result.zxid()
        || !DisclosedPaths.disclosesExistence(
            CallerView.of(state, submission.author().identities()), path)) {
      return result;
    }
    var exists =
        new Rejected(ErrorCode.NODEEXISTS, path, path + " exists", denied instanceof Command.Put);
    Outcome outcome =
        result.outcome() instanceof MultiRejected multi
            ? new MultiRejected(multi.succeeded(), multi.failedIndex(), multi.count(), exists)
            : exists;
    return new WriteResult(new ApplyResult(outcome, result.zxid()), state, result.duplicate());
  }

  /**
   * Returns null if the operation might not have met the existing znode: an earlier one deletes it,
   * or its path is hidden, which denies a transaction before a branch is chosen.
   */
  private static @Nullable Command deniedOp(
      Submission submission, MultiRejected multi, State state) {
    List<List<Command.Op>> branches = CommandTraversal.branches(submission.command());
    int branch = multi.succeeded() ? 0 : 1;
    if (branch >= branches.size() || multi.failedIndex() >= branches.get(branch).size()) {
      return null;
    }
    List<Command.Op> ops = branches.get(branch);
    Command.Op denied = ops.get(multi.failedIndex());
    ZPath path = createdPath(denied);
    if (path == null || ops.stream().limit(multi.failedIndex()).anyMatch(op -> deletes(op, path))) {
      return null;
    }
    boolean alwaysRuns =
        switch (CommandTraversal.unguarded(submission.command())) {
          case Command.Multi unconditional -> true;
          case Command.Transaction transaction -> branch == 0 && transaction.conditions().isEmpty();
          default -> false;
        };
    return alwaysRuns || !state.policies().hides(submission.author().identities(), path)
        ? denied
        : null;
  }

  private static boolean deletes(Command.Op op, ZPath path) {
    return (op instanceof Command.Delete delete && path.equals(delete.path()))
        || (op instanceof Command.DeleteTree tree && path.isWithin(tree.path()));
  }

  /** Returns the path at which {@code command} requires that no znode exists, or null. */
  private static @Nullable ZPath createdPath(Command command) {
    return switch (command) {
      case Command.Create create when create.naming() == Command.Naming.EXACT -> create.path();
      case Command.Put put when put.precondition() instanceof Precondition.Absent -> put.path();
      default -> null;
    };
  }
}
