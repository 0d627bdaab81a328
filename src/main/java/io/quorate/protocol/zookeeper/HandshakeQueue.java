package io.quorate.protocol.zookeeper;

import io.netty.channel.Channel;
import io.quorate.server.overload.OverloadState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Orders the CPU-intensive steps of TLS handshakes. Once they are late, the newest runs first,
 * because the clients of the oldest will give up before their next step. Steps of closed
 * connections are dropped. Thread-safe.
 */
final class HandshakeQueue {
  /** With fewer waiting steps, a delay is due to a pause of the process and not to overload. */
  private static final int MIN_OVERLOAD_STEPS = 32;

  private final Executor executor;
  private final LongSupplier monotonicMs;
  private final Runnable overloadListener;

  /** Guarded by this. The executor has one pending call of {@link #runNext} for each. */
  private final Deque<Step> steps = new ArrayDeque<>();

  private record Step(Channel channel, Runnable task, long arrivalMs) {}

  /**
   * @param overloadListener called while handshakes, and the heartbeats behind them, are late
   */
  HandshakeQueue(Executor executor, LongSupplier monotonicMs, Runnable overloadListener) {
    this.executor = executor;
    this.monotonicMs = monotonicMs;
    this.overloadListener = overloadListener;
  }

  Executor executorFor(Channel channel) {
    return task -> {
      synchronized (this) {
        steps.add(new Step(channel, task, monotonicMs.getAsLong()));
      }
      executor.execute(this::runNext);
    };
  }

  private void runNext() {
    Step step;
    boolean isLate;
    synchronized (this) {
      boolean isClosed = !steps.element().channel.isActive();
      isLate =
          steps.size() >= MIN_OVERLOAD_STEPS
              && monotonicMs.getAsLong() - steps.element().arrivalMs
                  >= OverloadState.OVERLOAD_DELAY_MS;
      step = isLate && !isClosed ? steps.removeLast() : steps.removeFirst();
    }
    if (isLate) {
      overloadListener.run();
    }
    if (step.channel.isActive()) {
      step.task.run();
    }
  }
}
