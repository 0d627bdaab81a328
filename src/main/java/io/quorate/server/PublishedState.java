package io.quorate.server;

import io.quorate.server.watch.StateHolder;
import io.quorate.state.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Holds the latest state that is visible to readers, and the requests that wait for a later log
 * index or zxid.
 *
 * <p>Thread-safe. Only the applier thread publishes; a read costs one volatile load.
 */
public final class PublishedState {
  private static final int MIN_SWEEP_THRESHOLD = 64;

  private final Object lock = new Object();
  private final PriorityQueue<Waiter> byIndex =
      new PriorityQueue<>(Comparator.comparingLong(Waiter::target));
  private final PriorityQueue<Waiter> byZxid =
      new PriorityQueue<>(Comparator.comparingLong(Waiter::target));
  private final StateHolder holder;

  /** Written after {@link #holder}, so the state is at least as new. */
  private volatile long appliedIndex;

  /** Whether the latest state is closed; known even while that state is released. */
  private volatile boolean closed;

  /** The format level of the latest state; likewise. */
  private volatile int level;

  /** See {@link Coordinator#accessChangeZxid}. Written before {@link #holder}. */
  private volatile long accessChangeZxid;

  /**
   * Number of waiters at which the cancelled and timed-out ones are removed. Guarded by {@code
   * lock}.
   */
  private int sweepThreshold = MIN_SWEEP_THRESHOLD;

  PublishedState(State state) {
    holder = new StateHolder(state);
    closed = state.policies().isClosed();
    level = state.level();
    accessChangeZxid = state.zxid();
  }

  private record Waiter(long target, CompletableFuture<State> future) {}

  /** See {@link StateHolder#get}. */
  State state() {
    return holder.get();
  }

  /** Returns the index of the last applied entry. */
  long index() {
    return appliedIndex;
  }

  boolean isClosed() {
    return closed;
  }

  int level() {
    return level;
  }

  long accessChangeZxid() {
    return accessChangeZxid;
  }

  boolean isReleased() {
    return holder.peek() == null;
  }

  /** See {@link StateHolder#release}. */
  void release(CompletionStage<?> load) {
    holder.release(load);
  }

  /**
   * Returns a future of the state with the log applied up to {@code index}. Unless it is already
   * complete, it completes on the applier thread, so callbacks must not block. Cancel it to stop
   * waiting.
   */
  CompletableFuture<State> whenApplied(long index) {
    State current = appliedIndex >= index ? holder.peek() : null;
    return current != null ? CompletableFuture.completedFuture(current) : addWaiter(byIndex, index);
  }

  /** As {@link #whenApplied}, but waits until the state reaches {@code zxid}. */
  CompletableFuture<State> whenZxid(long zxid) {
    State current = holder.peek();
    return current != null && current.zxid() >= zxid
        ? CompletableFuture.completedFuture(current)
        : addWaiter(byZxid, zxid);
  }

  private CompletableFuture<State> addWaiter(PriorityQueue<Waiter> waiters, long target) {
    var future = new CompletableFuture<State>();
    synchronized (lock) {
      State current = holder.peek();
      if (current != null && (waiters == byIndex ? appliedIndex : current.zxid()) >= target) {
        return CompletableFuture.completedFuture(current);
      }
      if (byIndex.size() + byZxid.size() >= sweepThreshold) {
        byIndex.removeIf(waiter -> waiter.future.isDone());
        byZxid.removeIf(waiter -> waiter.future.isDone());
        sweepThreshold = Math.max(MIN_SWEEP_THRESHOLD, 2 * (byIndex.size() + byZxid.size()));
      }
      waiters.add(new Waiter(target, future));
    }
    return future;
  }

  /**
   * Ends a {@link #release} without running callbacks, which may need locks that waiting readers
   * hold.
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged part of the state keeps its identity
  void resume(State state) {
    State previous = holder.peek();
    if (previous == null
        || previous.policies() != state.policies()
        || previous.rules() != state.rules()) {
      accessChangeZxid = state.zxid();
    }
    closed = state.policies().isClosed();
    holder.set(state);
    level = state.level();
  }

  void publish(State state, long index) {
    var ready = new ArrayList<CompletableFuture<State>>();
    synchronized (lock) {
      resume(state);
      appliedIndex = index;
      drainReady(byIndex, index, ready);
      drainReady(byZxid, state.zxid(), ready);
    }
    for (CompletableFuture<State> future : ready) {
      future.complete(state);
    }
  }

  private static void drainReady(
      PriorityQueue<Waiter> waiters, long reached, List<CompletableFuture<State>> ready) {
    while (!waiters.isEmpty() && waiters.element().target <= reached) {
      ready.add(waiters.remove().future);
    }
  }
}
