package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ControlCharacters;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.client.Holding;
import io.quorate.client.LockBuilder;
import io.quorate.client.LockMode;
import io.quorate.client.Quorate;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Stack;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * The {@code lock} and {@code lead} commands, which run a child process while holding a lock or the
 * leadership of a group.
 */
final class LockCommands {
  private LockCommands() {}

  /** A command that runs a child process while it holds a lock or a leadership. */
  abstract static class HoldingCommand extends CliCommand {
    @Parameters(
        index = "1..*",
        arity = "0..*",
        paramLabel = "COMMAND",
        parameterConsumer = RemainingArguments.class,
        description =
            "Command and arguments. Its environment has QUORATE_FENCE (the fencing token) and"
                + " QUORATE_HOLDING (the value for the Quorate-Holding header). The writes of quorate"
                + " commands in it are fenced.")
    List<String> command = List.of();

    @Option(
        names = "--grace",
        defaultValue = "5s",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description =
            "After SIGTERM, the time that COMMAND gets to stop its own processes before they get"
                + " SIGTERM too (default: 5s).")
    String grace;

    /** Runs the child process if {@code acquirer} returns a lock, and returns the exit status. */
    int run(String ttl, Function<Quorate, Optional<Holding>> acquirer) {
      Duration timeout = duration(ttl);
      String clusterId = client().clusterId(); // also fails fast if no member is reachable
      Quorate quorate =
          client()
              .connection()
              .owner(owner())
              .session(timeout)
              .timeToStop(timeout) // the client caps this at 1/3 of the session timeout
              .connectLater();
      try (var process = new SupervisedProcess(quorate, clusterId, TimeOption.millis(grace))) {
        return process.run(acquirer, command);
      }
    }

    /** Whether to print the status. With an option, a missing command is a mistake. */
    boolean isStatusRequest() {
      ParseResult parsed = spec.commandLine().getParseResult();
      boolean expectsCommand =
          parsed.originalArgs().contains("--")
              || parsed.matchedOptions().stream().anyMatch(option -> !option.inherited());
      if (command.isEmpty() && expectsCommand) {
        throw CliException.failed(
            "COMMAND is missing; to print the status, pass only PATH, without options or --");
      }
      return command.isEmpty();
    }

    /** Returns the name that other clients see, by default {@code host:pid}. */
    String owner() {
      return hostName().orElse("unknown") + ":" + ProcessHandle.current().pid();
    }
  }

  private static Duration duration(String option) {
    return Duration.ofMillis(TimeOption.millis(option));
  }

  /**
   * Consumes the child command and all arguments after it, including options, as {@code flock},
   * {@code nice} and {@code env} do.
   */
  static final class RemainingArguments implements IParameterConsumer {
    @Override
    @SuppressWarnings("JdkObsolete") // picocli's interface uses Stack
    public void consumeParameters(
        Stack<String> remaining, ArgSpec argSpec, CommandSpec commandSpec) {
      var arguments = new ArrayList<String>();
      while (!remaining.isEmpty()) {
        arguments.add(remaining.pop());
      }
      argSpec.setValue(arguments);
    }
  }

  /** Java reports only a name that resolves, so Linux is asked for any other. */
  static Optional<String> hostName() {
    try {
      return Optional.of(InetAddress.getLocalHost().getHostName());
    } catch (UnknownHostException unresolved) {
      try {
        return Optional.of(Files.readString(Path.of("/proc/sys/kernel/hostname")).strip());
      } catch (IOException e) {
        return Optional.empty();
      }
    }
  }

  @Command(
      name = "lock",
      description = {
        "Run a command while holding a lock.",
        "The command is terminated if the lock is lost. The exit status is that of the command.",
        "Without COMMAND, print the holders and waiters."
      },
      footer = "Example: quorate lock /jobs/nightly -- ./report.sh")
  static final class Lock extends HoldingCommand {
    @Parameters(index = "0", paramLabel = "PATH", description = "Path of the lock.")
    String path;

    @Option(
        names = "--ttl",
        defaultValue = "15s",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description =
            "Session timeout: the lock is released after this long without a heartbeat (default:"
                + " 15s).")
    String ttl;

    @Option(
        names = {"-n", "--no-wait"},
        description = "Fail immediately if the lock is held.")
    boolean noWait;

    @Option(
        names = {"-w", "--wait"},
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description =
            "Fail if the lock is not acquired within this time, for example 30s; 0s tries once.")
    @Nullable String maxWait;

