package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.handler.WiderAccessGuard.CheckedBatches;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One request of a restore or a copy in several transactions. It checks all that remain, and
 * applies the first of them. The client repeats the request, which is planned anew, so the member
 * keeps nothing in between. Immutable.
 *
 * <p>A batch is conditional on its least recently written znode, or on its creates, so a paused
 * member cannot repeat it after another run. A stale batch of mostly creates still applies if all
 * of those znodes are deleted again. A deleted queue below the path must fit in one transaction,
 * because the next plan would take a partial one for a live queue.
 */
final class BatchedTransfer {
  /** A request applies 1/4 of the batches, so that the repeated checks have a linear total cost. */
  private static final int APPLIED_SHARE_DIVISOR = 4;

  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final RequestTarget target;
  private final WriteOptions options;

  /** Null for a copy, which cannot be resumed and so applies all batches in one request. */
  private final @Nullable RestoreResumeCheck resumeCheck;

  private final Transfer whole;
  private final List<Transfer> batches;

  /** The transactions of one request, and the gains that it has permitted for all batches. */
  record Applied(List<WriteResult> results, int remainingCount, GainReport gains) {}

  BatchedTransfer(
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      RequestTarget target,
      WriteOptions options,
      @Nullable RestoreResumeCheck resumeCheck,
      Transfer whole) {
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.target = target;
    // A key stands for one transaction, and a new plan omits what has been applied.
    this.options = options.withKey(null);
    this.resumeCheck = resumeCheck;
    this.whole = whole;
    List<Command.Op> operations = whole.change().operations();
    Set<ZPath> queues =
        resumeCheck == null
            ? Set.of()
            : RestoreBatches.recreatedQueues(operations, whole.change().root());
    this.batches =
        RestoreBatches.split(operations, queues).stream()
            .map(batch -> partOf(whole, batch))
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

  /** Returns the ETag that the next request's plan has, unless another client changes it. */
  String etagAfter(Applied applied) {
    List<Command.Op> remaining =
        batches.stream()
            .skip(applied.results().size())
            .flatMap(batch -> batch.change().operations().stream())
            .toList();
    // An applied batch may have given a znode an ACL that a remaining one replaces.
    var afterLastWrite = new HashMap<ZPath, State>();
    for (int i = 0; i < applied.results().size(); i++) {
      for (Command.Op operation : batches.get(i).change().operations()) {
        afterLastWrite.put(operation.path(), applied.results().get(i).state());
      }
    }
    return PreviewGuard.etagOf(remaining, path -> afterLastWrite.getOrDefault(path, whole.state()));
  }

  /** Returns the gains, which are unknown if the caller lacks the permission to write. */
  GainReport dryRun(ApiRequest request) {
    return check(
            (state, command) ->
                SubtreeTransaction.requireApplied(
                    submitter.dryRun(request, state, command), SubtreeTransaction.DRY_RUN_FAILED))
        .orElse(GainReport.UNKNOWN);
  }

  /**
   * @throws Problem if a batch would be rejected, or the first one fails
   */
  Applied apply() {
    GainReport gains = check(this::requireApplicable).orElseThrow();
    // A new plan would return the items that consumers have finished since.
    int share =
        resumeCheck == null || refillsQueue()
            ? batches.size()
            : Math.ceilDiv(batches.size(), APPLIED_SHARE_DIVISOR);
    var results = new ArrayList<WriteResult>();
    try {
      for (Transfer batch : batches.subList(0, share)) {
        results.add(submit(batch, results.isEmpty() ? whole.state() : results.getLast().state()));
      }
    } catch (Problem | NotAppliedException | IndeterminateException e) {
      // An error would deny the earlier batches. The next request meets a lasting one.
      if (results.isEmpty()) {
        throw e;
      }
    }
    return new Applied(results, batches.size() - results.size(), gains);
  }

  private WriteResult submit(Transfer batch, State before) {
    List<Command.Op> guarded = StaleBatchGuard.guard(batch.change().operations(), before);
    WriteResult result = accessGuard.submitChecked(options, partOf(batch, guarded));
    SubtreeTransaction.requireApplied(result, SubtreeTransaction.BATCH_NOT_APPLIED);
    return result;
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

  private void requireApplicable(State state, Command command) {
    try {
      SubtreeTransaction.requireApplied(
          submitter.predict(options, state, command), SubtreeTransaction.BATCH_NOT_APPLIED);
    } catch (Problem rejection) {
      throw rejection.markPredicted();
    }
  }

  /** Returns the gains; empty if apply would reject a batch. */
  private Optional<GainReport> check(BiConsumer<State, Command> validator) {
    Optional<CheckedBatches> checked =
        accessGuard.checkInBatches(target, options, whole, batches, validator);
    if (resumeCheck != null && checked.isPresent() && batches.size() > 1) {
      resumeCheck.requireResumable(whole.state(), checked.get().states());
    }
    return checked.map(CheckedBatches::gains);
  }
}
