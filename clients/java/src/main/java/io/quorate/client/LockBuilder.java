package io.quorate.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A lock request with any combination of options, from {@link Quorate#lockBuilder}. Not
 * thread-safe.
 */
public final class LockBuilder {
  final String path;
  Optional<Duration> period = Optional.empty();
  Optional<Duration> maxWait = Optional.empty();
  Optional<Consumer<String>> listener = Optional.empty();

  private final LockAcquirer acquirer;
  private final String owner;
  private LockMode mode = LockMode.EXCLUSIVE;

  LockBuilder(LockAcquirer acquirer, String path, String owner) {
    this.acquirer = acquirer;
    this.path = path;
    this.owner = owner;
  }

  /** Sets the mode (default {@link LockMode#EXCLUSIVE}). */
  public LockBuilder mode(LockMode mode) {
    this.mode = mode;
    return this;
  }

  /** Grants the lock at most once per period, as {@link Quorate#lockOnce} does. */
  public LockBuilder every(Duration period) {
    this.period = Optional.of(period);
    return this;
  }

  /** Limits the wait, which is unlimited by default. Zero acquires the lock only if it is free. */
  public LockBuilder waitAtMost(Duration wait) {
    this.maxWait = Optional.of(wait);
    return this;
  }

  /**
   * Sets a listener for the JSON body of each response that does not grant the lock: the position
   * in the wait queue, or the error {@code LOCKED} or {@code DONE}. It must not block.
   */
  public LockBuilder onNotGranted(Consumer<String> listener) {
    this.listener = Optional.of(listener);
    return this;
  }

  /**
   * Returns empty if the wait has ended, or the lock was already acquired in this period.
   *
   * @throws QuorateException {@code SESSIONEXPIRED} if this period may have been granted to a
   *     session of this call that has expired, so that no client runs the job
   */
  public Optional<Holding> acquire() {
    return acquirer.lock(this);
  }

  Map<String, Object> toJson() {
    var document = new HashMap<>(mode.toJson(owner));
    period.ifPresent(time -> document.put("every", time.toMillis() + "ms"));
    return document;
  }

  /**
   * Returns the non-blocking view, as described at {@link AsyncQuorate}. Do not change the builder
   * while its request is in flight.
   */
  public Async async() {
    return new Async();
  }

  /** The non-blocking view of a {@link LockBuilder}. */
  public final class Async {
    private final AsyncRunner runner = new AsyncRunner(acquirer.cluster);

    private Async() {}

    /** See {@link LockBuilder#acquire()}. */
    public CompletableFuture<Optional<Holding>> acquire() {
      return runner.acquire(LockBuilder.this::acquire, AsyncQuorate::releaseIfPresent);
    }
  }
}
