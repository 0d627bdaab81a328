package io.quorate.state.apply;

import io.quorate.state.ApplyResult;
import io.quorate.state.CachedResult;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.SequencedKey;
import io.quorate.state.Submission;
import io.quorate.state.Submission.IdempotencyKey;
import io.quorate.state.apply.StateMachine.CommandResult;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Applies the submissions that have an idempotency key, each at most once. Stateless. */
final class KeyedWrites {
  private static final Rejected CACHE_FULL =
      Rejected.of(
          ErrorCode.KEYSFULL, null, "too many idempotency keys are in use; try again later");

  private static final Rejected STALE_KEY =
      Rejected.of(
          ErrorCode.KEYSTALE,
          null,
          "the sequence number in this Idempotency-Key was acknowledged or used with another key,"
              + " as by a forked process; an earlier attempt may have been applied. Use a new"
              + " client ID for further writes");

  private KeyedWrites() {}

  /** Applies the first submission with a key, and returns its cached result to retries. */
  static CommandResult apply(StateDraft draft, Submission submission, IdempotencyKey key) {
    boolean isEntry =
        draft.level >= FormatLevel.LATE_RETRIES && KeyedGrants.isEntry(submission.command());
    Long grantedToken = isEntry ? draft.idempotencyCache.findGrant(key).orElse(null) : null;
    if (grantedToken != null) {
      return KeyedGrants.replay(draft, submission, key, grantedToken);
    }
    SequencedKey sequenced =
        draft.level >= FormatLevel.SEQUENCED_KEYS
            ? SequencedKey.parse(key.key()).orElse(null)
            : null;
    CachedResult cached = draft.idempotencyCache.find(key, sequenced).orElse(null);
    if (cached != null) {
      return new CommandResult(replayCached(cached, key, draft.zxid), null, true);
    }
    if (sequenced != null && draft.idempotencyCache.isStale(key, sequenced)) {
      return StateMachine.rejectionResult(draft, STALE_KEY);
    }
    if (isEntry) {
      return KeyedGrants.apply(draft, submission, key, sequenced != null);
    }
    if (isResultTooLarge(submission.command(), draft.level)) {
      return StateMachine.rejectionResult(draft, IdempotencyCache.RESULT_TOO_LARGE);
    }
    AdmissionRule admission =
        draft.level >= FormatLevel.FREE_SPACE_SHARES
            ? new IdempotencyAdmission(draft, submission, key)
            : new LegacyIdempotencyAdmission(draft, submission, key);
    boolean isAdmitted =
        sequenced == null ? admission.admitPlainKey() : admission.admitSequencedKey(sequenced);
    if (!isAdmitted) {
      return StateMachine.rejectionResult(draft, CACHE_FULL);
    }
    return dispatchAndCache(
        draft,
        submission,
        key,
        result ->
            sequenced == null
                ? admission.cacheWith(result)
                : admission.cacheWith(result, sequenced));
  }

  private static ApplyResult replayCached(CachedResult cached, IdempotencyKey key, long zxid) {
    return cached.key().fingerprint().equals(key.fingerprint())
        ? CachedResults.fromCachedForm(cached.result())
        : new ApplyResult(
            Rejected.of(
                ErrorCode.KEYREUSED, null, "this Idempotency-Key was used for another request"),
            zxid);
  }

  private static boolean isResultTooLarge(Command command, int level) {
    return level >= FormatLevel.WORK_LIMITS
        && IdempotencyCache.maxResultBytes(command) > IdempotencyCache.MAX_RESULT_BYTES;
  }

