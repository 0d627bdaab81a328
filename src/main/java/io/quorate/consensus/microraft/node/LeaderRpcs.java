package io.quorate.consensus.microraft.node;

import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * RPCs from a member's {@code LogConsumer} to the leader's, which bypass the log. Handles both the
 * calling and the serving side.
 *
 * <p>A deposed leader may not know it yet. A response therefore waits for a read index round, in
 * which a quorum confirms that no later leader existed when the request was handled (Raft thesis
 * §6.4). Concurrent RPCs and reads share a round.
 *
 * <p>Confined to the Raft thread.
 */
public final class LeaderRpcs {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderRpcs.class);

  private final RaftContext context;
  private final PendingLeaderRequests<byte[]> pending;
  private final Consumer<CompletableFuture<Long>> requestReadIndex;

  LeaderRpcs(
      RaftContext context,
      Consumer<CompletableFuture<Long>> requestReadIndex,
      long firstRequestId) {
    this.requestReadIndex = requestReadIndex;
    this.context = context;
    pending =
        new PendingLeaderRequests<>(
            context,
            firstRequestId,
            context.config().electionTimeout().toNanos(),
            (future, reason) -> future.completeExceptionally(new NoQuorumException(reason)));
  }

  /** Sends a request to the leader, or handles it locally if this member is the leader. */
  public void call(byte[] payload, CompletableFuture<byte[]> future) {
    if (context.isLeader()) {
      try {
        handle(context.config().id(), payload, future);
      } catch (RuntimeException e) {
        future.completeExceptionally(e);
      }
    } else if (!pending.send(requestId -> new PeerFrame.RpcRequest(requestId, payload), future)) {
      future.completeExceptionally(new NoQuorumException("no leader is reachable"));
    }
  }

  /**
   * Handles a request from another member. No response is sent if this member is not the leader or
   * cannot parse the request: a malformed request must not crash this leader and each of its
   * successors.
   */
  public void onRequest(PeerEndpoint from, PeerFrame.RpcRequest request) {
    if (!context.isLeader()) {
      return;
    }
    var future = new CompletableFuture<byte[]>();
    future.thenAccept(
        response -> context.send(from, new PeerFrame.RpcResponse(request.requestId(), response)));
    try {
      handle(from.id(), request.payload(), future);
    } catch (RuntimeException e) {
      LOG.warn("Failed to handle leader RPC: from={}", from.id(), e);
    }
  }

  private void handle(int fromId, byte[] payload, CompletableFuture<byte[]> future) {
    Leadership leadership = context.leadership();
    byte[] response = context.logConsumer().handleRpc(fromId, payload);
    var readIndex = new CompletableFuture<Long>();
    readIndex.whenComplete(
        (index, failure) -> {
          // After a leader change, the read index comes from the new leader.
          if (failure == null && context.leadership().equals(leadership)) {
            future.complete(response);
          } else {
            future.completeExceptionally(new NoQuorumException("no quorum confirmed the leader"));
          }
        });
    requestReadIndex.accept(readIndex);
  }

  public void onResponse(PeerFrame.RpcResponse response) {
    pending.onResponse(response.requestId(), response.payload());
  }

  public void expire(long nowNanos) {
    pending.expire(nowNanos, "timed out waiting for the leader's response");
  }

  public void failAll(String reason) {
    pending.failAll(reason);
  }
}
