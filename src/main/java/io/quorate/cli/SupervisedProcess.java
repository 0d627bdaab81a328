package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ControlCharacters;
import io.quorate.cli.process.SignalForwarder;
import io.quorate.cli.process.Signals;
import io.quorate.client.Holding;
import io.quorate.client.Holding.Cause;
import io.quorate.client.Holding.Loss;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a child process while a lock or leadership is held.
 *
 * <p>The child's process tree is terminated when the lock is lost or this JVM shuts down. The lock
 * is not released until the whole tree has exited. The command's thread and a shutdown hook share
 * the mutable state, guarded by {@code this}.
 */
final class SupervisedProcess implements AutoCloseable {
  private static final long POLL_INTERVAL_MS = 50;

  /** Delay before notifying the user that background processes are keeping the lock held. */
  private static final long NOTICE_DELAY_MS = 1_000;

  /** Time between SIGTERM and SIGKILL when another client may already hold the lock. */
  private static final long KILL_DELAY_MS = 2_000;

  private final Quorate quorate;
  private final String clusterId;
  private final long graceMs;
  private final Thread shutdownHook = new Thread(this::onShutdown, "quorate-leave");

  // Guarded by this.
  private boolean shuttingDown;
  private @Nullable ProcessTree processTree;
  private @Nullable Holding currentHolding;
  private long killDeadlineMs = Long.MAX_VALUE;

  /**
   * @param quorate the client, which is closed together with this object
   * @param graceMs at shutdown, how long only the child has been signalled
   */
  SupervisedProcess(Quorate quorate, String clusterId, long graceMs) {
    this.clusterId = clusterId;
    this.graceMs = graceMs;
    this.quorate = quorate;
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /**
   * Acquires the lock through {@code acquirer}, runs {@code command} and returns its exit status.
   * Returns 0 without running it if {@code acquirer} gives up.
   */
  int run(Function<Quorate, Optional<Holding>> acquirer, List<String> command) {
    Optional<Holding> holding;
    try {
      holding = acquirer.apply(quorate);
    } catch (QuorateException e) {
      blockIfShuttingDown();
      throw CliClient.toCliException(e);
    }
    return holding.isEmpty() ? Cli.EXIT_OK : run(command, holding.get());
  }

  /** Blocks forever if the JVM is shutting down, so that the exit status is that of the signal. */
  private void blockIfShuttingDown() {
    while (isShuttingDown()) {
      LockSupport.park();
    }
  }

  private synchronized boolean isShuttingDown() {
    return shuttingDown;
  }

  private int run(List<String> command, Holding holding) {
    synchronized (this) {
      currentHolding = holding;
    }
    holding.onLost(this::killDeadlineMs);
    String name = command.getFirst();
    String fencingToken = "0x" + Long.toHexString(holding.fence());
    // The value of the header Quorate-Holding, with the same hexadecimal token as QUORATE_FENCE.
    String header = CliClient.target("", holding.path()) + "@" + fencingToken;
    Map<String, String> variables =
        Map.of(
            "QUORATE_FENCE",
            fencingToken,
            "QUORATE_HOLDING",
            header,
            EnclosingLocks.VARIABLE,
            EnclosingLocks.ofThisProcess().with(clusterId, header).format());
    try {
      ProcessTree tree;
      Optional<Loss> loss;
      try (var signals = new SignalForwarder(this::root, Signals.TERM, /* stopsOnHangup= */ true)) {
        tree = start(command, variables);
        loss = awaitRoot(tree, holding);
        if (loss.isPresent() || signals.isInterrupted()) {
          tree.terminate(this::killDeadlineMs);
        }
      }
      if (loss.isEmpty()) {
        loss = awaitBackground(tree, holding, name);
      }
      if (loss.isPresent()) {
        tree.terminate(this::killDeadlineMs);
        throw CliException.failed(holding.describe(loss.get()) + "; " + name + " was terminated");
      }
      return tree.root().exitValue();
    } catch (IOException e) {
      throw CliException.failed(name + " cannot be run: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted");
    }
  }

  private synchronized Optional<Process> root() {
    return Optional.ofNullable(processTree).map(ProcessTree::root);
  }

  private synchronized ProcessTree start(List<String> command, Map<String, String> variables)
      throws IOException {
    if (shuttingDown) {
      throw CliException.failed("terminated before " + command.getFirst() + " started");
    }
    processTree = new ProcessTree(command, variables);
    return processTree;
  }

  /** Returns the deadline for SIGKILL, which is fixed when the lock is lost. */
  private synchronized long killDeadlineMs() {
    if (killDeadlineMs == Long.MAX_VALUE && currentHolding != null) {
      currentHolding
          .loss()
          .map(loss -> loss.cause() == Cause.SILENCE ? loss.left().toMillis() : KILL_DELAY_MS)
          .ifPresent(remainingMs -> killDeadlineMs = ProcessTree.nowMs() + remainingMs);
    }
    return killDeadlineMs;
  }

  /**
   * Waits for the child to exit and returns empty, or returns the loss of the lock if that happens
   * first.
   */
  private static Optional<Loss> awaitRoot(ProcessTree tree, Holding holding)
      throws InterruptedException {
    while (!tree.root().waitFor(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
      Optional<Loss> loss = holding.loss();
      if (loss.isPresent()) {
        return loss;
      }
    }
    return Optional.empty();
  }

  /** Like {@link #awaitRoot}, for the processes that the child has left in the background. */
  private static Optional<Loss> awaitBackground(ProcessTree tree, Holding holding, String name)
      throws InterruptedException {
    long noticeAtMs = ProcessTree.nowMs() + NOTICE_DELAY_MS;
    for (List<ProcessHandle> background = tree.background();
        !background.isEmpty();
        background = tree.background()) {
      while (background.stream().anyMatch(ProcessTree::isRunning)) {
        Optional<Loss> loss = holding.loss();
        if (loss.isPresent()) {
          return loss;
        }
        if (ProcessTree.nowMs() > noticeAtMs) {
          noticeAtMs = Long.MAX_VALUE;
          printNotice(
              "%s has exited; %s stays held until its background process %d exits"
                  .formatted(name, holding.path(), background.getFirst().pid()));
        }
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      }
    }
    return Optional.empty();
  }

  /**
   * Prints an informational message on standard error. Suppressed under cron, which would mail it
   * from every machine on every run.
   */
  static void printNotice(String text) {
    if (!ProcessTree.isRunByCron()) {
      System.err.println("quorate: " + ControlCharacters.escapeLine(text));
    }
  }

  /** The shutdown hook: terminates the process tree, and only then releases the lock. */
  private void onShutdown() {
    ProcessTree tree;
    synchronized (this) { // waits for a concurrent start(), so that its process is included
      shuttingDown = true;
      tree = processTree;
    }
    try {
      if (tree != null) {
        tree.terminateRootFirst(graceMs, this::killDeadlineMs);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    releaseAndClose();
  }

  private void releaseAndClose() {
    Holding holding;
    synchronized (this) {
      holding = currentHolding;
    }
    if (holding != null) {
      holding.release();
    }
    quorate.close();
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      return; // The JVM is shutting down, and onShutdown() releases the lock.
    }
    releaseAndClose();
  }
}
