package io.quorate.state.apply;

import io.quorate.state.ErrorCode;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.EtcdMigration.Freeze;
import io.quorate.state.EtcdMigration.Step;
import io.quorate.state.FormatLevel;
import io.quorate.state.Migration;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Outcome;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyStepApplier;
import io.quorate.state.mvcc.RevisionRetention;
import java.util.List;

/** Applies the steps of an {@link EtcdMigration}. They change the key space, never the znodes. */
final class EtcdMigrationApplier {
  /** etcd's hash covers all of its history, so the copy is compacted only when etcd is. */
  private static final RevisionRetention UNLIMITED =
      new RevisionRetention(Long.MAX_VALUE, Long.MAX_VALUE);

  private final CommandContext context;
  private final StateDraft draft;

  EtcdMigrationApplier(CommandContext context, StateDraft draft) {
    this.context = context;
    this.draft = draft;
  }

  Outcome apply(Step step) {
    Migration current = draft.migration;
    EtcdMigration etcd = current.etcd();
    if (etcd == null || !current.locksOutEtcdClients()) {
      return step instanceof Step.Start start
          ? start(start)
          : conflict("no migration from etcd is in progress");
    }
    return switch (step) {
      case Step.Start start -> start(start);
      case Step.BeginCutover cutover -> beginCutover(etcd);
      case Step.Abandon abandon -> {
        setKeys(KeySpace.EMPTY);
        // The new attempt rejects a takeover that the leader has already proposed.
        yield set(current.with(current.attempt() + 1, 0, etcd).with(Stage.ABANDONED));
      }
      case Step.Release release ->
          current.stage() == Stage.ABANDONED
              ? set(current.released())
              : conflict("the migration from etcd has not been abandoned");
      case Step.Claim claim ->
          claim.attempt() == current.attempt() + 1
              ? set(current.with(claim.attempt(), 0, etcd))
              : staleStep();
      case Step.Advance advance ->
          advance.attempt() == current.attempt() && advance.number() == current.parts() + 1
              ? advance(
                  current.with(advance.attempt(), advance.number(), etcd), etcd, advance.change())
              : staleStep();
    };
  }

  private Outcome start(Step.Start start) {
    Migration current = draft.migration;
    if (current.isInProgress() || current.stage() == Stage.LEAVING) {
      return conflict("another migration is in progress; see GET /migration");
    }
    EtcdMigration previous = current.etcd();
    if (current.stage() == Stage.ABANDONED && previous != null && previous.freeze().mayBeActive()) {
      return conflict("the abandoned migration has not unfrozen etcd yet; see GET /migration");
    }
    if (draft.mirrorsKeys()) {
      return conflict("this cluster is a standby that mirrors the keys of another one");
    }
    if (!draft.keys.isEmpty()) {
      return conflict(
          "this cluster has etcd keys, leases, users or roles of its own, which etcd's would"
              + " replace: delete them, or begin with empty data directories");
    }
    var etcd =
        new EtcdMigration(
            start.clusterId(),
            start.tls(),
            start.members(),
            EtcdMigration.UNKNOWN_AUTH_VERSION,
            Freeze.NONE,
            "");
    return set(current.started(start.source(), etcd).with(current.attempt() + 1, 0, etcd));
  }

  private Outcome beginCutover(EtcdMigration etcd) {
    Migration current = draft.migration;
    if (current.stage() == Stage.TAKING_OVER) {
      return Outcome.DONE;
    }
    if (current.stage() != Stage.FOLLOWING) {
      return conflict("cannot start the cutover: this cluster is not in sync with etcd");
    }
    if (current.digestCheck() == DigestCheck.DIFFERENT) {
      return conflict("the keys here differ from etcd's");
    }
    if (etcd.freeze().mayBeActive()) {
      return conflict("the cancelled cutover has not unfrozen etcd yet; try again");
    }
    return set(with(current, etcd.withCancelReason("")).with(Stage.TAKING_OVER));
  }

