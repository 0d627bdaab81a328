package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.handler.WiderAccessGuard.Transfer;
import io.quorate.server.IndeterminateException;
import io.quorate.server.NotAppliedException;
import io.quorate.server.WriteResult;
import io.quorate.server.access.AccessChange;
import io.quorate.server.access.AccessChange.Origin;
import io.quorate.server.access.GainReport;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.State;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * One request of a restore in several transactions. It checks all that remain, and applies the
 * first of them. The client repeats the request, which is planned anew, so the member keeps nothing
 * in between. If a new plan would be impossible or wrong, the request applies all transactions, and
 * recovers from their failures itself. Immutable.
 */
final class BatchedRestore {
  /** A request applies 1/4 of the batches, so that the repeated checks have a linear total cost. */
  private static final int APPLIED_SHARE_DIVISOR = 4;

  /** Maximum number of consecutive failures in a request that must finish. */
  private static final int MAX_FAILURES = 10;

  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final RequestTarget target;
  private final WriteOptions options;
  private final Transfer whole;
  private final List<Transfer> batches;

  /** The transactions of one request, and the gains that it has permitted for all batches. */
  record Applied(List<WriteResult> results, int remainingCount, GainReport gains) {}

  /** Plans the restore of some paths from the latest state and the request's old state. */
  interface Planner {
    Transfer plan(Set<ZPath> paths);
  }

  BatchedRestore(
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      RequestTarget target,
      WriteOptions options,
      Transfer whole) {
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.target = target;
    // A key stands for one transaction, and a new plan omits what has been applied.
    this.options = options.withKey(null);
    this.whole = whole;
    this.batches = split(whole);
  }

  private static List<Transfer> split(Transfer plan) {
    return RestoreBatches.split(plan.change().operations(), plan.change().root()).stream()
        .map(batch -> partOf(plan, batch))
        .toList();
  }

  private static Transfer partOf(Transfer whole, List<Command.Op> batch) {
    var origins = new HashMap<ZPath, Origin>();
    for (Command.Op operation : batch) {
      boolean writesOldValue =
          operation instanceof Command.Create
              || (RestoreBatches.dataOf(operation) instanceof Bytes data && data.size() > 0);
      if (writesOldValue && whole.change().origins().get(operation.path()) instanceof Origin old) {
        origins.put(operation.path(), old);
      }
    }
    var change = new AccessChange.OfZnodes(whole.change().root(), batch, origins);
    return new Transfer(whole.state(), change, whole.prevention());
  }

  int batchCount() {
    return batches.size();
  }

  /** Returns the gains, which are unknown if the caller lacks the permission to write. */
  GainReport dryRun(ApiRequest request) {
    return accessGuard
        .checkInBatches(
            target,
            options,
            whole,
            batches,
            (state, command) ->
                SubtreeTransaction.requireApplied(
                    submitter.dryRun(request, state, command), SubtreeTransaction.DRY_RUN_FAILED))
        .orElse(GainReport.UNKNOWN);
  }

  /**
   * @param at the zxid that is restored
   * @throws Problem if a batch would be rejected, or the first one fails
   */
  Applied apply(long at, Planner planner) {
    GainReport gains = check(whole, batches);
    // A new plan would return the items that consumers have finished since.
    int share =
        refillsQueue() ? Integer.MAX_VALUE : Math.ceilDiv(batches.size(), APPLIED_SHARE_DIVISOR);
    var results = new ArrayList<WriteResult>();
    var pending = new ArrayDeque<>(batches);
    int failures = 0;
    while (!pending.isEmpty() && failures < MAX_FAILURES) {
      boolean hasDoneItsShare = results.size() >= share;
      if (hasDoneItsShare && canBePlannedAgain(at, results.getLast().state())) {
        break;
      }
      try {
        if (failures > 0) {
          pending = new ArrayDeque<>(planAgain(pending, planner));
        }
        if (!pending.isEmpty()) {
          WriteResult result = accessGuard.submitChecked(options, pending.getFirst());
          SubtreeTransaction.requireApplied(result, SubtreeTransaction.BATCH_NOT_APPLIED);
          results.add(result);
          pending.removeFirst();
          failures = 0;
        }
      } catch (Problem | NotAppliedException | IndeterminateException e) {
        if (results.isEmpty()) {
          throw e;
        }
        failures++; // an error would deny the earlier batches; the next request meets a lasting one
      }
    }
    return new Applied(results, pending.size(), gains);
  }

  /** Whether items return to a queue that is not below the root, and so takes several batches. */
  private boolean refillsQueue() {
    ZPath root = whole.change().root();
    return whole.change().operations().stream()
        .anyMatch(
            operation ->
                operation instanceof Command.Create
                    && ItemQueue.isItem(operation.path())
                    && root.isWithin(operation.path().parent().parent()));
  }

  /**
   * Returns checked batches that replace {@code pending}. The history may no longer have the
   * drained queues and the last ACLs, so the first plan decides on the paths and their readers.
   */
  private List<Transfer> planAgain(Collection<Transfer> pending, Planner planner) {
    var paths = new HashSet<ZPath>();
    for (Transfer batch : pending) {
      for (Command.Op operation : batch.change().operations()) {
        paths.add(operation.path());
        RestorePlan.addAncestors(operation.path(), paths);
      }
    }
    Transfer planned = planner.plan(paths);
    var origins = new HashMap<>(planned.change().origins());
    origins.replaceAll(whole.change().origins()::getOrDefault);
    var change =
        new AccessChange.OfZnodes(planned.change().root(), planned.change().operations(), origins);
    var rest = new Transfer(planned.state(), change, planned.prevention());
    List<Transfer> parts = split(rest);
    check(rest, parts);
    return parts;
  }

  private void requireApplicable(State state, Command command) {
    try {
      SubtreeTransaction.requireApplied(
          submitter.predict(options, state, command), SubtreeTransaction.BATCH_NOT_APPLIED);
    } catch (Problem rejection) {
      throw rejection.markPredicted();
    }
  }

  private GainReport check(Transfer plan, List<Transfer> parts) {
    return accessGuard
        .checkInBatches(target, options, plan, parts, this::requireApplicable)
        .orElseThrow();
  }

  /**
   * The batches displace the oldest history, and kept versions. Once they have used 1/2 of the
   * history before {@code at}, this request must finish, because only it still has the old state.
   */
  private boolean canBePlannedAgain(long at, State current) {
    long initialMargin = at - whole.state().history().retainedAfter();
    return at - current.history().retainedAfter() > initialMargin / 2;
  }
}
