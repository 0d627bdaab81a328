package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.subtree.EnvironmentMapping;
import io.quorate.cli.subtree.SubtreeFollower;
import io.quorate.cli.subtree.SubtreeSnapshot;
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
    String root = RemoteZnode.normalizePath(path);
    var follower = new SubtreeFollower(client(), root, this::warn);
    accept(restarts ? follower.read() : SubtreeSnapshot.read(client(), root));
    try (var application = new ApplicationProcess(command, stop, () -> {})) {
      return restarts ? supervise(application, follower) : application.start(variables).waitFor();
    }
  }

  private void accept(SubtreeSnapshot snapshot) {
    if (snapshot.entries().isEmpty() && !variables.isEmpty()) {
      throw CliException.failed(path + " is empty, so the command keeps its variables");
    }
    variables = EnvironmentMapping.variables(snapshot, allowed, this::warnOnce);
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