    @Option(
        names = "--every",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description = {
          "Run COMMAND only once per period across all machines, for example 12h for a nightly"
              + " job.",
          "The other machines exit with status 0."
        })
    @Nullable String every;

    @Option(
        names = "--mode",
        defaultValue = "exclusive",
        paramLabel = "MODE",
        description =
            "Lock mode: exclusive (default), or shared or write for the two sides of a read-write"
                + " lock.")
    String mode;

    /** The last response that did not grant the lock. */
    private volatile JsonNode lastResponse = MissingNode.getInstance();

    @Override
    public Integer call() {
      if (isStatusRequest()) {
        LockStatus.printLock(this, path);
        return Cli.EXIT_OK;
      }
      String lockPath = RemoteZnode.requirePath(path);
      return run(ttl, quorate -> acquire(quorate, lockPath));
    }

    /** Returns empty if the lock was already acquired in this period. */
    private Optional<Holding> acquire(Quorate quorate, String lockPath) {
      LockBuilder lock =
          quorate
              .lockBuilder(lockPath)
              .mode(new LockMode(mode, 1))
              .onNotGranted(this::onNotGranted);
      if (every != null) {
        lock.every(duration(every));
      }
      if (noWait) {
        lock.waitAtMost(Duration.ZERO);
      } else if (maxWait != null) {
        lock.waitAtMost(duration(maxWait));
      }
      Optional<Holding> holding = lock.acquire();
      if (holding.isPresent()) {
        return holding;
      }
      JsonNode response = lastResponse;
      if (response.path("code").asString("").equals("DONE")) {
        SupervisedProcess.printNotice(alreadyRanMessage(response));
        return Optional.empty();
      }
      throw CliException.failed(
          noWait ? heldMessage(response) : "timed out waiting for " + path + listingHint());
    }

    private void onNotGranted(String json) {
      JsonNode response = CliJson.MAPPER.readTree(json);
      boolean isNewlyQueued = response.has("ahead") && !lastResponse.has("ahead");
      if (isNewlyQueued && printer().isInteractive()) {
        System.err.println(
            "quorate: waiting for %s, %d ahead in the queue"
                .formatted(path, response.path("ahead").asInt(0)));
      }
      lastResponse = response;
    }

    private String heldMessage(JsonNode error) {
      JsonNode holder = error.path("holders").path(0);
      return holder.has("owner")
          ? "%s is held by %s since %s%s"
              .formatted(
                  path,
                  ControlCharacters.escapeLine(holder.path("owner").asString("")),
                  Printer.formatTime(holder.path("sinceMs").asLong(0)),
                  listingHint())
          : error.path("detail").asString("") + " (LOCKED)";
    }

    private String listingHint() {
      return ": \"quorate lock %s\" lists the holders and waiters".formatted(path);
    }

    private String alreadyRanMessage(JsonNode error) {
      JsonNode last = error.path("last");
      return last.isMissingNode() || !error.has("next")
          ? error.path("detail").asString("")
          : "%s already acquired %s in this period, at %s; the next period begins at %s"
              .formatted(
                  last.path("owner").asString(""),
                  path,
                  formatTime(last.path("given")),
                  formatTime(error.path("next")));
    }
  }

  private static String formatTime(JsonNode instant) {
    return Printer.formatTime(Instant.parse(instant.asString("")).toEpochMilli());
  }

  @Command(
      name = "lead",
      description = {
        "Join a leader election and run a command while leader.",
        "The command is terminated if leadership is lost. The exit status is that of the command.",
        "Without COMMAND, print the members of the group."
      },
      footer = "Example: quorate lead /groups/cron -- ./scheduler")
  static final class Lead extends HoldingCommand {
    @Parameters(index = "0", paramLabel = "PATH", description = "Path of the group.")
    String path;

    @Option(
        names = "--id",
        paramLabel = "NAME",
        description = "Name of this candidate in the group (default: host:pid).")
    @Nullable String id;

    @Option(
        names = "--ttl",
        defaultValue = "15s",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description =
            "Session timeout: another candidate takes over after this long without a heartbeat"
                + " (default: 15s).")
    String ttl;

    @Override
    public Integer call() {
      if (isStatusRequest()) {
        LockStatus.printGroup(this, path);
        return Cli.EXIT_OK;
      }
      String group = RemoteZnode.requirePath(path);
      return run(ttl, quorate -> Optional.of(quorate.lead(group)));
    }

    @Override
    String owner() {
      return id == null ? super.owner() : id;
    }
  }
}
