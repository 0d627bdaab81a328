package io.quorate.consensus.microraft.node;

import io.quorate.consensus.microraft.frame.PeerFrame;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/**
 * Matches responses to in-flight requests to the leader. Each request has a unique ID and a
 * deadline. Callers also fail requests when the leader changes or its connection is lost.
 *
 * <p>Confined to the Raft thread.
 *
 * @param <T> the response type
 */
public final class PendingLeaderRequests<T> {
  private final RaftContext context;
  private final long defaultTimeoutNanos;
  private final BiConsumer<CompletableFuture<T>, String> onNoResponse;

  /** By request ID, in the order of sending. */
  private final Map<Long, PendingRequest<T>> inFlight = new LinkedHashMap<>();

  private long nextRequestId;

  private record PendingRequest<T>(CompletableFuture<T> future, int targetId, long deadlineNanos) {}

  /**
   * @param firstRequestId must be far from the IDs used before a restart, whose responses may still
   *     arrive
   * @param timeoutNanos time to wait for a response
   * @param onNoResponse completes the future of a request that will get no response, given the
   *     reason
   */
  public PendingLeaderRequests(
      RaftContext context,
      long firstRequestId,
      long timeoutNanos,
      BiConsumer<CompletableFuture<T>, String> onNoResponse) {
    this.context = context;
    this.nextRequestId = firstRequestId;
    this.defaultTimeoutNanos = timeoutNanos;
    this.onNoResponse = onNoResponse;
  }

  /**
   * Sends a request to the current leader.
   *
   * @param frameFactory builds the frame from the request ID
   * @return false only if nothing was sent; {@code future} is then left incomplete
   */
  public boolean send(LongFunction<PeerFrame> frameFactory, CompletableFuture<T> future) {
    return send(frameFactory, future, defaultTimeoutNanos);
  }

  /** Sends a request with a timeout of its own to the current leader. */
  public boolean send(
      LongFunction<PeerFrame> frameFactory, CompletableFuture<T> future, long timeoutNanos) {
    int leaderId = context.leadership().leaderId();
    return leaderId != 0 && send(leaderId, frameFactory, future, timeoutNanos);
  }

  /** Sends a request to the member with this ID. */
  boolean send(int id, LongFunction<PeerFrame> frameFactory, CompletableFuture<T> future) {
    return send(id, frameFactory, future, defaultTimeoutNanos);
  }

  private boolean send(
      int id,
      LongFunction<PeerFrame> frameFactory,
      CompletableFuture<T> future,
      long timeoutNanos) {
    long requestId = nextRequestId++;
    inFlight.put(requestId, new PendingRequest<>(future, id, context.nanoTime() + timeoutNanos));
    if (context.send(id, frameFactory.apply(requestId))) {
      return true;
    }
    inFlight.remove(requestId);
    return false;
  }

  public void onResponse(long requestId, T response) {
    PendingRequest<T> pending = inFlight.remove(requestId);
    if (pending != null) {
      pending.future().complete(response);
    }
  }

  /** Fails the requests whose deadline has passed. */
  public void expire(long nowNanos, String reason) {
    if (!inFlight.isEmpty()) {
      failIf(pending -> nowNanos - pending.deadlineNanos() >= 0, reason);
    }
  }

  /** Fails the requests that were sent to the matching member IDs. */
  public void failSentTo(IntPredicate targetIds, String reason) {
    failIf(pending -> targetIds.test(pending.targetId()), reason);
  }

  public void failAll(String reason) {
    failIf(pending -> true, reason);
  }

  private void failIf(Predicate<PendingRequest<T>> filter, String reason) {
    List<CompletableFuture<T>> failed = new ArrayList<>();
    inFlight.values().removeIf(pending -> filter.test(pending) && failed.add(pending.future()));
    failed.forEach(future -> onNoResponse.accept(future, reason));
  }
}
