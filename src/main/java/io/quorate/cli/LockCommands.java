package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ControlCharacters;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.client.Quorate;
import io.quorate.client.Quorate.Place;
import io.quorate.client.QuorateException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * The {@code lock} and {@code lead} commands, which run a child process while holding a lock or the
 * leadership of a group.
 */
final class LockCommands {
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

  /** Short, so that an interactive user soon sees the position in the wait queue. */
  private static final Duration FIRST_POLL_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration ERROR_PAUSE = Duration.ofSeconds(1);

  private static final int HTTP_GONE = 410;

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
                + " QUORATE_HOLDING (the value for the Quorate-Holding header).")
    List<String> command = List.of();

    /** Runs the child process once {@code acquirer} succeeds, and returns the exit status. */
    int run(String ttl, String path, Quorate.Line acquirer) {
      ProcessArguments.requireWrappable(command);
      Duration timeout = Duration.ofMillis(TimeOption.millis(ttl));
      Quorate quorate =
          client()
              .connection(Request.of("GET", "/znodes?view=stat"))
              .session(timeout)
              .timeToStop(timeout) // the client caps this at 1/3 of the session timeout
              .connectLater();
      try (var process = new SupervisedProcess(quorate)) {
        return process.run(path, acquirer, command);
      }
    }

    /**
     * See {@link CliClient#poll}. If the session has expired, the Java client retries with a new
     * one.
     */
    Optional<Response> pollInSession(Request request) {
      Optional<Response> response = client().poll(request);
      if (response.isPresent() && response.get().status() == HTTP_GONE) {
        throw QuorateException.of(HTTP_GONE, response.get().body());
      }
      return response;
    }
  }

  private static void pauseAfterError() {
    try {
      Thread.sleep(ERROR_PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // fails the next request
    }
  }

  /** Extracts the lock node and the fencing token from a response. */
  private static Optional<Place> toLockNode(JsonNode response) {
    return Optional.of(
        new Place(response.path("place").asString(""), response.path("fence").asString("")));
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

  /** Returns the default owner name, {@code host:pid}. */
  private static String defaultOwner() {
    return hostName().orElse("unknown") + ":" + ProcessHandle.current().pid();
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
        description = "Fail if the lock is not acquired within this time, for example 30s.")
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

    @Override
    public Integer call() {
      if (command.isEmpty()) {
        LockStatus.printLock(this, path);
        return Cli.EXIT_OK;
      }
      return run(ttl, path, this::acquire);
    }

    private Optional<Place> acquire(Map<String, String> sessionHeaders) {
      var body = new LinkedHashMap<String, Object>();
      body.put("owner", defaultOwner());
      body.put("mode", mode);
      if (every != null) {
        body.put("every", every);
      }
      Duration wait = FIRST_POLL_TIMEOUT;
      long deadlineMs =
          maxWait == null ? Long.MAX_VALUE : ProcessTree.nowMs() + TimeOption.millis(maxWait);
      while (true) {
        long remainingMs = deadlineMs - ProcessTree.nowMs();
        if (remainingMs <= 0) {
          throw CliException.failed(
              "timed out waiting for %s: \"quorate lock %s\" lists the holders and waiters"
                  .formatted(path, path));
        }
        if (remainingMs < wait.toMillis()) {
          wait =
              Duration.ofSeconds((remainingMs + 999) / 1_000); // Prefer: wait takes whole seconds
        }
        Request request =
            Request.of("POST", CliClient.target("/locks", path)).headers(sessionHeaders).json(body);
        Optional<Response> polled = pollInSession(noWait ? request : request.longPoll(wait));
        if (polled.isEmpty()) {
          if (noWait) {
            throw CliException.failed("cannot acquire " + path + " without a valid token");
          }
          continue;
        }
        Response response = polled.get();
        if (response.status() == 201) {
          return toLockNode(response.json());
        }
        JsonNode document = response.json();
        String code = document.path("code").asString("");
        if (code.equals("DONE")) {
          SupervisedProcess.printNotice(alreadyRanMessage(document));
          return Optional.empty();
        }
        if (code.equals("LOCKED") && every != null && !noWait) {
          continue;
        }
        JsonNode holder = document.path("holders").path(0);
        if (response.status() == 409 && holder.has("owner")) {
          throw CliException.failed(
              "%s is held by %s since %s: \"quorate lock %s\" lists the holders and waiters"
                  .formatted(
                      path,
                      ControlCharacters.escapeLine(holder.path("owner").asString("")),
                      Printer.formatTime(holder.path("sinceMs").asLong(0)),
                      path));
        }
        response.requireSuccess();
        if (wait.equals(FIRST_POLL_TIMEOUT) && printer().isInteractive()) {
          System.err.println(
              "quorate: waiting for %s, %d ahead in the queue"
                  .formatted(path, response.json().path("ahead").asInt(0)));
        }
        wait = POLL_TIMEOUT;
      }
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
      if (command.isEmpty()) {
        LockStatus.printGroup(this, path);
        return Cli.EXIT_OK;
      }
      return run(ttl, path, this::acquire);
    }

    private Optional<Place> acquire(Map<String, String> sessionHeaders) {
      var body = new LinkedHashMap<String, Object>();
      body.put("id", id == null ? defaultOwner() : id);
      body.put("leads", true);
      String group = CliClient.target("/groups", path);
      String etag = null;
      while (true) {
        // Joining is idempotent: the same session gets the same znode.
        Request join = Request.of("POST", group).headers(sessionHeaders).json(body);
        Optional<Response> polled = pollInSession(join);
        if (polled.isEmpty()) {
          continue;
        }
        JsonNode joined = polled.get().requireSuccess().json();
        if (joined.path("leader").asBoolean(false)) {
          return toLockNode(joined);
        }
        Request leaderChange =
            Request.of("GET", group + "?view=leader")
                .header("If-None-Match", etag)
                .longPoll(POLL_TIMEOUT);
        Optional<Response> change = client().poll(leaderChange);
        etag = change.map(response -> response.header("ETag")).orElse(null);
        if (change.isPresent() && change.get().status() >= 400) {
          pauseAfterError();
        }
      }
    }
  }
}
