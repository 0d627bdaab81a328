package io.quorate.protocol.http.rules;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.server.DryRun;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * The result of several changes of rules, applied in order to a copy of the state. Nested rules
 * decide together which versions are kept, so the dry runs of single changes do not add up to this.
 *
 * @param droppedVersions the number of old values that are no longer kept
 */
record RuleChangePreview(Rules rules, long droppedVersions) {
  private static final int MAX_CHANGES = 2 * Rules.MAX_COUNT;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /**
   * @throws Problem for the first change that would be rejected
   */
  static RuleChangePreview of(JsonNode changes, State before, HttpCaller caller) {
    if (!changes.isArray() || changes.size() > MAX_CHANGES) {
      throw Problem.badArguments(
          "\"ruleChanges\" must be a list of at most "
              + MAX_CHANGES
              + " objects such as {\"path\":\"/a\",\"rules\":[{\"keepVersions\":5}]}");
    }
    List<Command.OfRules> commands = changes.valueStream().map(RuleChangePreview::read).toList();
    // A change may scan its subtree, and start to keep a version of each znode there.
    long bytes = before.tree().weightBytes() + before.kept().weightBytes();
    return RequestWork.releasing(
        () -> {
          RequestWork.reserveUpTo(bytes);
          return RequestWork.compute(bytes, () -> apply(commands, before, caller));
        });
  }

  private static Command.OfRules read(JsonNode json) {
    var change = JsonRecords.read(json, "a change of rules", RuleSchemas.RuleChange.class);
    var scope = new RuleScope.Subtree(ZPath.of(change.path()));
    return change.rules().isArray() && change.rules().isEmpty()
        ? new Command.RemoveRules(scope)
        : new Command.SetRules(scope, RuleDocuments.read(scope, change.rules()));
  }

  private static RuleChangePreview apply(
      List<Command.OfRules> commands, State before, HttpCaller caller) {
    long startNanos = System.nanoTime();
    State state = before;
    for (Command.OfRules command : commands) {
      if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        throw Problem.tooLarge(
            "predicting these changes of rules takes over %d s; make fewer at once"
                .formatted(TIMEOUT.toSeconds()));
      }
      RuleController.requireChangeable(before, command.scope(), caller);
      var submission = Submission.of(caller.author(0), command);
      StateMachine.Applied applied =
          StateMachine.preview(state, submission.validatedAt(state.rules().version()));
      if (applied.result().outcome() instanceof Outcome.Rejected rejected) {
        throw Problems.of(rejected, command, caller, state.settings()).markPredicted();
      }
      state = DryRun.asServed(applied.state(), before);
    }
    return new RuleChangePreview(state.rules(), before.kept().countDroppedIn(state.kept()));
  }
}
