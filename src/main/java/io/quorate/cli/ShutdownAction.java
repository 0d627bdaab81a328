package io.quorate.cli;

import java.util.concurrent.locks.LockSupport;

/** Runs an action if a signal shuts the JVM down while this object is open. */
final class ShutdownAction implements AutoCloseable {
  private final Thread hook;

  ShutdownAction(Runnable action) {
    hook = new Thread(action, "quorate-leave");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /**
   * Blocks forever during a shutdown, so that the command neither reports the action's effects as
   * errors nor sets the exit status.
   */
  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      while (true) {
        LockSupport.park();
      }
    }
  }
}
