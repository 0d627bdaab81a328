package io.quorate.cli;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code member} command: changes the cluster's membership. */
@Command(
    name = "member",
    description = {
      "Add, move or remove a member.",
      "Start a new member with an empty data directory before you add it. A moved member binds its"
          + " new address at its next start."
    },
    footer = {
      "Examples:",
      "quorate member add 4 host4:9641",
      "quorate member update 3 host5:9641",
      "quorate member remove 2"
    })
final class MemberCommand extends CliCommand {
  /** The leader waits up to 1 min for a new member to catch up. */
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @Parameters(index = "0", paramLabel = "ACTION", description = "add, update or remove.")
  String action = "";

  // Optional, so that etcdctl's "member list" gets a hint.
  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "ID",
      description = "The member's quorate.id.")
  @Nullable Integer id;

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "ADDRESS",
      description = "With add and update: its replication address, host:port.")
  @Nullable String address;

  @Option(
      names = "--role",
      paramLabel = "ROLE",
      description = "With add: voter (default) or observer.")
  @Nullable String role;

  @Override
  public Integer call() {
    String member = "/cluster/members/" + id;
    if (action.equals("add") && id != null && address != null) {
      var body =
          Map.of("id", id, "address", address, "role", Objects.requireNonNullElse(role, "voter"));
      send(Request.of("POST", "/cluster/members").json(body), "added");
    } else if (action.equals("update") && address != null && role == null) {
      send(Request.of("PATCH", member).json(Map.of("address", address)), "updated");
    } else if (action.equals("remove") && id != null && address == null && role == null) {
      send(Request.of("DELETE", member), "removed");
    } else {
      throw CliException.failed(
          "member expects \"add ID ADDRESS [--role ROLE]\", \"update ID ADDRESS\" or \"remove ID\";"
              + " \"quorate cluster\" lists the members");
    }
    return Cli.EXIT_OK;
  }

  private void send(Request request, String result) {
    client().send(request.readTimeout(TIMEOUT));
    print(Map.of(result, Objects.requireNonNull(id)), result + " member " + id);
  }
}
