package io.quorate.cli;

import io.quorate.cli.client.ActuatorClient;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** The operator commands {@code top} and {@code sessions}, which show client load and sessions. */
final class MonitoringCommands {
  private MonitoringCommands() {}

  @Command(
      name = "top",
      description = {
        "Show write latency, top paths and clients, and slow requests.",
        "Request rates are summed over the members listed in --server."
      })
  static final class Top extends CliCommand {
    @Option(
        names = "--every",
        defaultValue = "2s",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description = "Refresh interval (default: 2s).")
    String interval;

    @Option(
        names = "--once",
        description = "Print once and exit, which is the default without a terminal.")
    boolean once;

    @Option(
        names = "--rows",
        defaultValue = "10",
        paramLabel = "N",
        description = "Maximum rows per table (default: 10).")
    int rows;

    /** Requests per second. */
    private record Rate(double reads, double writes) {
      Rate plus(JsonNode sample) {
        return new Rate(
            reads + sample.path("readsPerSecond").asDouble(0),
            writes + sample.path("writesPerSecond").asDouble(0));
      }

      double total() {
        return reads + writes;
      }
    }

    @Override
    public Integer call() throws InterruptedException {
      boolean isLive = !once && printer().isInteractive() && !cli.isJson();
      List<CliClient> members = client().servers().stream().map(client()::forServer).toList();
      do {
        var activities = new ArrayList<JsonNode>();
        for (CliClient member : members) {
          Optional<CliClient.Response> response;
          do {
            response = member.poll(Request.of("GET", "/activity"));
          } while (response.isEmpty());
          activities.add(response.get().requireSuccess().json());
        }
        if (cli.isJson()) {
          activities.forEach(printer()::json);
        } else {
          show(activities, isLive);
        }
        if (isLive) {
          TimeUnit.MILLISECONDS.sleep(TimeOption.millis(interval));
        }
      } while (isLive);
      return Cli.EXIT_OK;
    }

    /** Prints each member's mean write latency and mean fsync latency since it started. */
    private void showLatencies() {
      var rows = new ArrayList<List<String>>();
      for (URI server : client().servers()) {
        String metrics = metrics(server);
        rows.add(
            List.of(
                server.getAuthority(),
                meanMillis(metrics, "quorate_write_seconds"),
                meanMillis(metrics, "quorate_log_fsync_seconds")));
      }
      printer().table(List.of("MEMBER", "MEAN WRITE MS", "MEAN FSYNC MS"), rows);
      printer().line("");
    }

    /**
     * Returns an empty string if the metrics are unavailable, so that the other tables still print.
     */
    private String metrics(URI server) {
      try {
        return new ActuatorClient(client().forServer(server)).metrics();
      } catch (CliException e) {
        return "";
      }
    }

    private static String meanMillis(String metrics, String timer) {
      double[] sums = new double[2];
      Matcher samples =
          Pattern.compile("(?m)^" + timer + "_(count|sum)\\S* (\\S+)$").matcher(metrics);
      while (samples.find()) {
        sums[samples.group(1).equals("count") ? 0 : 1] += Double.parseDouble(samples.group(2));
      }
      return sums[0] == 0 ? "" : "%.1f".formatted(1_000 * sums[1] / sums[0]);
    }

    private void show(List<JsonNode> activities, boolean isLive) {
      if (isLive) {
        printer().clearScreen();
      }
      showLatencies();
      for (String section : List.of("paths", "clients")) {
        var rates = new HashMap<String, Rate>();
        for (JsonNode activity : activities) {
          for (JsonNode sample : activity.path(section)) {
            rates.merge(
                sample.path("name").asString(""),
                new Rate(0, 0).plus(sample),
                (first, other) -> new Rate(first.reads + other.reads, first.writes + other.writes));
          }
        }
        var table = new ArrayList<List<String>>();
        rates.entrySet().stream()
            .sorted((a, b) -> Double.compare(b.getValue().total(), a.getValue().total()))
            .limit(rows)
            .forEach(
                entry ->
                    table.add(
                        List.of(
                            "%.1f".formatted(entry.getValue().reads),
                            "%.1f".formatted(entry.getValue().writes),
                            entry.getKey())));
        printer()
            .table(
                List.of("READS/S", "WRITES/S", section.equals("paths") ? "PATH" : "CLIENT"), table);
        printer().line("");
      }
      var slow = new ArrayList<List<String>>();
      for (JsonNode activity : activities) {
        for (JsonNode request : activity.path("slow")) {
          slow.add(cells(request, "time", "tookMs", "kind", "path", "client"));
        }
      }
      slow.sort((a, b) -> b.getFirst().compareTo(a.getFirst()));
      printer()
          .table(
              List.of("SLOW AT", "MS", "KIND", "PATH", "CLIENT"),
              slow.subList(0, Math.min(rows, slow.size())));
    }
  }

