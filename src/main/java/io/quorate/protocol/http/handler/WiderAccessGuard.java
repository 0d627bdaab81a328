package io.quorate.protocol.http.handler;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.server.DryRun;
import io.quorate.server.MigrationGate;
import io.quorate.server.WriteResult;
import io.quorate.server.access.AccessChange;
import io.quorate.server.access.AccessChange.Origin;
import io.quorate.server.access.DeletedValueCheck;
import io.quorate.server.access.GainReport;
import io.quorate.server.access.KeptAccess;
import io.quorate.server.access.ReadGains;
import io.quorate.server.access.RequeuedItems;
import io.quorate.server.access.SetupGains;
import io.quorate.state.Command;
import io.quorate.state.Migration;
import io.quorate.state.Precondition;
import io.quorate.state.Precondition.CheckedAcl;
import io.quorate.state.Readers;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.stereotype.Component;

/**
 * Predicts the {@link ReadGains} of a write on a linearizable state, and passes them to the
 * request's {@link WiderAccessDecision}. An idempotent retry is not checked, because it only
 * replays a result.
 *
 * <p>A grant that is applied between the check and the write needs no condition: the result is that
 * of the same grant just after the write. But another client could replace the znode that is about
 * to get a restricted value, so such a write carries a {@link CheckedAcl}.
 */
@Component
public final class WiderAccessGuard {
  /** The heap with which a search remembers an old value that it has counted. */
  private static final int OLD_VALUE_BYTES = 100;

  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final DeletedValueCheck deletedValueCheck;

  WiderAccessGuard(
      StateReader stateReader, CommandSubmitter submitter, MemberConfiguration configuration) {
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.deletedValueCheck = new DeletedValueCheck(ZPath.of(configuration.services().path()));
  }

  /**
   * A transaction that must give no client new read access.
   *
   * @param state the linearizable state from which it was planned
   * @param prevention see {@link WiderAccessDecision#require}
   */
  public record Transfer(State state, AccessChange.OfZnodes change, String prevention) {
    public Command.Multi command() {
      return new Command.Multi(change.operations());
    }
  }

  /** The result of a transfer, and the gains that its request has permitted. */
  public record Transferred(WriteResult result, GainReport gains) {}

  /** The permitted gains of several transactions, and the predicted state after each. */
  public record CheckedBatches(GainReport gains, List<State> states) {}

  /**
   * Returns the permitted gains of {@code transfer}; empty if apply would reject it.
   *
   * @throws Problem 409 for any other gain, and 429 if this member is too busy to search
   */
  public Optional<GainReport> check(RequestTarget target, WriteOptions options, Transfer transfer) {
    var decision = WiderAccessDecision.of(target);
    Optional<GainReport> gains = gainsOf(options, transfer);
    gains.ifPresent(
        report -> decision.require(report, transfer.change.root(), transfer.prevention));
    return gains;
  }

  /** Like {@link #check}, without a decision. */
  public Optional<GainReport> gainsOf(WriteOptions options, Transfer transfer) {
    return predict(options, transfer.state, transfer.command())
        .map(after -> gainsUpTo(after, options, transfer.state, transfer.change));
  }

  /**
   * Like {@link #check}, for a transfer that is applied in several transactions. Clients can read
   * the state after each of them, so those are checked too.
   *
   * @param batches the parts of {@code whole}, each with the origins of the values that it writes
   * @param validator gets each batch with the state that precedes it, and throws its rejection
   */
  public Optional<CheckedBatches> checkInBatches(
      RequestTarget target,
      WriteOptions options,
      Transfer whole,
      List<Transfer> batches,
      BiConsumer<State, Command> validator) {
    var states = new ArrayList<>(List.of(whole.state));
    for (Transfer batch : batches) {
      validator.accept(writable(states.getLast()), batch.command());
      Optional<State> after = predict(options, states.getLast(), batch.command());
      if (after.isEmpty()) {
        return Optional.empty();
      }
      states.add(after.get());
    }
    GainReport gains = gainsUpTo(states.getLast(), options, whole.state, whole.change);
    var decision = WiderAccessDecision.of(target);
    ZPath root = whole.change.root();
    decision.require(gains, root, whole.prevention);
    var written = new HashMap<ZPath, Origin>();
    for (int i = 1; i < batches.size(); i++) {
      AccessChange.OfZnodes batch = batches.get(i - 1).change;
      written.putAll(batch.origins());
      var change = new AccessChange.OfZnodes(root, batch.operations(), written);
      decision.require(
          gainsUpTo(states.get(i), options, whole.state, change),
          root,
          "first restrict the path, which is more widely readable between two transactions");
    }
    return Optional.of(new CheckedBatches(gains, states.subList(1, states.size())));
  }

