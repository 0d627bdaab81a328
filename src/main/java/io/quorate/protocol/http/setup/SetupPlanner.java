package io.quorate.protocol.http.setup;

import static java.util.Objects.requireNonNull;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.State;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.ZPath;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Dry-runs the command of one setup, and checks what apply does not: wider access and dropped
 * versions. A change that fails such a check is an error, or withheld if the setup revokes a
 * permission. Not thread-safe.
 */
final class SetupPlanner {
  /** Finds the changes that would widen access; see {@link WiderAccessGuard#checkSetup}. */
  interface AccessCheck extends Function<SetupPreview, Map<Command, Problem>> {}

  private final State state;
  private final Setup setup;
  private final WriteOptions options;
  private final boolean deletes;
  private final AccessCheck accessCheck;
  private final Map<Command, Problem> withheld = new HashMap<>();

  SetupPlanner(
      State state, Setup setup, WriteOptions options, boolean deletes, AccessCheck accessCheck) {
    this.state = state;
    this.setup = setup;
    this.options = options;
    this.deletes = deletes;
    this.accessCheck = accessCheck;
  }

  /**
   * @throws Problem if the command would be rejected
   */
  SetupPreview plan(ApplySetup command) {
    SetupPreview preview = dryRun(command);
    withheld.putAll(accessCheck.apply(preview));
    if (command.mode() == Command.SetupMode.STRICT) {
      for (Command change : command.changes()) {
        if (withheld.get(change) instanceof Problem problem) {
          throw setup.locate(problem, pathOf(change)).atZxid(state.zxid());
        }
      }
      return preview;
    }
    long dropped = deletes ? 0 : countDropped(preview);
    for (Command.OfRules change : command.rules()) {
      if (dropped > 0 && losesVersions(pathOf(change), preview.after())) {
        withheld.put(change, droppingProblem(dropped));
      }
    }
    // The checks have not seen the effect of an omitted policy or rule, so it must stay omitted.
    preview
        .omissions()
        .forEach(
            (change, rejection) -> {
              if (change instanceof Command.OfPolicy || change instanceof Command.OfRules) {
                withheld.put(change, problemOf(command, rejection));
              }
            });
    return withheld.isEmpty() ? preview : dryRun(command.withholding(withheld::containsKey));
  }

  /** Returns {@code plan} with all changes withheld but those of policies. */
  SetupPreview planPolicies(SetupPreview plan, Problem cause) {
    ApplySetup command = plan.command();
    command.changes().stream()
        .filter(change -> !(change instanceof Command.OfPolicy))
        .forEach(change -> withheld.putIfAbsent(change, cause));
    return dryRun(command.withholding(withheld::containsKey));
  }

  private SetupPreview dryRun(ApplySetup command) {
    var preview = SetupPreview.of(command, options.withKey(null).submission(command), state);
    if (preview.outcome().isRejection()) {
      throw rejectionOf(command, preview.outcome()).markPredicted().atZxid(state.zxid());
    }
    return preview;
  }

  /** Returns the error of each omitted change, except for the skipped folders. */
  Map<Command, Problem> omittedIn(SetupPreview plan) {
    var problems = new LinkedHashMap<Command, Problem>();
    for (Map.Entry<Command, Rejected> omission : plan.omissions().entrySet()) {
      Command change = omission.getKey();
      if (!ApplySetup.isSkippedFolder(change, omission.getValue())) {
        problems.put(
            change, withheld.getOrDefault(change, problemOf(plan.command(), omission.getValue())));
      }
    }
    return problems;
  }

  private boolean losesVersions(ZPath path, State after) {
    List<KeyRange> names = KeptVersions.rangesOf(path);
    return after.kept().znodes().keptBytes(names) < state.kept().znodes().keptBytes(names);
  }

  long countDropped(SetupPreview preview) {
    return preview.command().rules().isEmpty()
        ? 0
        : RequestWork.compute(
            state.kept().weightBytes(), () -> state.kept().countDroppedIn(preview.after().kept()));
  }

  static Problem droppingProblem(long dropped) {
    return new Problem(
        409, "CONFLICT", "dropping " + dropped + " kept versions needs --delete (delete=true)");
  }

  /** Returns the error of a command whose outcome is a rejection. */
  Problem rejectionOf(ApplySetup command, Outcome outcome) {
    if (outcome instanceof Outcome.MultiRejected failed) {
      Problem problem = problemOf(command, failed.rejection());
      return failed.rejection().equals(ApplySetup.OVER_BUDGET)
          ? problem
          : setup.locate(problem, pathOf(command.changes().get(failed.failedIndex())));
    }
    var rejection = (Rejected) outcome;
    Problem problem = problemOf(command, rejection);
    return rejection.path() instanceof ZPath path ? setup.locate(problem, path) : problem;
  }

  private Problem problemOf(ApplySetup command, Rejected rejection) {
    return Problems.of(rejection, command, options.caller(), state.settings());
  }

  /** Every change of a setup has a path. */
  static ZPath pathOf(Command change) {
    return requireNonNull(change.path());
  }
}