  /** Returns all open sessions by ID, with the client addresses known to the configured servers. */
  static Map<String, JsonNode> sessions(CliClient client) {
    var sessions = new LinkedHashMap<String, JsonNode>();
    for (URI server : client.servers()) {
      String after = "";
      do {
        JsonNode page = client.forServer(server).send(pageRequest(after)).json();
        for (JsonNode session : page.path("sessions")) {
          sessions.merge(
              session.path("id").asString(""),
              session,
              (known, other) -> other.has("address") ? other : known);
        }
        after = page.path("next").asString("");
      } while (!after.isEmpty());
    }
    return sessions;
  }

  private static Request pageRequest(String after) {
    return Request.of("GET", after.isEmpty() ? "/sessions" : "/sessions?after=" + after);
  }

  private static List<String> cells(JsonNode document, String... names) {
    var cells = new ArrayList<String>();
    for (String name : names) {
      cells.add(document.path(name).asString(""));
    }
    return cells;
  }

  @Command(
      name = "sessions",
      description = {
        "List, inspect or close sessions.",
        "Client addresses are shown only for sessions connected to the members listed in --server."
      })
  static final class Sessions extends CliCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "ID",
        description =
            "Session ID, for example 0x10001. Lists the ephemeral znodes of that session.")
    @Nullable String id;

    @Option(names = "--ended", description = "List expired and closed sessions, with the reason.")
    boolean ended;

    @Option(
        names = "--close",
        description = "Close the session given by ID and delete its ephemeral znodes.")
    boolean close;

    @Override
    public Integer call() {
      if (close) {
        if (id == null) {
          throw CliException.failed("--close requires a session ID");
        }
        client().send(Request.of("DELETE", "/sessions/" + CliClient.urlEncode(id) + "?force=true"));
        print(Map.of("closed", id), "closed " + id);
      } else if (id != null) {
        String sql = "SELECT path FROM znodes WHERE owner = ? ORDER BY path";
        JsonNode result =
            client()
                .send(
                    Request.of("POST", "/query")
                        .readOnly()
                        .json(Map.of("sql", sql, "parameters", List.of(parseSessionId(id)))))
                .json();
        JsonNode rows = result.path("rows");
        rows.forEach(row -> print(row.path(0), row.path(0).asString("")));
        requireComplete(result, "page through it with quorate query");
        if (rows.isEmpty()) {
          System.err.println("quorate: " + id + " has no ephemeral znodes, or is no longer open");
        }
      } else if (ended) {
        listEnded();
      } else {
        listOpen();
      }
      return Cli.EXIT_OK;
    }

    private static long parseSessionId(String id) {
      try {
        return Long.decode(id);
      } catch (NumberFormatException e) {
        throw CliException.failed("expected a session ID such as 0x10001, not " + id);
      }
    }

    private void listEnded() {
      var rows = new ArrayList<List<String>>();
      for (JsonNode session : client().send(pageRequest("")).json().path("ended")) {
        if (cli.isJson()) {
          printer().json(session);
        } else {
          rows.add(cells(session, "time", "id", "address", "ephemerals", "reason"));
        }
      }
      if (!cli.isJson()) {
        printer().table(List.of("ENDED", "ID", "ADDRESS", "EPHEMERALS", "REASON"), rows);
      }
    }

    private void listOpen() {
      Map<String, JsonNode> sessions = MonitoringCommands.sessions(client());
      if (cli.isJson()) {
        sessions.values().forEach(printer()::json);
        return;
      }
      var rows = new ArrayList<List<String>>();
      sessions
          .values()
          .forEach(
              session ->
                  rows.add(
                      cells(
                          session,
                          "id",
                          "timeoutMs",
                          "ephemerals",
                          "member",
                          "door",
                          "address",
                          "heard")));
      printer()
          .table(
              List.of(
                  "ID",
                  "TIMEOUT MS",
                  "EPHEMERALS",
                  "MEMBER",
                  "PROTOCOL",
                  "ADDRESS",
                  "LAST HEARTBEAT"),
              rows);
    }
  }
}
