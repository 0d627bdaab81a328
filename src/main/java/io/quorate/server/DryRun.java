package io.quorate.server;

import io.quorate.server.rules.ValueValidator;
import io.quorate.state.ApplyResult;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.history.History;
import java.util.concurrent.CompletableFuture;

/** Predicts the result of a write, by validating it and applying it to a copy of the state. */
public final class DryRun {
  private DryRun() {}

  /** Returns the outcome that {@code submission} would have, with the unchanged {@code state}. */
  public static CompletableFuture<WriteResult> of(
      Submission submission, State state, ValueValidator validator) {
    return validator.submit(
        request -> {
          Verdict verdict = Verdict.of(submission, state, request, false);
          // The history appends to shared blocks, which only the applier thread may do.
          State copy = state.withHistory(History.startingAfter(state.zxid()));
          Outcome outcome =
              StateMachine.apply(
                      copy, verdict.attachTo(submission), new LeaderStamp(state.timeMs()))
                  .result()
                  .outcome();
          return verdict.explain(
              new WriteResult(new ApplyResult(outcome, state.zxid()), state, false));
        });
  }
}
