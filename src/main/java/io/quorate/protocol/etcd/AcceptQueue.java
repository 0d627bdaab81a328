package io.quorate.protocol.etcd;

import io.quorate.server.expiry.HeartbeatBacklog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Paces the setup of new connections, so that the event loops keep serving the open ones while a
 * fleet reconnects. Otherwise one round of a loop outlasts the clients' timeouts, and they all
 * reconnect again.
 *
 * <p>The queue alternates between its oldest and its newest connection. In FIFO order alone, every
 * setup would start just before its client gives up. Confined to the acceptor's event loop.
 *
 * @param <C> an accepted connection
 */
final class AcceptQueue<C> {
  /** Limit on the setups in one round of the event loops. */
  static final int MAX_SETUPS = 32;

  static final int MAX_WAITING = 4_096;

  private final Consumer<C> setUp;
  private final LongSupplier monotonicMs;
  private final Runnable overloadListener;
  private final Deque<Waiting<C>> waiting = new ArrayDeque<>();
  private int setups;
  private boolean isTurnOfNewest;

  private record Waiting<C>(C connection, long acceptedMs) {}

  /**
   * @param setUp must lead to a later call of {@link #onSetUp}
   */
  AcceptQueue(Consumer<C> setUp, LongSupplier monotonicMs, Runnable overloadListener) {
    this.setUp = setUp;
    this.monotonicMs = monotonicMs;
    this.overloadListener = overloadListener;
  }

  void add(C connection) {
    waiting.add(new Waiting<>(connection, monotonicMs.getAsLong()));
    if (setups < MAX_SETUPS || waiting.size() > MAX_WAITING) {
      start(waiting.removeFirst());
    }
  }

  void onSetUp() {
    setups--;
    if (setups < MAX_SETUPS && !waiting.isEmpty()) {
      start(isTurnOfNewest ? waiting.removeLast() : waiting.removeFirst());
      isTurnOfNewest = !isTurnOfNewest;
    }
  }

  /** Removes all waiting connections, and passes them to {@code close}. */
  void clear(Consumer<C> close) {
    waiting.forEach(next -> close.accept(next.connection));
    waiting.clear();
  }

  private void start(Waiting<C> next) {
    if (waiting.size() >= MAX_SETUPS
        && monotonicMs.getAsLong() - next.acceptedMs >= HeartbeatBacklog.OVERLOAD_DELAY_MS) {
      overloadListener.run();
    }
    setups++;
    setUp.accept(next.connection);
  }
}
