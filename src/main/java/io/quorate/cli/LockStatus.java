package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.RemoteZnode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * Prints the holders and waiters of locks and the members of groups, with the last heartbeat of
 * each session.
 */
final class LockStatus {
  private LockStatus() {}

  @Command(
      name = "locks",
      description = "List locks that have holders or waiters.",
      footer = "Example: quorate locks /jobs")
  static final class Locks extends CliCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "PATH",
        description = "List only locks under this path (default: /).")
    String path = "/";

    @Override
    public Integer call() {
      String root = CliClient.urlEncode(RemoteZnode.requirePath(path));
      JsonNode listing = client().send(Request.of("GET", "/locks?path=" + root)).json();
      var rows = new ArrayList<List<String>>();
      for (JsonNode lock : listing.path("locks")) {
        if (cli.isJson()) {
          printer().json(lock);
        }
        JsonNode first = lock.path("holders").path(0);
        int others = lock.path("holders").size() - 1;
        String owner = first.path("owner").asString("");
        rows.add(
            List.of(
                lock.path("path").asString(""),
                others > 0 ? owner + " and " + others + " more" : owner,
                first.isMissingNode() ? "" : Printer.formatTime(first.path("sinceMs").asLong(0)),
                Integer.toString(lock.path("waiting").size())));
      }
      if (!cli.isJson()) {
        printer().table(List.of("PATH", "HOLDER", "SINCE", "WAITING"), rows);
      }
      requireComplete(listing, "list smaller subtrees with quorate locks PATH");
      return Cli.EXIT_OK;
    }
  }

  /** Prints the holders and waiters, for {@code lock PATH} without a command. */
  static void printLock(CliCommand command, String path) {
    JsonNode lock =
        command.client().send(Request.of("GET", CliClient.target("/locks", path))).json();
    if (command.cli.isJson()) {
      command.printer().json(lock);
    } else {
      printLockTable(command, path, lock);
    }
    CliCommand.requireComplete(lock, "list all lock nodes with quorate ls " + path);
  }

  private static void printLockTable(CliCommand command, String path, JsonNode lock) {
    var rows = new ArrayList<List<String>>();
    Map<String, JsonNode> sessions = sessions(command);
    for (String state : List.of("holders", "waiting")) {
      for (JsonNode node : lock.path(state)) {
        String mode = node.path("mode").asString("");
        String status = state.equals("holders") ? "holds" : "waits";
        rows.add(
            row(
                node.path("owner").asString(""),
                mode.equals("exclusive") ? status : status + ", " + mode,
                node,
                sessions));
      }
    }
    if (rows.isEmpty()) {
      command.printer().line(path + " is free");
      return;
    }
    printTable(command, "OWNER", rows);
    if (!lock.path("waiting").isEmpty()) {
      System.err.println(
          "quorate: if a holder hangs, \"quorate sessions ID --close\" releases its locks");
    }
  }

  /** Prints the members of the group, for {@code lead PATH} without a command. */
  static void printGroup(CliCommand command, String path) {
    JsonNode group =
        command.client().send(Request.of("GET", CliClient.target("/groups", path))).json();
    if (command.cli.isJson()) {
      command.printer().json(group);
    } else {
      printGroupTable(command, group);
    }
    CliCommand.requireComplete(group, "list all members' znodes with quorate ls " + path);
  }

  private static void printGroupTable(CliCommand command, JsonNode group) {
    var rows = new ArrayList<List<String>>();
    Map<String, JsonNode> sessions = sessions(command);
    boolean hasLeader = false;
    for (JsonNode member : group.path("members")) {
      boolean isCandidate = member.path("leads").asBoolean(false);
      String status = !isCandidate ? "member" : hasLeader ? "may lead" : "leads";
      hasLeader |= isCandidate;
      rows.add(row(member.path("id").asString(""), status, member, sessions));
    }
    printTable(command, "MEMBER", rows);
  }

  private static void printTable(CliCommand command, String nameHeading, List<List<String>> rows) {
    command
        .printer()
        .table(List.of(nameHeading, "", "SINCE", "SESSION", "CLIENT", "LAST HEARTBEAT"), rows);
  }

  private static List<String> row(
      String name, String status, JsonNode node, Map<String, JsonNode> sessions) {
    String id = node.path("session").asString("");
    JsonNode session = sessions.get(id);
    return List.of(
        name,
        status,
        Printer.formatTime(node.path("sinceMs").asLong(0)),
        id,
        session == null ? "" : session.path("address").asString(""),
        session == null || !session.has("heard")
            ? ""
            : Printer.formatTime(Instant.parse(session.path("heard").asString("")).toEpochMilli()));
  }

  /** Returns the open sessions by ID, or an empty map if the client is not an operator. */
  private static Map<String, JsonNode> sessions(CliCommand command) {
    try {
      return MonitoringCommands.sessions(command.client());
    } catch (CliException e) {
      return Map.of();
    }
  }
}
