package io.quorate.protocol.zookeeper;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.quorate.server.overload.OverloadState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLHandshakeException;

/**
 * Orders the CPU-intensive steps of TLS handshakes. Started handshakes go first: under overload,
 * few would otherwise get all of their steps before the client gives up. Once the others are late,
 * the newest starts first, because the clients of the oldest will soon give up. Steps of closed
 * connections are dropped. Thread-safe.
 */
final class HandshakeQueue {
  /** With fewer waiting steps, a delay is due to a pause of the process and not to overload. */
  private static final int MIN_OVERLOAD_STEPS = 32;

  /**
   * Twice the steps of an mTLS handshake with one HelloRetryRequest. RFC 8446 allows no second one,
   * but some JDKs do, so one connection could starve all new handshakes.
   */
  static final int MAX_STEPS = 8;

  private final Executor executor;
  private final LongSupplier monotonicMs;
  private final Runnable overloadListener;

  // Guarded by this. The executor has one pending call of runNext for each step.
  private final Deque<Step> firstSteps = new ArrayDeque<>();
  private final Queue<Step> laterSteps = new ArrayDeque<>();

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
    var stepCount = new AtomicInteger();
    return task -> {
      int stepNumber = stepCount.incrementAndGet();
      if (stepNumber > MAX_STEPS) {
        failHandshake(channel);
        return;
      }
      Queue<Step> steps = stepNumber == 1 ? firstSteps : laterSteps;
      synchronized (this) {
        steps.add(new Step(channel, task, monotonicMs.getAsLong()));
      }
      executor.execute(this::runNext);
    };
  }

  /** Reports the failure as the TLS handler reports its own, so that the connection logs it. */
  private static void failHandshake(Channel channel) {
    var failure =
        new SSLHandshakeException("the client's messages need more than " + MAX_STEPS + " steps");
    channel.pipeline().fireUserEventTriggered(new SslHandshakeCompletionEvent(failure));
    channel.close();
  }

  private void runNext() {
    Step step;
    boolean isLate;
    synchronized (this) {
      isLate = isLate(firstSteps) || isLate(laterSteps);
      step = laterSteps.isEmpty() ? takeFirstStep(isLate) : laterSteps.remove();
    }
    if (isLate) {
      overloadListener.run();
    }
    if (step.channel.isActive()) {
      step.task.run();
    }
  }

  private boolean isLate(Queue<Step> steps) {
    Step oldest = steps.peek();
    return oldest != null
        && firstSteps.size() + laterSteps.size() >= MIN_OVERLOAD_STEPS
        && monotonicMs.getAsLong() - oldest.arrivalMs >= OverloadState.OVERLOAD_DELAY_MS;
  }

  private Step takeFirstStep(boolean isLate) {
    boolean isOldestClosed = !firstSteps.element().channel.isActive();
    return isLate && !isOldestClosed ? firstSteps.removeLast() : firstSteps.removeFirst();
  }
}
