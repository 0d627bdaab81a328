package io.quorate.cli.process;

import java.io.IOException;
import java.util.Locale;
import sun.misc.Signal;

/** Names and sends signals. Thread-safe. */
public final class Signals {
  public static final int INT = 2;
  public static final int QUIT = 3;
  public static final int TERM = 15;

  private Signals() {}

  /**
   * Returns the number of a signal such as {@code QUIT}, {@code SIGQUIT} or {@code 3}.
   *
   * @throws IllegalArgumentException if this system has no such signal
   */
  public static int parse(String text) {
    if (text.matches("[1-9][0-9]?") && Integer.parseInt(text) <= Libc.MAX_SIGNAL) {
      return Integer.parseInt(text);
    }
    return new Signal(text.toUpperCase(Locale.ROOT).replaceFirst("^SIG", "")).getNumber();
  }

  /** Sends a signal, unless the process has exited. Prints a failure. */
  public static void send(Process process, int signal) {
    if (signal == TERM) {
      process.destroy();
    } else if (process.isAlive()
        && !kill(process.pid(), signal)
        && ProcessHandle.of(process.pid()).isPresent()) {
      System.err.println("quorate: cannot send signal " + signal + " to process " + process.pid());
    }
  }

  private static boolean kill(long pid, int signal) {
    if (CallerState.isRestorable()) {
      return Libc.call("kill", pid, signal) == 0;
    }
    try { // Java itself can send only TERM and KILL.
      var shell = new ProcessBuilder("sh", "-c", "kill -" + signal + " " + pid);
      return ChildProcesses.start(shell).onExit().join().exitValue() == 0;
    } catch (IOException noShell) {
      return false;
    }
  }
}
