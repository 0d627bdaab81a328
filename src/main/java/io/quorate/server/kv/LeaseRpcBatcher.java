package io.quorate.server.kv;

import io.quorate.consensus.Replicator;
import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.kv.LeaseTracker.BatchResponse;
import io.quorate.server.kv.LeaseTracker.LeaseRequest;
import io.quorate.server.kv.LeaseTracker.TtlResult;
import io.quorate.state.MirroredTree;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Sends lease keep-alive and time-to-live requests to the leader. One RPC is in flight at a time,
 * and requests that arrive meanwhile are batched into the next. Thread-safe.
 */
final class LeaseRpcBatcher {
  /** Limit on leases per RPC, which keeps a message below the maximum of 1 MB. */
  private static final int MAX_BATCH_SIZE = 50_000;

  private final Replicator replicator;
  private final byte rpcType;

  private final Object lock = new Object();
  // Guarded by lock.
  private List<PendingRequest> pending = new ArrayList<>();
  private boolean rpcInFlight;

  private record PendingRequest(
      LeaseRequest request, CompletableFuture<LeaseResponse> response, Executor sender) {}

  /** The response for one lease from the leader of {@code term}. */
  record LeaseResponse(long term, TtlResult ttl) {}

  /**
   * @param rpcType the first byte of each request
   */
  LeaseRpcBatcher(Replicator replicator, byte rpcType) {
    this.replicator = replicator;
    this.rpcType = rpcType;
  }

  /**
   * Queues a request. Fails with {@link NotAppliedException} if no leader is tracking leases.
   *
   * @param sender sends the RPC that this request is first in; a delay lets others share it
   */
  CompletableFuture<LeaseResponse> submit(LeaseRequest request, Executor sender) {
    var response = new CompletableFuture<LeaseResponse>();
    boolean isFirst;
    synchronized (lock) {
      isFirst = pending.isEmpty();
      pending.add(new PendingRequest(request, response, sender));
    }
    if (isFirst) {
      sender.execute(this::sendNextBatch);
    }
    return response;
  }

  private void sendNextBatch() {
    List<PendingRequest> batch;
    synchronized (lock) {
      if (rpcInFlight || pending.isEmpty()) {
        return;
      }
      rpcInFlight = true;
      int count = Math.min(MAX_BATCH_SIZE, pending.size());
      batch = List.copyOf(pending.subList(0, count));
      pending = new ArrayList<>(pending.subList(count, pending.size()));
    }
    replicator
        .callLeader(
            LeaseTracker.encodeRequest(
                rpcType, batch.stream().map(PendingRequest::request).toList()))
        .whenComplete(
            (response, failure) -> {
              PendingRequest next;
              synchronized (lock) {
                rpcInFlight = false;
                next = pending.isEmpty() ? null : pending.getFirst();
              }
              complete(
                  batch,
                  failure == null
                      ? LeaseTracker.decodeResponse(response)
                      : new BatchResponse(OptionalLong.empty(), List.of()));
              if (next != null) {
                next.sender.execute(this::sendNextBatch);
              }
            });
  }

  private static void complete(List<PendingRequest> batch, BatchResponse batchResponse) {
    for (int i = 0; i < batch.size(); i++) {
      CompletableFuture<LeaseResponse> response = batch.get(i).response;
      if (i < batchResponse.results().size()
          && batchResponse.results().get(i) instanceof TtlResult.ReadOnly) {
        response.completeExceptionally(
            new NotAppliedException(Reason.READ_ONLY, MirroredTree.keysReadOnlyDetail()));
      } else if (batchResponse.term().isPresent() && i < batchResponse.results().size()) {
        response.complete(
            new LeaseResponse(batchResponse.term().getAsLong(), batchResponse.results().get(i)));
      } else {
        response.completeExceptionally(
            new NotAppliedException(Reason.NO_QUORUM, "no leader is tracking leases yet"));
      }
    }
  }
}