  private Outcome advance(Migration next, EtcdMigration etcd, Change change) {
    Freeze freeze = etcd.freeze();
    if (!isAllowed(change, next.stage(), freeze)) {
      return staleStep();
    }
    return switch (change) {
      case Change.BeginCopy begin -> {
        setKeys(KeySpace.EMPTY.apply(new KeyCommand.SetRetention(UNLIMITED)).after());
        yield set(next.with(Stage.COPYING).with(0, DigestCheck.UNKNOWN));
      }
      case Change.Replicate replicate -> replicate(next, replicate.steps());
      case Change.EndCopy end -> set(next.with(Stage.FOLLOWING));
      case Change.SetMembers members -> set(with(next, etcd.withMembers(members.members())));
      case Change.SetAuthVersion auth -> set(with(next, etcd.withAuthVersion(auth.version())));
      case Change.Compared compared ->
          set(next.with(0, compared.isEqual() ? DigestCheck.EQUAL : DigestCheck.DIFFERENT));
      case Change.Freezing freezing ->
          set(with(next, etcd.with(new Freeze(freezing.alarmId(), draft.timeMs, false))));
      case Change.Verified verified ->
          verified.revision() == draft.keys.revision() && next.digestCheck() == DigestCheck.EQUAL
              ? set(with(next, etcd.with(new Freeze(freeze.alarmId(), freeze.sinceMs(), true))))
              : staleStep();
      case Change.CancelCutover cancel ->
          set(with(next, etcd.withCancelReason(cancel.reason())).with(Stage.FOLLOWING));
      case Change.Unfrozen unfrozen -> set(with(next, etcd.with(Freeze.NONE)));
      case Change.TakeOver takeOver ->
          set(next.completed(Math.max(0, draft.timeMs - freeze.sinceMs())));
    };
  }

  private static boolean isAllowed(Change change, Stage stage, Freeze freeze) {
    boolean isCutover = stage == Stage.TAKING_OVER;
    return switch (change) {
      case Change.BeginCopy begin -> stage == Stage.COPYING || stage == Stage.FOLLOWING;
      case Change.EndCopy end -> stage == Stage.COPYING;
      case Change.Freezing freezing -> isCutover && !freeze.mayBeActive();
      case Change.Verified verified -> isCutover && freeze.mayBeActive();
      case Change.CancelCutover cancel -> isCutover;
      case Change.Unfrozen unfrozen -> !isCutover;
      case Change.TakeOver takeOver -> isCutover && freeze.isVerified();
      default -> stage != Stage.ABANDONED;
    };
  }

  private Outcome replicate(Migration next, List<KeyStep> steps) {
    var applier = new KeyStepApplier(draft.keys, context.keyContext());
    try {
      for (KeyStep step : steps) {
        applier.apply(step);
      }
    } catch (KeyStepApplier.MismatchException e) {
      return conflict(String.valueOf(e.getMessage()));
    } finally {
      context.spend(applier.keysScanned() / WorkBudget.VISITS_PER_UNIT);
    }
    setKeys(applier.keys());
    return set(next);
  }

  private void setKeys(KeySpace keys) {
    // A checkpoint loads every unused key space as KeySpace.EMPTY, so its identity differs by
    // member.
    boolean staysUnused =
        draft.level >= FormatLevel.UNUSED_KEYS_TAKE_NO_ZXID
            && keys.isUnused()
            && draft.keys.isUnused();
    if (keys != draft.keys && !staysUnused) {
      draft.keys = keys;
      context.consumeZxid();
    }
  }

  private Outcome set(Migration migration) {
    draft.migration = migration;
    return Outcome.DONE;
  }

  private static Migration with(Migration migration, EtcdMigration etcd) {
    return migration.with(migration.attempt(), migration.parts(), etcd);
  }

  private static Outcome conflict(String detail) {
    return Outcome.Rejected.of(ErrorCode.CONFLICT, null, detail);
  }

  private static Outcome staleStep() {
    return conflict("stale migration step: an operator or a newer leader has superseded it");
  }
}
