package io.quorate.cli.process;

import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Receives the signals for which the JVM accepts no handler: SIGQUIT and the real-time signals.
 * After {@link #close}, they are ignored. Thread-safe.
 *
 * <p>Java code must not run in a signal handler. The handler is therefore the C function {@code
 * sigignore}, which changes the action of the signal that invoked it. A thread reinstalls the
 * handler periodically, and the action that it replaces shows whether the signal has arrived.
 */
final class ReservedSignals implements AutoCloseable {
  private static final long POLL_INTERVAL_MS = 100;

  /** Up to SIGRTMAX - 3: the JDK interrupts blocking I/O with the next one. */
  private static final int[] SIGNALS =
      IntStream.concat(IntStream.of(Signals.QUIT), IntStream.rangeClosed(34, 61)).toArray();

  private final long handler = Libc.address("sigignore");
  private final Thread thread;

  ReservedSignals(IntConsumer listener) {
    poll(ignoredByCaller -> {});
    thread = Thread.ofPlatform().daemon().name("quorate-signals").start(() -> run(listener));
  }

  private void run(IntConsumer listener) {
    try {
      while (true) {
        Thread.sleep(POLL_INTERVAL_MS);
        poll(listener);
      }
    } catch (InterruptedException e) {
      // Closed.
    }
  }

  private void poll(IntConsumer listener) {
    for (int signal : SIGNALS) {
      long replaced;
      synchronized (Libc.SIGNAL_LOCK) {
        replaced = Libc.callForPointer("signal", signal, handler);
      }
      if (replaced == Libc.SIG_IGN) {
        Thread.ofPlatform().daemon().name("quorate-signal").start(() -> listener.accept(signal));
      }
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