  /**
   * Applies the command.
   *
   * @param cacheWith returns the cache with a result that consumes the key
   */
  private static CommandResult dispatchAndCache(
      StateDraft draft,
      Submission submission,
      IdempotencyKey key,
      Function<CachedResult, IdempotencyCache> cacheWith) {
    long zxidBefore = draft.zxid;
    CommandResult commandResult = CommandDispatcher.dispatch(draft, submission);
    ApplyResult result = commandResult.result();
    boolean retriable =
        draft.level >= FormatLevel.RETRIABLE_REJECTIONS && isRetriable(result.outcome());
    if (!retriable
        && !isDenied(draft, submission, result, zxidBefore)
        && isFinal(submission.command(), result.outcome(), draft.level)) {
      ApplyResult cached = CachedResults.toCachedForm(abridged(submission, result), draft.level);
      draft.idempotencyCache = cacheWith.apply(new CachedResult(draft.timeMs, key, cached));
    }
    return commandResult;
  }

  /** A setup may have more results than the cache holds, so only its first omission is kept. */
  private static ApplyResult abridged(Submission submission, ApplyResult result) {
    if (CommandTraversal.unguarded(submission.command()) instanceof Command.ApplySetup setup
        && result.outcome() instanceof Outcome.MultiResult all) {
      List<Command> changes = setup.changes();
      List<Outcome> first =
          IntStream.range(0, changes.size())
              .filter(
                  i -> !Command.ApplySetup.isSkippedFolder(changes.get(i), all.results().get(i)))
              .mapToObj(all.results()::get)
              .filter(Outcome::isRejection)
              .filter(omission -> !omission.equals(Command.ApplySetup.OMITTED_WITH_OTHERS))
              .limit(1)
              .toList();
      return new ApplyResult(new Outcome.MultiResult(true, first), result.zxid());
    }
    return result;
  }

  /**
   * Whether the author lacks the permission, and so must not occupy the cache. An author that may
   * write nowhere can also get other results, such as for a missing znode or an empty transaction.
   */
  private static boolean isDenied(
      StateDraft draft, Submission submission, ApplyResult result, long zxidBefore) {
    if (draft.level < FormatLevel.PROTECTED_IDEMPOTENCY_CACHE || result.zxid() != zxidBefore) {
      return false;
    }
    Outcome outcome =
        result.outcome() instanceof Outcome.MultiRejected multi
            ? multi.rejection()
            : result.outcome();
    if (outcome instanceof Rejected rejected && rejected.code() == ErrorCode.NOAUTH) {
      return true;
    }
    List<Identity> identities = submission.author().identities();
    return !(CommandTraversal.unguarded(submission.command()) instanceof Command.OfCluster)
        && (draft.policies.permissionsAnywhere(identities) & ~Acl.READ) == 0
        && !KeyPermissions.of(draft.keys, draft.policies, identities).mayWriteAny();
  }

  /** Whether the client is told to retry, in which case the rejection must not be cached. */
  private static boolean isRetriable(Outcome outcome) {
    return switch (outcome) {
      case Rejected rejected ->
          switch (rejected.code()) {
            case THROTTLEDOP, QUEUEFULL, RULESCHANGED -> true;
            case INVALIDVALUE ->
                true; // only the proposer has the violations, so it validates a retry
            default -> false;
          };
      case Outcome.MultiRejected rejected -> isRetriable(rejected.rejection());
      default -> false;
    };
  }

  /** Whether the outcome completes the request, as opposed to a waiting client polling again. */
  private static boolean isFinal(Command command, Outcome outcome, int level) {
    return switch (CommandTraversal.unguarded(command)) {
      case Command.TakeItems take ->
          !(outcome instanceof Outcome.MultiResult taken && taken.results().isEmpty());
      // A retry finds the session's lock node for as long as it exists.
      case Command.Enter enter -> false;
      case Command.EnterOnce enter -> false;
      case Command.Meet meet ->
          !(outcome instanceof Outcome.Found) && !awaitsSession(outcome, level);
      default -> true;
    };
  }

  /** Whether the request may still continue in the session that an earlier attempt has opened. */
  private static boolean awaitsSession(Outcome outcome, int level) {
    return level >= FormatLevel.PIPELINED_OPENS
        && outcome instanceof Rejected rejected
        && rejected.code() == ErrorCode.SESSIONEXPIRED;
  }
}
