package io.quorate.server;

import io.quorate.server.rules.ValueValidator;
import io.quorate.state.ApplyResult;
import io.quorate.state.ClusterSettings;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.WrittenValue;
import io.quorate.state.apply.StateMachine;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Predicts the result of a write, by validating it and applying it to a copy of the state. */
public final class DryRun {
  private DryRun() {}

  /**
   * Like {@link #predict}, for a preview. That needs no write permission, so a denied write counts
   * as done.
   */
  public static CompletableFuture<WriteResult> of(
      Submission submission, State state, ValueValidator validator) {
    return evaluate(submission, state, validator)
        .thenApply(
            result ->
                isDenied(result.outcome())
                    ? new WriteResult(new ApplyResult(Outcome.DONE, state.zxid()), state, false)
                    : result);
  }

  /** Returns the outcome that {@code submission} would have, with the unchanged {@code state}. */
  public static CompletableFuture<WriteResult> predict(
      Submission submission, State state, ValueValidator validator) {
    return evaluate(submission, state, validator)
        .thenApply(result -> RedundantCreates.report(submission, result));
  }

  /**
   * Returns the state after {@code submission}, whose values must be valid; empty if it would be
   * rejected. Its history has only that change.
   */
  public static Optional<State> stateAfter(Submission submission, State state) {
    if (localDenial(submission, state) != null) {
      return Optional.empty();
    }
    StateMachine.Applied applied =
        StateMachine.preview(state, submission.validatedAt(state.rules().version()));
    return applied.result().outcome().isRejection()
        ? Optional.empty()
        : Optional.of(asServed(applied.state(), state));
  }

  /** A state from apply is open even if this member is closed by its configuration. */
  public static State asServed(State applied, State served) {
    boolean isReopened = applied.settings().access() == ClusterSettings.Access.OPEN;
    return served.policies().isClosed() && !isReopened ? applied.closedLocally() : applied;
  }

  private static @Nullable Outcome localDenial(Submission submission, State state) {
    return ClosedAccess.needsLocalCheck(state) ? ClosedAccess.check(state, submission) : null;
  }

  private static CompletableFuture<WriteResult> evaluate(
      Submission submission, State state, ValueValidator validator) {
    Outcome denial = localDenial(submission, state);
    if (denial != null) {
      return CompletableFuture.completedFuture(
          new WriteResult(new ApplyResult(denial, state.zxid()), state, false));
    }
    return validator.submit(
        WrittenValue.sizeBytes(submission.command()),
        request -> {
          Verdict verdict = Verdict.of(submission, state, request, false);
          Outcome outcome = StateMachine.predict(state, verdict.attachTo(submission));
          return verdict.explain(
              new WriteResult(new ApplyResult(outcome, state.zxid()), state, false));
        });
  }

  private static boolean isDenied(Outcome outcome) {
    Outcome.Rejected rejection = Verdict.rejectionOf(outcome);
    return rejection != null && rejection.code() == ErrorCode.NOAUTH;
  }
}
