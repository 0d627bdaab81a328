package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * The child process of {@code run} or {@code register}. It receives this process's signals, and
 * determines its exit status, so that a service manager can treat the two as one. Thread-safe.
 */
final class ApplicationProcess implements AutoCloseable {
  /** The JVM reserves QUIT and USR2. */
  private static final List<String> FORWARDED_SIGNALS = List.of("HUP", "USR1");

  private final List<String> command;
  private final long stopTimeoutMs;
  private final Map<Signal, SignalHandler> previousHandlers = new HashMap<>();
  private final ShutdownAction shutdownAction;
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
        description = "Time between SIGTERM and SIGKILL when COMMAND is stopped (default: 30s).")
    String timeout;
  }

  /**
   * @param beforeShutdown runs after SIGTERM or SIGINT, before the child is stopped
   */
  ApplicationProcess(List<String> command, StopOption stop, Runnable beforeShutdown) {
    ProcessArguments.requirePassable(command);
    this.command = command;
    stopTimeoutMs = TimeOption.millis(stop.timeout);
    shutdownAction = new ShutdownAction(() -> shutDown(beforeShutdown));
    for (String name : FORWARDED_SIGNALS) {
      try {
        var signal = new Signal(name);
        previousHandlers.put(signal, Signal.handle(signal, this::forward));
      } catch (IllegalArgumentException e) {
        // Windows has no such signal.
      }
    }
  }

  /** Starts the command with additional environment variables. */
  synchronized Process start(Map<String, String> variables) {
    if (isShuttingDown) {
      throw CliException.failed("terminated before " + command.getFirst() + " started");
    }
    var builder = new ProcessBuilder(command).inheritIO();
    builder.environment().putAll(variables);
    try {
      tree = new ProcessTree(builder);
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

  private synchronized void stopTree() {
    if (tree != null) {
      tree.stop(stopTimeoutMs);
    }
  }

  private synchronized void forward(Signal signal) {
    if (tree != null && tree.root().isAlive()) {
      try { // Java itself can send only TERM and KILL.
        String kill = "kill -s " + signal.getName() + " " + tree.root().pid();
        new ProcessBuilder(ProcessArguments.shell(kill)).inheritIO().start();
      } catch (IOException e) {
        SupervisedProcess.printNotice("cannot forward " + signal + ": " + e.getMessage());
      }
    }
  }

  private void shutDown(Runnable beforeShutdown) {
    isShuttingDown = true;
    try {
      beforeShutdown.run();
    } finally {
      stopTree();
    }
    synchronized (this) {
      if (tree != null && !tree.root().isAlive()) {
        Runtime.getRuntime().halt(tree.root().exitValue());
      }
    }
  }

  /** Restores the signal handlers. Does not stop the command. */
  @Override
  public void close() {
    shutdownAction.close();
    previousHandlers.forEach(Signal::handle);
  }
}
