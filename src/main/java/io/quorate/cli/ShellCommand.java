package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The command line of an option, which a shell runs repeatedly with a timeout. One thread runs it,
 * and any thread may cancel it.
 */
final class ShellCommand {
  private final String option;
  private final List<String> command;
  private final long timeoutMs;

  // Guarded by this.
  private @Nullable ProcessTree tree;
  private boolean isCancelled;

  ShellCommand(String option, String line, long timeoutMs) {
    if (line.isBlank()) {
      throw CliException.failed(option + " needs a command");
    }
    this.option = option;
    this.command = ProcessArguments.shell(line);
    this.timeoutMs = timeoutMs;
  }

  /**
   * Runs the command without input. Its standard error is that of this process.
   *
   * @throws CliException unless it exits with status 0 in time
   */
  void run(Redirect output) {
    run(output, Redirect.INHERIT, process -> {});
  }

  /** Like {@link #run(Redirect)}, and records the output. */
  void run(CapturedOutput output) {
    run(Redirect.PIPE, Redirect.PIPE, output::readFrom);
  }

  private void run(Redirect output, Redirect error, Consumer<Process> onStart) {
    try {
      Process process = start(output, error);
      onStart.accept(process);
      process.getOutputStream().close();
      if (!process.waitFor(timeoutMs, TimeUnit.MILLISECONDS)) {
        throw CliException.failed(option + " did not finish within " + timeoutMs + " ms");
      }
      if (process.exitValue() != 0) {
        throw CliException.failed(option + " failed with exit status " + process.exitValue());
      }
    } catch (IOException e) {
      throw CliException.failed(option + " cannot be run: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed(option + " was interrupted");
    } finally {
      killIfRunning();
    }
  }

  private synchronized Process start(Redirect output, Redirect error) throws IOException {
    if (isCancelled) {
      throw CliException.failed(option + " was cancelled");
    }
    tree = new ProcessTree(new ProcessBuilder(command).redirectOutput(output).redirectError(error));
    return tree.root();
  }

  /** Kills the current run and prevents further ones. */
  synchronized void cancel() {
    isCancelled = true;
    killIfRunning();
  }

  /** A command that has finished keeps its background processes: it may have started a server. */
  private synchronized void killIfRunning() {
    if (tree != null && tree.root().isAlive()) {
      tree.stop(0);
    }
  }
}
