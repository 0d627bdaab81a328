package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.client.Item;
import io.quorate.client.Quorate;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** The queue commands: {@code queues}, {@code put}, {@code take} and {@code done}. */
final class QueueCommands {
  private QueueCommands() {}

  @Command(
      name = "queues",
      description = "List queues with their item counts.",
      footer = "Example: quorate queues /jobs")
  static final class ListQueues extends CliCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "PATH",
        description = "List only queues under this path (default: /).")
    String path = "/";

    @Override
    public Integer call() {
      String root = CliClient.urlEncode(RemoteZnode.requirePath(path));
      JsonNode listing = client().send(Request.of("GET", "/queues?path=" + root)).json();
      var rows = new ArrayList<List<String>>();
      for (JsonNode queue : listing.path("queues")) {
        if (cli.isJson()) {
          printer().json(queue);
        }
        JsonNode oldest = queue.path("oldestMs");
        rows.add(
            List.of(
                queue.path("path").asString(""),
                queue.path("ready").asString(""),
                queue.path("taken").asString(""),
                queue.path("delayed").asString(""),
                oldest.isNumber()
                    ? Printer.formatTime(System.currentTimeMillis() - oldest.asLong())
                    : ""));
      }
      if (!cli.isJson()) {
        printer().table(List.of("PATH", "READY", "TAKEN", "DELAYED", "OLDEST"), rows);
      }
      requireComplete(listing, "list smaller subtrees with quorate queues PATH");
      return Cli.EXIT_OK;
    }
  }

  @Command(
      name = "put",
      description = {
        "Add an item to a queue and print its name.",
        "To store a value in a znode, use set."
      })
  static final class Put extends CliCommand {
    /** Prefix of the data of a queue znode that has settings. */
    private static final String SETTINGS_PREFIX = "maxItems=";

    @Parameters(index = "0", paramLabel = "PATH", description = "Path of the queue.")
    String path;

    @Parameters(
        index = "1",
        paramLabel = "VALUE",
        description =
            "Item data, or - to read standard input. Put -- before a value that begins with a"
                + " dash.")
    String value;

    @Option(
        names = "--priority",
        paramLabel = "N",
        description = "Priority from 0 (highest) to 9 (default: 5).")
    @Nullable Integer priority;

    @Option(
        names = "--delay",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description = "Delay before the item can be taken, for example 10m.")
    @Nullable String delay;

    @Option(
        names = "--queue",
        description = "Add the item even if the znode has data and is not yet a queue.")
    boolean forceQueue;

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      if (!forceQueue && priority == null && delay == null) {
        requireNoValue();
      }
      var options = new ArrayList<String>();
      if (priority != null) {
        options.addAll(List.of("priority", priority.toString()));
      }
      if (delay != null) {
        options.addAll(List.of("delay", delay));
      }
      Response added =
          client()
              .send(
                  Request.of(
                          "POST", CliClient.target("/queues", path, options.toArray(String[]::new)))
                      .body(WriteCommands.readValue(value)));
      printer().line(added.header("Quorate-Item"));
      return Cli.EXIT_OK;
    }

    /**
     * Guards against confusion with the put of etcd and Consul, which stores a value. The check
     * passes if the client cannot read the znode.
     */
    private void requireNoValue() {
      String remedy = "\"quorate set %s VALUE\" stores a value".formatted(path);
      Response znode = client().sendUnchecked(Request.znode("GET", path));
      if (znode.status() == 404 && printer().isInteractive()) {
        warn("put creates the queue " + path + "; " + remedy);
      }
      if (znode.status() == 200
          && znode.body().length > 0
          && !new String(znode.body(), StandardCharsets.UTF_8).startsWith(SETTINGS_PREFIX)
          && Stream.of("ready", "taken", "delayed").allMatch(this::isAbsent)) {
        throw CliException.failed(
            "%s has a value and is not a queue: %s; put --queue adds an item anyway"
                .formatted(path, remedy));
      }
    }

    private boolean isAbsent(String child) {
      String childPath = RemoteZnode.childPath(RemoteZnode.requirePath(path), child);
      return client().sendUnchecked(Request.znode("GET", childPath, "view", "stat")).status()
          == 404;
    }
  }

  @Command(
      name = "take",
      description = {
        "Lease the next item of a queue.",
        "Prints the item's name, fencing token and data. Pass the first two to done."
      })
  static final class Take extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "Path of the queue.")
    String path;

    @Option(
        names = "--lease",
        defaultValue = "30s",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description =
            "Lease duration, after which another client can take the item (default: 30s).")
    String lease;

    @Option(
        names = "--wait",
        defaultValue = "0",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description = "Wait up to this long for an item, for example 30s (default: 0).")
    String wait;

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      String queue = RemoteZnode.requirePath(path);
      Item item;
      Quorate.Connection connection = client().connection(Request.of("GET", "/znodes?view=stat"));
      client().writeHeaders().forEach(connection::header);
      try (Quorate quorate = connection.connectLater()) {
        item =
            quorate
                .queue(queue)
                .lending(Duration.ofMillis(TimeOption.millis(lease)))
                .take(Duration.ofMillis(TimeOption.millis(wait)))
                .orElseThrow(() -> CliException.failed(path + " has no item to take"));
      }
      if (cli.isJson()) {
        var document = new LinkedHashMap<String, Object>();
        document.put("item", item.name());
        document.put("fence", item.fence());
        printer().json(RemoteZnode.withData(document, item.data()));
      } else {
        printer().line(item.name() + " " + item.fence());
        printer().bytes(item.data());
      }
      return Cli.EXIT_OK;
    }
  }

  @Command(name = "done", description = "Acknowledge a taken item and remove it from the queue.")
  static final class Done extends CliCommand {
    @Parameters(index = "0", paramLabel = "PATH", description = "Path of the queue.")
    String path;

    @Parameters(index = "1", paramLabel = "ITEM", description = "Item name, as printed by take.")
    String item;

    @Parameters(
        index = "2",
        paramLabel = "FENCE",
        description = "Fencing token, as printed by take.")
    String fencingToken;

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      client()
          .send(
              Request.of(
                  "DELETE",
                  CliClient.target("/queues", path, "item", item, "fence", fencingToken)));
      return Cli.EXIT_OK;
    }
  }
}
