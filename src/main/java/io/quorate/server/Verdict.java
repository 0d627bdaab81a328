package io.quorate.server;

import io.quorate.server.rules.Folders;
import io.quorate.server.rules.InvalidValue;
import io.quorate.server.rules.ValueValidator;
import io.quorate.server.rules.Violation;
import io.quorate.state.ApplyResult;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.MultiRejected;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.WrittenValue;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The result of validating the values of one command. Only the indexes of the invalid values enter
 * the log; their violations stay on this member, so that {@code apply} does not depend on the
 * version of the validator.
 *
 * @param rulesVersion the version of the rules that were used; 0 if none had to be
 * @param invalid by index in {@link WrittenValue#of}. A value without violations was not parsed,
 *     because its author seemed to lack the permission to write it.
 */
record Verdict(long rulesVersion, Map<Integer, InvalidValue> invalid) {
  static final Verdict NONE = new Verdict(0, Map.of());

  /** The most work that matching rules may take on the caller's thread: about 0.1 ms. */
  private static final long MAX_INLINE_MATCH_STEPS = 50_000;

  /** Returns the verdict if it is quickly clear that there is nothing to validate, else null. */
  static @Nullable Verdict ifTrivial(Submission submission, State state) {
    Rules rules = state.rules();
    if (!rules.hasValidation()
        || !MigrationGate.ordersWrites(state)
        || submission.isReplicated()
        || WrittenValue.requiredRulesVersion(submission.command(), rules) == 0) {
      return NONE;
    }
    long[] steps = {0};
    WrittenValue.forEach(submission.command(), value -> steps[0] += matchSteps(value, rules));
    return steps[0] <= MAX_INLINE_MATCH_STEPS
            && WrittenValue.of(submission.command(), rules).isEmpty()
        ? new Verdict(rules.version(), Map.of())
        : null;
  }

  private static long matchSteps(WrittenValue value, Rules rules) {
    ZPath path = value.path();
    return path != null
        ? rules.matchSteps(path)
        : rules.matchSteps(Objects.requireNonNull(value.key()));
  }

  /**
   * Validates the values of a command.
   *
   * @param skipsUnauthorized whether to spend no CPU time on values that the author may not write
   *     according to {@code state}
   */
  static Verdict of(
      Submission submission,
      State state,
      ValueValidator.Request request,
      boolean skipsUnauthorized) {
    Rules rules = state.rules();
    List<WrittenValue> values =
        submission.isReplicated() ? List.of() : WrittenValue.of(submission.command(), rules);
    Set<Command.Op> folders = Folders.createdBy(submission.command());
    var invalid = new LinkedHashMap<Integer, InvalidValue>();
    for (int i = 0; i < values.size(); i++) {
      WrittenValue value = values.get(i);
      if (folders.contains(value.op())) {
        continue;
      }
      boolean skips =
          skipsUnauthorized && !mayWrite(state, submission.author().identities(), value);
      List<Violation> violations = skips ? List.of() : request.validate(value, rules);
      if (skips || !violations.isEmpty()) {
        invalid.put(i, new InvalidValue(value.path(), value.key(), violations));
      }
    }
    return new Verdict(rules.version(), invalid);
  }

  private static boolean mayWrite(State state, List<Identity> identities, WrittenValue value) {
    ZPath path = value.path();
    if (path == null) {
      Bytes key = Objects.requireNonNull(value.key());
      return KeyPermissions.of(state, identities).mayWrite(KeyRange.of(key));
    }
    return state.isAllowedAt(Acl.WRITE, identities, path)
        || !path.isRoot() && state.isAllowedAt(Acl.CREATE, identities, path.parent());
  }

  Submission attachTo(Submission submission) {
    return rulesVersion == 0
        ? submission
        : submission.validatedAt(rulesVersion, List.copyOf(invalid.keySet()));
  }

  /** Whether {@code apply} found other rules or permissions than this verdict assumed. */
  boolean isOutdated(WriteResult result) {
    Rejected rejection = rejectionOf(result.outcome());
    if (rejection == null) {
      return false;
    }
    InvalidValue value = causeOf(rejection);
    return rejection.code() == ErrorCode.RULESCHANGED
        || value != null && value.violations().isEmpty();
  }

  /** Adds the violations to the result of a write that was rejected for them. */
  WriteResult explain(WriteResult result) {
    Rejected rejection = invalid.isEmpty() ? null : rejectionOf(result.outcome());
    InvalidValue value = rejection == null ? null : causeOf(rejection);
    if (rejection == null || value == null) {
      return result;
    }
    boolean wasSkipped = value.violations().isEmpty();
    Rejected explained =
        wasSkipped
            ? Rejected.of(
                ErrorCode.RULESCHANGED,
                rejection.path(),
                "permissions changed during validation; nothing was applied, try again")
            : Rejected.of(ErrorCode.INVALIDVALUE, rejection.path(), value.detail());
    Outcome outcome =
        result.outcome() instanceof MultiRejected multi
            ? new MultiRejected(multi.succeeded(), multi.failedIndex(), multi.count(), explained)
            : explained;
    return new WriteResult(
        new ApplyResult(outcome, result.zxid()),
        result.state(),
        result.duplicate(),
        wasSkipped ? null : value);
  }

  private @Nullable InvalidValue causeOf(Rejected rejection) {
    return invalid.get(rejection.valueIndex());
  }

  static @Nullable Rejected rejectionOf(Outcome outcome) {
    return outcome instanceof MultiRejected multi
        ? multi.rejection()
        : outcome instanceof Rejected rejected ? rejected : null;
  }
}
