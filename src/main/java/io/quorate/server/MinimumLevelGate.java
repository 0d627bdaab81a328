package io.quorate.server;

import io.quorate.server.NotAppliedException.Reason;
import io.quorate.state.FormatLevel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds requests until the local state has reached {@link FormatLevel#MIN_SERVING}, and then starts
 * them in their order of arrival. The state is below that level while a member replays an old log,
 * and until the leader has raised the level of a new cluster or of old data.
 *
 * <p>Because of this gate, only the package {@code state} knows the rules of lower levels.
 *
 * <p>Thread-safe. Once open, the gate stays open and costs one volatile load.
 */
final class MinimumLevelGate {
  private static final int MAX_HELD_REQUESTS = 10_000;

  private final Clock clock;
  private final BooleanSupplier hasMinimumLevel;
  private final Supplier<NotAppliedException> timeoutError;

  /** Guarded by {@code this}. A request stays here while it starts, so that none overtakes it. */
  private final Queue<HeldRequest> held = new ArrayDeque<>();

  private volatile boolean open;
  private boolean stopped;

  /**
   * @param turn completes with the rest of the request's timeout
   */
  private record HeldRequest(CompletableFuture<Duration> turn, long deadlineMs) {}

  MinimumLevelGate(
      Clock clock, BooleanSupplier hasMinimumLevel, Supplier<NotAppliedException> timeoutError) {
    this.clock = clock;
    this.hasMinimumLevel = hasMinimumLevel;
    this.timeoutError = timeoutError;
  }

  boolean isOpen() {
    return open || tryOpen();
  }

  private synchronized boolean tryOpen() {
    open = held.isEmpty() && hasMinimumLevel.getAsBoolean();
    return open;
  }

  /**
   * Starts {@code request} with the rest of {@code timeout}, once the level is reached. The future
   * fails with {@link NotAppliedException} if the timeout passes first.
   */
  <T> CompletableFuture<T> hold(
      Duration timeout, Function<Duration, CompletableFuture<T>> request) {
    var turn = new CompletableFuture<Duration>();
    CompletableFuture<T> result = turn.thenCompose(request);
    synchronized (this) {
      if (stopped) {
        return CompletableFuture.failedFuture(stopping());
      }
      if (held.size() == MAX_HELD_REQUESTS) {
        return CompletableFuture.failedFuture(timeoutError.get());
      }
      if (!open) {
        held.add(new HeldRequest(turn, clock.monotonicMs() + timeout.toMillis()));
        return result;
      }
    }
    turn.complete(timeout);
    return result;
  }

  /** Fails the overdue requests, and starts the others if they may. Called on every tick. */
  void tick() {
    if (isOpen()) {
      return;
    }
    long nowMs = clock.monotonicMs();
    removeDueBy(nowMs).forEach(request -> request.turn.completeExceptionally(timeoutError.get()));
    if (hasMinimumLevel.getAsBoolean()) {
      for (HeldRequest next = first(); next != null; next = first()) {
        next.turn.complete(Duration.ofMillis(next.deadlineMs - nowMs));
        remove(next);
      }
    }
  }

  /** Fails the held requests, and those that would be held later. */
  void stop() {
    synchronized (this) {
      stopped = true;
    }
    removeDueBy(Long.MAX_VALUE).forEach(request -> request.turn.completeExceptionally(stopping()));
  }

  private synchronized List<HeldRequest> removeDueBy(long timeMs) {
    var due = new ArrayList<HeldRequest>();
    held.removeIf(request -> request.deadlineMs <= timeMs && due.add(request));
    return due;
  }

  private synchronized @Nullable HeldRequest first() {
    return held.peek();
  }

  private synchronized void remove(HeldRequest request) {
    held.remove(request);
  }

  private static NotAppliedException stopping() {
    return new NotAppliedException(Reason.STOPPING, "this member is shutting down");
  }
}
