package io.quorate.migration.zookeeper;

import io.quorate.server.Coordinator;
import io.quorate.server.IndeterminateException;
import io.quorate.server.LeaderRpc;
import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.SubmitOptions;
import io.quorate.server.Upstream;
import io.quorate.server.WriteResult;
import io.quorate.state.ApplyResult;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Migration.Op;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Migration.Step;
import io.quorate.state.Migration.Txn;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the writes of this member's clients to the ensemble during a migration. A write travels
 * to this cluster's leader, then to the ensemble's leader, and completes when its transaction is
 * replicated back and applied.
 *
 * <p>Submission order is preserved. Each request carries the ID of the leader's connection to the
 * ensemble. Once that connection has closed, all such requests are rejected; they are resent in
 * order when no RPC is in flight. Writes still pending at cutover were never committed by the
 * ensemble, so they are applied locally, transparently to their clients.
 *
 * <p>Thread-safe. State is guarded by {@code lock}; futures are completed outside it.
 */
final class WriteForwarder implements Upstream {
  private static final int MAX_PENDING_WRITES = 10_000;

  /** The member ID forms the high bits of a cxid, a range that no client's own counter reaches. */
  private static final int MEMBER_SHIFT = 23;

  /** Extension of the write timeout during the cutover, while an operator stops the ensemble. */
  private static final long CUTOVER_GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * A write that always fails. Its error transaction follows everything that the ensemble committed
   * before.
   */
  private static final Submission PROBE =
      Submission.of(
          Submission.Author.ANYONE,
          new Command.SetData(ZPath.ROOT, null, null, new Precondition.Version(Integer.MIN_VALUE)));

  private final Coordinator coordinator;
  private final EnsembleFollower follower;
  private final int memberId;
  private final Object lock = new Object();
  private final Map<Integer, PendingWrite> pendingWrites = new LinkedHashMap<>();
  private int cxidCounter;

  /** ID of the leader's connection to the ensemble, as last reported; 0 if none. */
  private long connectionId;

  /** Number of RPCs awaiting the leader's response. */
  private int rpcsInFlight;

  /** Whether rejected requests await a resend, so that later ones must not overtake them. */
  private boolean stalled;

  /** Whether a {@link #PROBE} is in flight. */
  private boolean probing;

  /** Completes with the probe after the one in flight; null if no caller is waiting for it. */
  private @Nullable CompletableFuture<Void> nextProbe;

  private static final class PendingWrite {
    final Submission submission;
    final ForwardedRequest request;
    final long deadlineNanos;
    final CompletableFuture<WriteResult> future = new CompletableFuture<>();

    /** Whether the leader may have accepted the request. */
    boolean sent;

    PendingWrite(Submission submission, ForwardedRequest request, long deadlineNanos) {
      this.submission = submission;
      this.request = request;
      this.deadlineNanos = deadlineNanos;
    }
  }

  WriteForwarder(Coordinator coordinator, EnsembleFollower follower, int memberId) {
    this.coordinator = coordinator;
    this.follower = follower;
    this.memberId = memberId;
  }

  @Override
  public boolean canKeepSessionsAlive() {
    return follower.isUpstreamReachable();
  }

  @Override
  public @Nullable CompletableFuture<WriteResult> submit(Submission submission, Duration timeout) {
    synchronized (lock) {
      if (!coordinator.state().migration().isServingEnsembleTree()) {
        // The migration has just finished, and the pending writes have already been drained.
        return coordinator.submit(submission, SubmitOptions.ofTimeout(timeout));
      }
      if (pendingWrites.size() >= MAX_PENDING_WRITES) {
        return CompletableFuture.failedFuture(
            new NotAppliedException(
                Reason.OVERLOADED,
                "the limit of "
                    + MAX_PENDING_WRITES
                    + " pending writes for the source ZooKeeper ensemble is reached"));
      }
      int cxid = memberId << MEMBER_SHIFT | cxidCounter++ & (1 << MEMBER_SHIFT) - 1;
      ForwardedRequest request = ForwardedRequest.of(submission, cxid, coordinator.state());
      if (request == null) {
        return null;
      }
      var write = new PendingWrite(submission, request, System.nanoTime() + timeout.toNanos());
      pendingWrites.put(cxid, write);
      if (!stalled) {
        send(write);
      }
      return write.future;
    }
  }

  /**
   * Concurrent callers share one probe at a time, because each probe is a transaction in the
   * ensemble.
   */
  @Override
  public CompletableFuture<Void> sync(Duration timeout) {
    var synced = new CompletableFuture<Void>();
    synchronized (lock) {
      CompletableFuture<Void> shared = nextProbe;
      if (shared != null) {
        return shared;
      }
      if (probing) {
        nextProbe = synced;
        return synced;
      }
      probing = true;
    }
    probe(synced, timeout);
    return synced;
  }

  private void probe(CompletableFuture<Void> synced, Duration timeout) {
    Objects.requireNonNull(submit(PROBE, timeout))
        .whenComplete(
            (result, failure) -> {
              CompletableFuture<Void> next;
              synchronized (lock) {
                next = nextProbe;
                nextProbe = null;
                probing = next != null;
              }
              if (next != null) {
                probe(next, timeout);
              }
              if (failure == null) {
                synced.complete(null);
              } else {
                synced.completeExceptionally(
                    new NotAppliedException(
                        Reason.NO_QUORUM, "the source ZooKeeper ensemble is not responding"));
              }
            });
  }

