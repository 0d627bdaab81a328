package io.quorate.cli.process;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Distinguishes a signal to the whole process group, such as a terminal's Ctrl-C, from one to this
 * process alone. Java does not report the sender, so a shell in the same group records the signals
 * that it receives too. The shell exits at the end of its input. Thread-safe.
 */
final class GroupSignals implements AutoCloseable {
  /** Responds to a signal's number with y if it has arrived since the last request, or else n. */
  private static final String SCRIPT =
      """
      for n; do eval "seen$n=n"; trap "seen$n=y again=y" "$n"; done
      printf .
      while again=; read -r n || [ "$again" ]; do
        [ -z "$n" ] || eval "seen=\\${seen$n:-n}; seen$n=n; printf \\$seen"
      done
      """;

  /** The shell merges a burst of one signal, as from a key that is held down. */
  private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Process shell;

  // Guarded by this.
  private final Map<Integer, Long> lastSeenNanos = new HashMap<>();

  private GroupSignals(Process shell) {
    this.shell = shell;
  }

  /** Returns empty without a controlling terminal, or without a shell. */
  static Optional<GroupSignals> watch(Iterable<Integer> signals) {
    try {
      new FileInputStream("/dev/tty").close();
      var builder = new ProcessBuilder("/bin/sh", "-c", SCRIPT, "quorate-signals");
      signals.forEach(signal -> builder.command().add(signal.toString()));
      builder.environment().clear();
      Process shell = ChildProcesses.start(builder);
      return shell.getInputStream().read() < 0
          ? Optional.empty()
          : Optional.of(new GroupSignals(shell));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Whether the group has just received {@code signal}. */
  synchronized boolean hasReceived(int signal) {
    try {
      shell.getOutputStream().write((signal + "\n").getBytes(StandardCharsets.US_ASCII));
      shell.getOutputStream().flush();
      if (shell.getInputStream().read() == 'y') {
        lastSeenNanos.put(signal, System.nanoTime());
        return true;
      }
    } catch (IOException e) {
      // The shell has exited. A duplicate signal does less harm than a lost one.
    }
    Long seenNanos = lastSeenNanos.get(signal);
    return seenNanos != null && System.nanoTime() - seenNanos < BURST_NANOS;
  }

  synchronized boolean hasEverReceived(int signal) {
    return hasReceived(signal) || lastSeenNanos.containsKey(signal);
  }

  @Override
  public synchronized void close() {
    shell.destroyForcibly().onExit().join();
  }
}
