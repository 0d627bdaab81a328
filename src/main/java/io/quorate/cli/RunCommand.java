package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.process.CallerState;
import io.quorate.cli.process.ChildProcesses;
import io.quorate.cli.subtree.EnvironmentMapping;
import io.quorate.cli.subtree.SubtreeFollower;
import io.quorate.cli.subtree.SubtreeSnapshot;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code run} command. */
@Command(
    name = "run",
    description = {
      "Run a command with a subtree as environment variables.",
      "The znode PATH/db/url becomes DB_URL. The exit status is that of the command."
    },
    footer = "Example: quorate run /config/shop --restart -- ./server")
final class RunCommand extends CliCommand {
  private static final long POLL_INTERVAL_MS = 100;

  @Parameters(index = "0", paramLabel = "PATH", description = "Root of the subtree.")
  String path;

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "COMMAND",
      parameterConsumer = LockCommands.RemainingArguments.class,
      description = "Command and arguments.")
  List<String> command = List.of();

  @Option(names = "--restart", description = "Restart COMMAND when a variable changes.")
  boolean restarts;

  @Mixin SplayOption splay = new SplayOption();

  @Option(
      names = "--no-supervise",
      description = "Replace this process with COMMAND, so that no JVM keeps running.")
  boolean replacesProcess;

  @Option(
      names = "--allow",
      paramLabel = "VARIABLE",
      split = ",",
      description = "Let a znode set this protected variable, such as PATH or JAVA_OPTS.")
  Set<String> allowed = new HashSet<>();

  @Mixin ApplicationProcess.StopOption stop = new ApplicationProcess.StopOption();

  /** The latest valid variables. */
  private volatile Map<String, String> variables = Map.of();

  @Override
  public Integer call() throws InterruptedException {
    if (command.isEmpty()) {
      throw CliException.failed("COMMAND is missing, as in: quorate run " + path + " -- ./server");
    }
    if (replacesProcess) {
      requireReplaceable();
    }
    String root = RemoteZnode.requirePath(path);
    var follower =
        new SubtreeFollower(client(), root, splay.delays("--restart", restarts), this::warn);
    accept(restarts ? follower.read() : SubtreeSnapshot.read(client(), root));
    if (replacesProcess) {
      replaceProcess();
    }
    try (var application = new ApplicationProcess(command, stop, () -> {})) {
      return restarts ? supervise(application, follower) : application.start(variables).waitFor();
    }
  }

  private void requireReplaceable() {
    for (String option : List.of("--restart", "--splay", "--stop-signal", "--stop-timeout")) {
      if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
        throw CliException.failed(option + " needs a supervisor; remove it or --no-supervise");
      }
    }
    if (!CallerState.isRestorable()) {
      throw CliException.failed(
          "--no-supervise needs Linux on x86-64 or AArch64, and a launcher instead of java -jar;"
              + " use the quorate command or tools/quorate, or remove the option");
    }
  }

  private void replaceProcess() {
    try {
      ChildProcesses.exec(command, variables, ProcessArguments.environmentCharset());
    } catch (IOException e) {
      throw CliException.failed(command.getFirst() + " cannot be run: " + e.getMessage());
    }
  }

  private void accept(SubtreeSnapshot snapshot) {
    if (snapshot.isEmpty() && !variables.isEmpty()) {
      throw CliException.failed(path + " is empty, so the command keeps its variables");
    }
    variables = EnvironmentMapping.variables(snapshot, allowed);
  }

  private int supervise(ApplicationProcess application, SubtreeFollower follower)
      throws InterruptedException {
    Thread thread = Thread.ofPlatform().daemon().name("quorate-run").start(() -> follow(follower));
    try {
      Map<String, String> current = variables;
      Process process = application.start(current);
      while (!process.waitFor(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        if (!thread.isAlive()) {
          throw CliException.failed("cannot follow " + path + "; the command was stopped");
        }
        if (!variables.equals(current)) {
          warn(path + " has changed; restarting " + command.getFirst());
          application.stop();
          current = variables;
          process = application.start(current);
        }
      }
      return process.exitValue();
    } finally {
      thread.interrupt();
      application.stop();
    }
  }

  private void follow(SubtreeFollower follower) {
    try {
      follower.follow(this::accept);
    } catch (InterruptedException e) {
      // The command has exited.
    }
  }
}
