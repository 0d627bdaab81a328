package io.quorate.testing;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Signals child processes with the shell's {@code kill}: a minimal system has no such program. */
public final class Signals {
  private Signals() {}

  /** Sends a signal, such as {@code STOP}, unless the process has exited. */
  public static void send(Process process, String signal) {
    Prerequisite.UNIX_TOOLS.assume();
    if (!process.isAlive()) {
      return;
    }
    try {
      new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid())
          .start()
          .onExit()
          .join();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
