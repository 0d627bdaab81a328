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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Dry-runs the command of one setup until nothing obstructs it. An obstacle is an error, unless the
 * setup revokes a permission. Then its change is taken out, so that the others need not be omitted
 * with it. Not thread-safe.
 */
final class SetupPlanner {
  /**
   * Each dry run may use the whole work budget. After this many, only policies and folders stay.
   */
  private static final int MAX_DRY_RUNS = 10;

  /** Finds the changes that would widen access; see {@link WiderAccessGuard#checkSetup}. */
  interface AccessCheck extends Function<SetupPreview, Map<Command, Problem>> {}

  private final State state;
  private final Setup setup;
  private final WriteOptions options;
  private final boolean deletes;
  private final AccessCheck accessCheck;
  private final Map<Command, Problem> omitted = new LinkedHashMap<>();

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
  SetupPreview plan(ApplySetup wanted) {
    ApplySetup command = wanted;
    for (int dryRuns = 1; ; dryRuns++) {
      var preview = SetupPreview.of(command, options.submission(command), state);
      if (preview.outcome().isRejection()) {
        throw rejectionOf(command, preview.outcome()).markPredicted().atZxid(state.zxid());
      }
      Map<Command, Problem> obstacles = obstaclesOf(preview);
      if (obstacles.isEmpty()) {
        return preview;
      } else if (command.mode() == Command.SetupMode.STRICT) {
        Command first =
            command.changes().stream().filter(obstacles::containsKey).findFirst().orElseThrow();
        throw setup
            .locate(requireNonNull(obstacles.get(first)), pathOf(first))
            .atZxid(state.zxid());
      }
      if (dryRuns == MAX_DRY_RUNS) {
        Problem related = problemOf(command, ApplySetup.OMITTED_WITH_OTHERS);
        command.rules().forEach(change -> obstacles.putIfAbsent(change, related));
        command.queues().forEach(change -> obstacles.putIfAbsent(change, related));
      }
      command = omit(preview, obstacles);
    }
  }

  /**
   * Returns the changes that were taken out of {@code command}, and those that apply has omitted.
   */
  Map<Command, Problem> omittedIn(ApplySetup command, Outcome outcome) {
    var all = new LinkedHashMap<>(omitted);
    SetupPreview.omissions(command, outcome)
        .forEach((change, rejection) -> all.put(change, problemOf(command, rejection)));
    return all;
  }

  /** Takes all but the policies out of a plan. */
  ApplySetup onlyPolicies(SetupPreview plan, Problem cause) {
    var obstacles = new HashMap<Command, Problem>();
    plan.command().changes().stream()
        .filter(change -> !(change instanceof Command.OfPolicy))
        .forEach(change -> obstacles.put(change, cause));
    return omit(plan, obstacles);
  }

  /** The rules come first, since the other checks need the state that they lead to. */
  private Map<Command, Problem> obstaclesOf(SetupPreview preview) {
    Map<Command, Problem> obstacles = rejectedChanges(preview, Command.OfRules.class);
    if (obstacles.isEmpty()) {
      obstacles.putAll(droppingChanges(preview));
    }
    if (obstacles.isEmpty()) {
      obstacles.putAll(accessCheck.apply(preview));
    }
    return obstacles.isEmpty() ? rejectedChanges(preview, Command.SetQueue.class) : obstacles;
  }

  private Map<Command, Problem> rejectedChanges(
      SetupPreview preview, Class<? extends Command> kind) {
    var problems = new HashMap<Command, Problem>();
    preview
        .obstacles(kind)
        .forEach(
            (change, rejection) -> problems.put(change, problemOf(preview.command(), rejection)));
    return problems;
  }

  /** Without a revocation, a plan shows the dropped versions, and only applying it is an error. */
  private Map<Command, Problem> droppingChanges(SetupPreview preview) {
    boolean mustKeep = !deletes && preview.command().mode() == Command.SetupMode.REVOKING;
    long dropped = mustKeep ? countDropped(preview) : 0;
    var problems = new HashMap<Command, Problem>();
    for (Command.OfRules change : preview.command().rules()) {
      if (dropped > 0 && losesVersions(pathOf(change), preview.after())) {
        problems.put(change, droppingProblem(dropped));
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

  /** Returns the command without the obstructed changes. A policy still loses what it must lose. */
  private ApplySetup omit(SetupPreview preview, Map<Command, Problem> obstacles) {
    omitted.putAll(obstacles);
    ApplySetup command = preview.command();
    var policies = new ArrayList<Command.OfPolicy>();
    for (Command.OfPolicy change : command.policies()) {
      ZPath path = change.path();
      if (!obstacles.containsKey(change)) {
        policies.add(change);
        continue;
      }
      Grants common =
          Grants.of(
              Grants.at(state, path).toAcl().intersect(Grants.at(preview.after(), path).toAcl()));
      if (!SetupDiff.hasPolicy(state, path, common)) {
        policies.add(new Command.SetPolicy(path, common.toAcl()));
      }
    }
    return new ApplySetup(
        command.scope(),
        command.expectedHash(),
        command.mode(),
        policies,
        without(command.rules(), obstacles),
        without(command.folders(), obstacles),
        without(command.queues(), obstacles));
  }

  private static <C extends Command> List<C> without(
      List<C> changes, Map<Command, Problem> obstacles) {
    return changes.stream().filter(change -> !obstacles.containsKey(change)).toList();
  }

  /** Returns the error of a command whose outcome is a rejection. */
  Problem rejectionOf(ApplySetup command, Outcome outcome) {
    if (outcome instanceof Outcome.MultiRejected failed) {
      return setup.locate(
          problemOf(command, failed.rejection()),
          pathOf(command.changes().get(failed.failedIndex())));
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
