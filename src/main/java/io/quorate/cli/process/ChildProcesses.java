package io.quorate.cli.process;

import java.io.IOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import sun.misc.Signal;

/**
 * Starts the children of long-running commands. As PID 1, it reaps all other children, so a process
 * that is started elsewhere could lose its exit status. Thread-safe.
 */
public final class ChildProcesses {
  private static final int WNOHANG = 1;

  // Guarded by the class.
  private static final List<Process> STARTED = new ArrayList<>();

  static {
    // ProcessHandle's initialization resets SIGCHLD, so it comes before any handler or child.
    if (ProcessHandle.current().pid() == 1 && CallerState.isRestorable()) {
      Signal.handle(new Signal("CHLD"), signal -> reapOrphans());
    }
  }

  private ChildProcesses() {}

  /** Starts an auxiliary process, such as a health check, in the caller's environment. */
  public static synchronized Process start(ProcessBuilder builder) throws IOException {
    CallerState.restore(builder.environment());
    return track(builder.start());
  }

  /**
   * Starts a wrapped program with additional variables.
   *
   * @param charset the encoding of the command and the variables, where Java allows a choice
   */
  public static synchronized Process wrap(
      List<String> command, Map<String, String> variables, Charset charset) throws IOException {
    if (CallerState.isRestorable()) {
      return track(new NativeProgram(command, variables, charset).spawn());
    }
    var builder = new ProcessBuilder(command).inheritIO();
    CallerState.restore(builder.environment());
    builder.environment().putAll(variables);
    return track(builder.start());
  }

  /**
   * Like {@link #wrap}, but replaces this process, and never returns normally. Requires {@link
   * CallerState#isRestorable}.
   */
  public static void exec(List<String> command, Map<String, String> variables, Charset charset)
      throws IOException {
    new NativeProgram(command, variables, charset).exec();
  }

  private static Process track(Process process) {
    STARTED.removeIf(started -> !started.isAlive());
    STARTED.add(process);
    return process;
  }

  private static synchronized void reapOrphans() {
    ProcessHandle.current()
        .children()
        .filter(
            child -> STARTED.stream().noneMatch(own -> own.isAlive() && own.pid() == child.pid()))
        .forEach(orphan -> Libc.call("waitpid", orphan.pid(), 0, WNOHANG));
  }
}