  private static GainReport gainsUpTo(
      State after, WriteOptions options, State before, AccessChange change) {
    return search(before, () -> ReadGains.of(before, after, change, options.caller().identities()));
  }

  /**
   * Checks {@code transfer}, and submits it.
   *
   * @param requireApplied throws the error of a transaction that has failed at an operation
   */
  public Transferred submit(
      RequestTarget target,
      WriteOptions options,
      Transfer transfer,
      Consumer<WriteResult> requireApplied) {
    State state = transfer.state;
    GainReport gains =
        check(target, options, transfer)
            .orElseThrow(() -> rejection(options, state, transfer.command(), requireApplied));
    WriteResult result = submitChecked(options, transfer);
    requireApplied.accept(result);
    return new Transferred(result, gains);
  }

  /** Submits a transfer that has passed its check, unless the ACLs that were checked change. */
  public WriteResult submitChecked(WriteOptions options, Transfer transfer) {
    State state = transfer.state;
    var conditions = new ArrayList<Command.Condition>();
    transfer
        .change
        .origins()
        .forEach(
            (path, origin) -> {
              if (state.find(path) instanceof Znode node && !origin.readers().isEveryone()) {
                var checked = new CheckedAcl(Precondition.Etags.acl(node), Acl.NONE);
                conditions.add(new Command.Condition(path, checked));
              }
            });
    return submitter.submit(withConditions(options, state, conditions), transfer.command());
  }

  /** Checks {@code requeue}, which was planned from {@code state}, and submits it. */
  public WriteResult submitRequeue(
      RequestTarget target, WriteOptions options, State state, Command.Requeue requeue) {
    var decision = WiderAccessDecision.of(target);
    State after =
        predict(options, state, requeue)
            .orElseThrow(() -> rejection(options, state, requeue, result -> {}));
    var moved = RequeuedItems.of(state, after, requeue);
    ZPath destination = requeue.destination();
    var conditions = new ArrayList<Command.Condition>();
    if (!moved.command().items().isEmpty()) {
      decision.require(
          gainsUpTo(after, options, state, moved.change()),
          destination,
          "first restrict the destination queue");
      String etag = state.find(destination) instanceof Znode old ? Precondition.Etags.acl(old) : "";
      Acl checked = Objects.requireNonNull(after.find(destination)).acl();
      conditions.add(new Command.Condition(destination, new CheckedAcl(etag, checked)));
    }
    return submitter.submit(withConditions(options, state, conditions), moved.command());
  }

  /**
   * Checks a put if its request has {@code acl=}, which an existing znode does not get.
   *
   * @return the options to submit it with
   */
  public WriteOptions checkPut(RequestTarget target, WriteOptions options, Command.Put put) {
    var decision = WiderAccessDecision.of(target);
    if (target.parameter("acl") == null) {
      return options;
    }
    List<Identity> identities = options.caller().identities();
    var requested = new Acl(put.acl().resolveFor(identities, Acl.ExternalSchemes.SUPPORTED));
    boolean onlyCreates = put.precondition() instanceof Precondition.Absent;
    if (decision.permitsAll() || onlyCreates || requested.allows(Acl.READ, List.of())) {
      return options;
    }
    State before = stateReader.linearizableState();
    if (IdempotencyKeys.isRetry(options.idempotencyKey(), before)) {
      return options;
    }
    ZPath path = put.path();
    String etag = "";
    if (before.find(path) instanceof Znode node) {
      State after =
          predict(options, before, put)
              .orElseThrow(() -> rejection(options, before, put, result -> {}));
      if (requested.entries().isEmpty()) {
        throw new Problem(
                400, "INVALIDACL", "\"acl\" is invalid, or is creator without credentials")
            .with("path", path.toString());
      }
      var intended = new Readers(Readers.ofPolicy(before, path).policy(), List.of(requested));
      var change =
          new AccessChange.OfZnodes(
              path, List.of(put), Map.of(path, new Origin(intended, false, true)));
      decision.require(
          ReadGains.of(before, after, change, identities),
          path,
          "acl= applies only to a new znode, so set the ACL of this one first");
      // A lock's container gets the ACL only for as long as it has no value.
      boolean keepsAcl =
          after.find(path) instanceof Znode written && written.acl().equals(node.acl());
      etag = keepsAcl ? Precondition.Etags.acl(node) : Precondition.Etags.data(node);
    }
    return withConditions(
        options, before, List.of(new Command.Condition(path, new CheckedAcl(etag, requested))));
  }

