package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.server.DryRun;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.history.Change;
import io.quorate.state.tree.ZPath;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The dry run of a setup command.
 *
 * @param after the resulting state, whose history has only this command
 */
record SetupPreview(ApplySetup command, Outcome outcome, State after, List<ZPath> created) {
  /** The heap of one change in the predicted state, and in the response. */
  private static final int CHANGE_BYTES = 1_000;

  static SetupPreview of(ApplySetup command, Submission submission, State state) {
    if (command.changes().isEmpty()) { // which even a read-only cluster accepts
      return new SetupPreview(command, new Outcome.MultiResult(true, List.of()), state, List.of());
    }
    long bytes = (long) command.changes().size() * CHANGE_BYTES;
    // A rule may scan its subtree, and start to keep a version of each znode there.
    long scannedBytes =
        command.rules().isEmpty() ? 0 : state.tree().weightBytes() + state.kept().weightBytes();
    StateMachine.Applied applied =
        RequestWork.releasing(
            () -> {
              RequestWork.reserveUpTo(bytes + scannedBytes);
              return RequestWork.compute(
                  bytes + scannedBytes, () -> StateMachine.preview(state, submission));
            });
    List<ZPath> created =
        Stream.ofNullable(applied.change())
            .flatMap(entry -> entry.changes().stream())
            .filter(change -> change.before() == null)
            .map(Change::path)
            .sorted(ZPath.DEPTH_FIRST)
            .toList();
    return new SetupPreview(
        command, applied.result().outcome(), DryRun.asServed(applied.state(), state), created);
  }

  /** Returns the rejection of each omitted change, in the command's order. */
  Map<Command, Rejected> omissions() {
    var rejections = new LinkedHashMap<Command, Rejected>();
    List<Command> changes = command.changes();
    List<Outcome> results = ((Outcome.MultiResult) outcome).results();
    for (int i = 0; i < changes.size(); i++) {
      if (results.get(i) instanceof Rejected rejection) {
        rejections.put(changes.get(i), rejection);
      }
    }
    return rejections;
  }

  /** Returns this plan, corrected if the data has changed before its command was applied. */
  SetupPreview correctedBy(WriteResult result) {
    if (result.outcome().equals(outcome)) {
      return this;
    }
    State actual = result.state();
    List<ZPath> existing = created.stream().filter(path -> actual.find(path) != null).toList();
    return new SetupPreview(command, result.outcome(), actual, existing);
  }
}
