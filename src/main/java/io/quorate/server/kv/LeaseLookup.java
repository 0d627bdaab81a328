package io.quorate.server.kv;

import io.quorate.server.Clock;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.Failures;
import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.expiry.HeartbeatBatching;
import io.quorate.server.kv.KvStore.LeaseTtl;
import io.quorate.server.kv.KvStore.Revisioned;
import io.quorate.server.kv.LeaseRpcBatcher.LeaseResponse;
import io.quorate.server.kv.LeaseTracker.LeaseOp;
import io.quorate.server.kv.LeaseTracker.LeaseRequest;
import io.quorate.server.kv.LeaseTracker.TtlResult;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Lease;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Executes a lease keep-alive or time-to-live request, which only the leader can serve.
 * Thread-safe.
 */
final class LeaseLookup {
  private static final long RETRY_DELAY_MS = 20;

  private final Coordinator coordinator;
  private final Clock clock;
  private final LeaseRpcBatcher batcher;
  private final Consumer<State> authorize;
  private final Function<KeyCommand, CompletableFuture<?>> replicate;

  /**
   * @param authorize throws if the client lacks the required permission in the given state
   * @param replicate submits a command to the log
   */
  LeaseLookup(
      Coordinator coordinator,
      Clock clock,
      LeaseRpcBatcher batcher,
      Consumer<State> authorize,
      Function<KeyCommand, CompletableFuture<?>> replicate) {
    this.coordinator = coordinator;
    this.clock = clock;
    this.batcher = batcher;
    this.authorize = authorize;
    this.replicate = replicate;
  }

  /**
   * @param missingLeaseTtl the remaining TTL to report if the lease does not exist, in seconds
   */
  CompletableFuture<Revisioned<LeaseTtl>> execute(LeaseRequest request, long missingLeaseTtl) {
    var result = new CompletableFuture<Revisioned<LeaseTtl>>();
    long deadlineMs = clock.monotonicMs() + coordinator.requestTimeout().toMillis();
    execute(request, missingLeaseTtl, deadlineMs, result);
    return result;
  }

  /**
   * Queries the leader, then uses a read index to confirm that it was still the leader when it
   * responded. Retries inconclusive attempts until the deadline.
   */
  private void execute(
      LeaseRequest request,
      long missingLeaseTtl,
      long deadlineMs,
      CompletableFuture<Revisioned<LeaseTtl>> result) {
    batcher
        .submit(request, sender())
        .thenCompose(
            response ->
                coordinator
                    .read(Consistency.LINEARIZABLE)
                    .thenCompose(state -> validate(request, response, state, missingLeaseTtl)))
        .whenComplete(
            (ttl, failure) -> {
              if (failure == null && ttl.isPresent()) {
                result.complete(ttl.get());
              } else if (clock.monotonicMs() < deadlineMs
                  && (failure == null || isRetryable(failure))) {
                coordinator
                    .environment()
                    .delayedExecutor(RETRY_DELAY_MS, TimeUnit.MILLISECONDS)
                    .execute(() -> execute(request, missingLeaseTtl, deadlineMs, result));
              } else {
                result.completeExceptionally(
                    failure != null
                        ? Failures.causeOf(failure)
                        : new NotAppliedException(
                            Reason.NO_QUORUM,
                            "timed out waiting for a leader to report the lease's remaining TTL"));
              }
            });
  }

  private Executor sender() {
    long delayMs = HeartbeatBatching.delayMs(coordinator.state().keys().leases().size());
    return delayMs == 0
        ? Runnable::run
        : coordinator.environment().delayedExecutor(delayMs, TimeUnit.MILLISECONDS);
  }

  private static boolean isRetryable(Throwable failure) {
    return Failures.causeOf(failure) instanceof NotAppliedException notApplied
        && notApplied.reason() == Reason.NO_QUORUM;
  }

  /** Validates the leader's response against {@code state}. Returns empty if a retry is needed. */
  private CompletableFuture<Optional<Revisioned<LeaseTtl>>> validate(
      LeaseRequest request, LeaseResponse response, State state, long missingLeaseTtl) {
    authorize.accept(state);
    Lease lease = state.keys().leases().get(request.id());
    long revision = state.keys().revision();
    if (lease == null) {
      return conclusive(new Revisioned<>(revision, new LeaseTtl(request.id(), 0, missingLeaseTtl)));
    }
    if (!(response.ttl() instanceof TtlResult.Remaining remaining)
        || coordinator.replicator().leadership().term() != response.term()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (request.op() == LeaseOp.TIME_TO_LIVE) {
      return conclusive(
          new Revisioned<>(
              revision, new LeaseTtl(request.id(), lease.ttlSeconds(), remaining.ms() / 1_000)));
    }
    var renewed =
        new Revisioned<>(
            revision, new LeaseTtl(request.id(), lease.ttlSeconds(), lease.ttlSeconds()));
    if (lease.remainingSeconds() == lease.ttlSeconds()) {
      return conclusive(renewed);
    }
    // Reset the remaining TTL in the log, or the next leader would resume from the stale value.
    var fullTtl = new KeyCommand.RemainingTtl(request.id(), lease.ttlSeconds());
    return replicate
        .apply(new KeyCommand.CheckpointLeases(List.of(fullTtl)))
        .thenCompose(recorded -> conclusive(renewed));
  }

  private static CompletableFuture<Optional<Revisioned<LeaseTtl>>> conclusive(
      Revisioned<LeaseTtl> ttl) {
    return CompletableFuture.completedFuture(Optional.of(ttl));
  }
}