  /**
   * Rejects an ACL that takes read or write from an identity which would keep it below, and a
   * recursive one that locks its author out of a znode below.
   */
  public void checkSubtree(RequestTarget target, WriteOptions options, Command.SetAcl set) {
    boolean isChosen =
        set.recursive()
            ? target.flag(LockoutGuard.PARAMETER)
            : target.parameter("recursive") != null;
    if (isChosen) {
      return;
    }
    State before = stateReader.linearizableState();
    if (IdempotencyKeys.isRetry(options.idempotencyKey(), before)
        || !(predict(options, before, set).orElse(null) instanceof State after)) {
      return;
    }
    if (set.recursive()) {
      LockoutGuard.requireNoLockoutBelow(options.caller().view(after), before, set.path());
      return;
    }
    var kept = new KeptAccess(before, after, set.path());
    if (kept.isPossible() && search(before, kept::exists)) {
      throw WiderAccessDecision.keptAccess(set.path());
    }
  }

  /** Checks the ACLs that {@code operations} set. See {@link #checkGrant}. */
  public void checkAcls(RequestTarget target, WriteOptions options, List<Command.Op> operations) {
    boolean admitsEveryone =
        operations.stream()
            .anyMatch(
                op -> op instanceof Command.SetAcl set && set.acl().allows(Acl.READ, List.of()));
    if (admitsEveryone) {
      var change = AccessChange.OfZnodes.of(operations, Map.of());
      checkGrant(target, options, new Command.Multi(operations), change);
    }
  }

  /**
   * Checks a change of ACLs, policies or the closed setting. Its gains are intended, except for
   * {@link DeletedValueCheck}.
   */
  public void checkGrant(
      RequestTarget target, WriteOptions options, Command command, AccessChange change) {
    var decision = WiderAccessDecision.of(target);
    if (decision.permitsAll()) {
      return;
    }
    State before = stateReader.linearizableState();
    if (!IdempotencyKeys.isRetry(options.idempotencyKey(), before)) {
      predict(options, before, command)
          .filter(after -> DeletedValueCheck.mayBePublishedBy(before, after, change))
          .map(after -> search(before, () -> deletedValueCheck.publishedBy(before, after, change)))
          .ifPresent(report -> decision.require(report, change.root(), "grant less"));
    }
  }

  /**
   * Returns the error of each change of {@code setup} whose {@link SetupGains} are not permitted.
   */
  public Map<Command, Problem> checkSetup(
      RequestTarget target,
      WriteOptions options,
      State before,
      State after,
      Command.ApplySetup setup) {
    var decision = WiderAccessDecision.of(target);
    var rejections = new IdentityHashMap<Command, Problem>();
    if (!decision.permitsAll()) {
      List<Identity> author = options.caller().identities();
      search(before, () -> SetupGains.of(before, after, setup, author, deletedValueCheck))
          .forEach(
              (change, report) ->
                  decision
                      .findRejection(report, remedyFor(change))
                      .ifPresent(problem -> rejections.put(change, problem)));
    }
    return rejections;
  }

  private static String remedyFor(Command change) {
    String purge = GainTexts.purgeCommand(Objects.requireNonNull(change.path()));
    return (change instanceof Command.SetPolicy
            ? "grant less, or"
            : "first move the data or remove it with \"quorate delete --recursive\", and")
        + " have an operator erase its old values with "
        + purge;
  }

  /** Runs a search whose work grows with the size of {@code state}, or throws a 429. */
  static <T> T search(State state, Supplier<T> search) {
    long bytes =
        state.history().weightBytes() + state.tree().weightBytes() + state.kept().weightBytes();
    return RequestWork.releasing(
        () -> {
          RequestWork.reserveUpTo(state.history().changeCount() * OLD_VALUE_BYTES);
          return RequestWork.compute(bytes, search);
        });
  }

  /** Returns the state after {@code command}; empty if apply would reject it. */
  public static Optional<State> predict(WriteOptions options, State state, Command command) {
    Submission keyed = options.submission(command);
    return Predictions.run(
        command,
        state,
        () -> DryRun.stateAfter(Submission.of(keyed.author(), keyed.command()), writable(state)));
  }

  /** During a migration, apply rejects the writes that this cluster forwards to the ensemble. */
  private static State writable(State state) {
    return MigrationGate.ordersWrites(state) ? state : state.withMigration(Migration.NONE);
  }

  /**
   * Returns the error of a write that is predicted to fail. Submitting it would be unsafe, because
   * a concurrent change could let it succeed unchecked.
   */
  private Problem rejection(
      WriteOptions options, State state, Command command, Consumer<WriteResult> requireApplied) {
    try {
      requireApplied.accept(submitter.predict(options, writable(state), command));
    } catch (Problem rejection) {
      return rejection.markPredicted();
    }
    throw new IllegalStateException("two predictions of one write differ: " + command.path());
  }

  /** An ensemble cannot evaluate the conditions. */
  private static WriteOptions withConditions(
      WriteOptions options, State state, List<Command.Condition> conditions) {
    if (!MigrationGate.ordersWrites(state)) {
      return options;
    }
    var all = new ArrayList<>(options.fencingConditions());
    all.addAll(conditions);
    return options.withConditions(all);
  }
}
