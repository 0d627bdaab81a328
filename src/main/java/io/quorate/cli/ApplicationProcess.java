package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.process.SignalForwarder;
import io.quorate.cli.process.Signals;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The child process of {@code run} or {@code register}. It receives this process's signals, and
 * determines its exit status, so that a service manager can treat the two as one. Thread-safe.
 */
final class ApplicationProcess implements AutoCloseable {
  private final List<String> command;
  private final long stopTimeoutMs;
  private final int stopSignal;
  private final SignalForwarder signals;
  private final ShutdownAction shutdownAction;
  private final Object stopLock = new Object();
  private volatile boolean isShuttingDown;

  // Guarded by this.
  private @Nullable ProcessTree tree;

  /** A picocli mixin. */
  static final class StopOption {
    @Option(
        names = "--stop-timeout",
        defaultValue = "30s",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description =
            "Time between the stop signal and SIGKILL when COMMAND is stopped (default: 30s).")
    String timeout;

    @Option(
        names = "--stop-signal",
        defaultValue = "TERM",
        paramLabel = "SIGNAL",
        description = "Signal that stops COMMAND, such as QUIT for nginx (default: TERM).")
    String signal;

    int signalNumber() {
      try {
        return Signals.parse(signal);
      } catch (IllegalArgumentException e) {
        throw CliException.failed(
            "--stop-signal: unknown signal " + signal + "; use a name such as QUIT, or a number");
      }
    }
  }

  ApplicationProcess(List<String> command, StopOption stop, Runnable beforeShutdown) {
    this(command, stop, beforeShutdown, () -> {});
  }

  /**
   * @param beforeShutdown runs after SIGTERM, SIGINT or the stop signal, before the child is
   *     stopped
   * @param beforeExit runs once that has stopped the child
   */
  ApplicationProcess(
      List<String> command, StopOption stop, Runnable beforeShutdown, Runnable beforeExit) {
    this.command = command;
    stopTimeoutMs = TimeOption.millis(stop.timeout);
    stopSignal = stop.signalNumber();
    signals =
        new SignalForwarder(
            () -> currentTree().map(ProcessTree::root), stopSignal, /* stopsOnHangup= */ false);
    shutdownAction = new ShutdownAction(() -> shutDown(beforeShutdown, beforeExit));
  }

  /** Starts the command with additional environment variables. */
  synchronized Process start(Map<String, String> variables) {
    if (isShuttingDown) {
      throw CliException.failed("terminated before " + command.getFirst() + " started");
    }
    try {
      tree = new ProcessTree(command, variables);
    } catch (IOException e) {
      throw CliException.failed(command.getFirst() + " cannot be run: " + e.getMessage());
    }
    return tree.root();
  }

  /** Stops the command and every process that it has started, unless a shutdown will. */
  void stop() {
    if (!isShuttingDown) {
      stopTree();
    }
  }

  /** Does not hold the monitor, so that signals still reach a command that is slow to stop. */
  private void stopTree() {
    synchronized (stopLock) {
      currentTree().ifPresent(started -> started.stop(stopSignal, stopTimeoutMs));
    }
  }

  private synchronized Optional<ProcessTree> currentTree() {
    return Optional.ofNullable(tree);
  }

  private void shutDown(Runnable beforeShutdown, Runnable beforeExit) {
    isShuttingDown = true;
    try {
      beforeShutdown.run();
    } finally {
      stopTree();
    }
    beforeExit.run();
    signals.close();
    synchronized (this) {
      if (tree != null && !tree.root().isAlive()) {
        Runtime.getRuntime().halt(tree.root().exitValue());
      }
    }
  }

  /** Restores the signal handlers. After Ctrl-C, stops the processes that the command has left. */
  @Override
  public void close() {
    if (signals.isInterrupted()) {
      stop();
    }
    shutdownAction.close();
    signals.close();
  }
}
