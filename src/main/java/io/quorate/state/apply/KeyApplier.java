package io.quorate.state.apply;

import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.mvcc.KeyOutcome;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.TxnAllowance;
import io.quorate.state.tree.Identity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Authorizes and applies commands on the etcd key space. */
final class KeyApplier {
  /**
   * The {@link WorkBudget} rate for account changes, each of which encodes and hashes all accounts.
   */
  private static final int ACCOUNT_BYTES_PER_UNIT = 256;

  /**
   * The limit of a transaction once its entry has exhausted the shared pool. Until then it has
   * none, so that one operation can always cover the whole key space.
   */
  private static final TxnAllowance OWN_ALLOWANCE =
      new TxnAllowance(
          WorkBudget.UNITS_PER_COMMAND * WorkBudget.VISITS_PER_UNIT,
          WorkBudget.UNITS_PER_COMMAND * WorkBudget.KEPT_BYTES_PER_UNIT);

  private static final KeyOutcome TOO_LARGE = new KeyOutcome.Rejected(KeyError.TOO_LARGE);

  private final CommandContext context;
  private final StateDraft draft;
  private final InvalidValues invalid;

  KeyApplier(CommandContext context, StateDraft draft, InvalidValues invalid) {
    this.invalid = invalid;
    this.context = context;
    this.draft = draft;
  }

  Outcome apply(KeyCommand command) {
    if (context.level() >= FormatLevel.KEY_AUTHORIZATION) {
      KeyPermissions permissions = permissions();
      if (!permissions.mayApply(command)) {
        return new Outcome.OfKeys(
            draft.keys.revision(), new KeyOutcome.Rejected(permissions.denial()));
      }
    }
    if (command instanceof KeyCommand.ChangeAccounts) {
      context.spend(draft.keys.accounts().sizeBytes() / ACCOUNT_BYTES_PER_UNIT);
      Rejected overBudget = context.checkBudget();
      if (overBudget != null) {
        return overBudget;
      }
    }
    return applyChange(command);
  }

  private KeyPermissions permissions() {
    return KeyPermissions.of(draft.keys, draft.policies, context.author().identities());
  }

  private Outcome applyChange(KeyCommand change) {
    if (change instanceof KeyCommand.Expire expire && expire.term() != context.term()) {
      // A new leader resets lease TTLs, so an expiry from an earlier term is ignored.
      return new Outcome.OfKeys(draft.keys.revision(), KeyOutcome.DONE);
    }
    boolean isBudgeted = context.level() >= FormatLevel.APPLY_MEMORY_LIMIT;
    boolean isLimited = isBudgeted && draft.budget.isSharedPoolExhausted();
    KeySpace.Applied applied =
        draft.keys.apply(
            change, context.keyContext(), isLimited ? OWN_ALLOWANCE : TxnAllowance.UNLIMITED);
    if (isLimited && applied.outcome().equals(TOO_LARGE)) {
      return WorkBudget.EXHAUSTED;
    }
    context.spend(applied.keysScanned() / WorkBudget.VISITS_PER_UNIT);
    context.spend(isBudgeted ? applied.keptBytes() / WorkBudget.KEPT_BYTES_PER_UNIT : 0);
    if (applied.after() != draft.keys) {
      Rejected rejection = invalid.check(applied.after(), draft.keys.revision());
      if (rejection == null) {
        rejection = context.checkKeyQuotas(applied.after().keys());
      }
      if (rejection != null) {
        return rejection;
      }
      draft.keys = applied.after();
      context.consumeZxid();
    }
    return new Outcome.OfKeys(draft.keys.revision(), applied.outcome());
  }

  // Joint transactions on znodes and keys

  /** Returns a rejection unless the author may run the key part of a joint transaction. */
  @Nullable Rejected authorize(Txn txn) {
    if (context.level() >= FormatLevel.KEY_AUTHORIZATION) {
      KeyPermissions permissions = permissions();
      return permissions.mayRun(txn)
          ? null
          : Rejected.of(ErrorCode.NOAUTH, null, permissions.denialDetail("use these keys"));
    }
    return draft.keys.accounts().isUnused()
            || context.author().identities().contains(Identity.SUPER)
        ? null
        : Rejected.of(
            ErrorCode.NOAUTH,
            null,
            "etcd has users: through HTTP only operators (quorate.operators) change its keys");
  }

  boolean comparesHold(List<Txn.Compare> compares) {
    return draft.keys.read(new Txn(compares, List.of(), List.of())).outcome()
            instanceof KeyOutcome.Transacted transacted
        && transacted.result().succeeded();
  }

  /**
   * Applies the key branch that matches the znode branch, and appends its outcome to the results.
   */
  Outcome applyJoint(Outcome.MultiResult znodes, Txn keys) {
    List<Txn.Op> ops = znodes.succeeded() ? keys.success() : keys.failure();
    Outcome outcome = applyChange(new KeyCommand.Transact(new Txn(List.of(), ops, List.of())));
    int count = znodes.results().size();
    if (outcome instanceof Rejected rejected) {
      return new Outcome.MultiRejected(znodes.succeeded(), count, count + 1, rejected);
    }
    if (outcome instanceof Outcome.OfKeys(long revision, KeyOutcome.Rejected failure)) {
      return new Outcome.MultiRejected(
          znodes.succeeded(),
          count,
          count + 1,
          Rejected.of(ErrorCode.BADARGUMENTS, null, failure.error().text()));
    }
    var results = new ArrayList<>(znodes.results());
    results.add(outcome);
    return new Outcome.MultiResult(znodes.succeeded(), results);
  }
}
