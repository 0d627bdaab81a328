package io.quorate.protocol.http.setup;

import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Command.SetQueue;
import io.quorate.state.ErrorCode;
import io.quorate.state.ItemQueue;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Policies;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.state.Submission;
import io.quorate.state.rules.Rules;
import java.util.List;
import java.util.Map;

/**
 * Finds the queues that policies or rules break, whether or not their settings change. It dry-runs
 * configuring them as the cluster itself, which no permission stops.
 */
final class QueueProbe {
  private QueueProbe() {}

  /** Returns why each of {@code queues} could not be configured in {@code state}. */
  static Map<SetQueue, Rejected> problems(
      State state, List<Command.Create> folders, List<SetQueue> queues) {
    var scope = new SetupScope(List.of());
    var command =
        new ApplySetup(
            scope,
            scope.hashOf(state),
            Command.SetupMode.REVOKING,
            List.of(),
            List.of(),
            folders,
            queues);
    var submission = Submission.of(Submission.Author.CLUSTER, command);
    var problems =
        SetupPreview.of(command, submission, state.withoutQuotas()).obstacles(SetQueue.class);
    problems.values().removeIf(rejection -> rejection.code() == ErrorCode.TOOLARGE);
    return problems;
  }

  /**
   * Returns the queues of a setup that its own grants or rules break, even without any data. Such a
   * mistake is an error, also in a revocation.
   */
  static Map<SetQueue, Rejected> mistakes(Setup setup, State before, ApplySetup command) {
    if (setup.queues().isEmpty()) {
      return Map.of();
    }
    State old = withoutData(before, before.policies(), before.rules());
    Policies policies = SetupDiff.withPolicies(before, command.policies()).policies();
    State target = withoutData(before, policies, command.appliedTo(before.rules()));
    List<SetQueue> queues =
        setup.queues().values().stream().filter(QueueProbe::hasSettings).toList();
    List<Command.Create> folders = SetupDiff.folders(old, setup, queues);
    Map<SetQueue, Rejected> mistakes = problems(target, folders, queues);
    if (!mistakes.isEmpty()) {
      mistakes.keySet().removeAll(problems(old, folders, queues).keySet());
    }
    return mistakes;
  }

  static boolean hasSettings(SetQueue set) {
    return !set.equals(new SetQueue(set.queue(), 0, null, ItemQueue.Config.DEFAULT_MAX_ITEMS));
  }

  private static State withoutData(State state, Policies policies, Rules rules) {
    State empty = State.initial(state.settings());
    var parts = new StateBuilder(empty);
    parts.level = state.level();
    parts.policies = policies;
    parts.rules = rules;
    return parts.assemble(empty.tree());
  }
}