  private void send(PendingWrite write) {
    byte[] rpc = write.request.toRpc(LeaderRpc.FORWARD_WRITE.id(), connectionId);
    write.sent = true;
    rpcsInFlight++;
    coordinator
        .replicator()
        .callLeader(rpc)
        .whenComplete((response, failure) -> onResponse(write, response, failure));
  }

  private void onResponse(
      PendingWrite write, byte @Nullable [] response, @Nullable Throwable failure) {
    synchronized (lock) {
      rpcsInFlight--;
      if (failure == null && response != null && !EnsembleFollower.isAccepted(response)) {
        write.sent = false;
        stalled = true;
        connectionId = EnsembleFollower.connectionIdOf(response);
      }
      if (connectionId != 0) {
        resendRejected();
      }
    }
  }

  /** Resends rejected requests, unless an RPC is in flight that could arrive before them. */
  private void resendRejected() {
    if (!stalled || rpcsInFlight > 0) {
      return;
    }
    stalled = false;
    for (PendingWrite each : List.copyOf(pendingWrites.values())) {
      if (!each.sent) {
        if (stalled) {
          return; // a resent request was rejected again synchronously
        }
        send(each);
      }
    }
  }

  /** Resends rejected requests and fails those that have timed out. Called periodically. */
  void sweep() {
    long now = System.nanoTime();
    long grace =
        coordinator.state().migration().stage() == Stage.TAKING_OVER ? CUTOVER_GRACE_NANOS : 0;
    var timedOut = new ArrayList<PendingWrite>();
    synchronized (lock) {
      pendingWrites
          .values()
          .removeIf(each -> now - each.deadlineNanos - grace > 0 && timedOut.add(each));
      resendRejected();
    }
    timedOut.forEach(WriteForwarder::fail);
  }

  private static void fail(PendingWrite write) {
    write.future.completeExceptionally(
        write.sent
            ? new IndeterminateException(
                "the write was forwarded to the source ZooKeeper ensemble, but no reply arrived")
            : new NotAppliedException(
                Reason.NO_QUORUM, "the source ZooKeeper ensemble is not accepting writes"));
  }

  @Override
  public void onMigrationStep(Step step, WriteResult result) {
    switch (step) {
      case Step.Replay replay -> {
        Txn txn = replay.txn();
        if (txn.cxid() >>> MEMBER_SHIFT == memberId) {
          complete(txn, result);
        }
        if (errorOf(txn) == ErrorCode.SESSIONMOVED.number()) {
          follower.onSessionMoved(txn.sessionId());
        }
      }
      case Step.Finish finish -> {
        if (coordinator.state().migration().stage() == Stage.DONE) {
          for (PendingWrite each : drainPending()) {
            coordinator
                .submit(each.submission)
                .whenComplete(
                    (localResult, failure) -> {
                      if (failure == null) {
                        each.future.complete(localResult);
                      } else {
                        each.future.completeExceptionally(failure);
                      }
                    });
          }
        }
      }
      case Step.Abandon abandon -> drainPending().forEach(WriteForwarder::fail);
      default -> {}
    }
  }

  /**
   * Fails the writes already sent. The ensemble may have committed them, but a snapshot does not
   * identify requests, and such a write must not be applied again at cutover.
   */
  @Override
  public void onStateReplaced() {
    var indeterminate = new ArrayList<PendingWrite>();
    synchronized (lock) {
      pendingWrites.values().removeIf(each -> each.sent && indeterminate.add(each));
    }
    indeterminate.forEach(WriteForwarder::fail);
  }

  private List<PendingWrite> drainPending() {
    synchronized (lock) {
      List<PendingWrite> all = List.copyOf(pendingWrites.values());
      pendingWrites.clear();
      stalled = false;
      return all;
    }
  }

  private void complete(Txn txn, WriteResult result) {
    PendingWrite write;
    synchronized (lock) {
      write = pendingWrites.get(txn.cxid());
      if (write == null || !write.request.matches(txn)) {
        return;
      }
      pendingWrites.remove(txn.cxid());
    }
    Outcome outcome = outcome(write.submission.command(), txn, result.outcome());
    write.future.complete(
        new WriteResult(new ApplyResult(outcome, txn.zxid()), result.state(), false));
  }

  private static Outcome outcome(Command command, Txn txn, Outcome applied) {
    int error = errorOf(txn);
    if (error == 0) {
      return command instanceof Command.Multi
              || !(applied instanceof Outcome.MultiResult several)
              || several.results().isEmpty()
          ? applied
          : several.results().getFirst();
    }
    var rejected =
        new Outcome.Rejected(
            toErrorCode(error),
            command instanceof Command.Op op ? op.path() : null,
            "the source ZooKeeper ensemble rejected the write with error " + error,
            false);
    if (!(command instanceof Command.Multi)) {
      return rejected;
    }
    int failed = 0;
    while (!(txn.ops().get(failed) instanceof Op.Failed each && each.error() != 0)) {
      failed++;
    }
    return new Outcome.MultiRejected(true, failed, txn.ops().size(), rejected);
  }

  /** Returns the first error code of a failed transaction; 0 if it succeeded. */
  private static int errorOf(Txn txn) {
    for (Op op : txn.ops()) {
      if (op instanceof Op.Failed refused && refused.error() != 0) {
        return refused.error();
      }
    }
    return 0;
  }

  private static ErrorCode toErrorCode(int number) {
    for (ErrorCode code : ErrorCode.values()) {
      if (code.number() == number) {
        return code;
      }
    }
    return ErrorCode.RUNTIMEINCONSISTENCY;
  }
}
