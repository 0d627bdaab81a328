package io.quorate.cli;

/**
 * Runs a command in the test's JVM. {@link Cli#run} would write to the JVM's file descriptor 1,
 * through which Maven receives the test results.
 */
public final class InProcessCli {
  private InProcessCli() {}

  /** Returns the exit status. */
  public static int run(OfflineCommands offline, String... arguments) {
    return Cli.commandLine(offline, System.out, arguments).execute(arguments);
  }
}
