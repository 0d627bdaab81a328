package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.Printer.OutputFormat;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.client.Event;
import io.quorate.client.Quorate;
import io.quorate.client.Watch;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * The {@code watch} command. Uses the Java client, which resumes the watch on another member after
 * a failure.
 */
@Command(
    name = "watch",
    description = "Watch a znode or subtree and print changes until interrupted.")
final class WatchCommand extends CliCommand {
  @Parameters(paramLabel = "PATH", defaultValue = "/", description = "Path to watch (default: /).")
  String path;

  @Option(
      names = "--depth",
      defaultValue = "*",
      paramLabel = "DEPTH",
      description =
          "0 for the znode only, 1 to include its children, * for the whole subtree (default: *).")
  String depth;

  @Option(
      names = "--since",
      paramLabel = "POSITION",
      description = "Resume after this zxid, or after the position of an earlier event.")
  @Nullable String since;

  @Option(names = "--data", description = "Print the data of each event.")
  boolean includesData;

  @Option(names = "--count", paramLabel = "N", description = "Exit after this many events.")
  long count = Long.MAX_VALUE;

  @Override
  public Integer call() {
    Watch.Scope scope = scope();
    Watch.Begin begin = since == null ? Watch.Begin.NOW : Watch.Begin.after(since);
    String root = RemoteZnode.requirePath(path);
    if (since != null) { // a member authorizes only a watch without a position
      client()
          .send(
              Request.of(
                  "GET", CliClient.target("/watch", root, "depth", depth, "duration", "0s")));
    }
    try (Quorate quorate = client().connection().connectLater();
        Watch watch = quorate.watch(root, scope, begin)) {
      if (!includesData) {
        watch.withoutData();
      }
      for (long printed = 0; printed < count && !printer().isClosed(); printed++) {
        show(watch.next());
      }
    }
    return Cli.EXIT_OK;
  }

  private Watch.Scope scope() {
    return switch (depth) {
      case "0" -> Watch.Scope.ZNODE;
      case "1" -> Watch.Scope.CHILDREN;
      case "*" -> Watch.Scope.TREE;
      default -> throw CliException.failed("--depth must be 0, 1 or *, not \"" + depth + "\"");
    };
  }

  /** Formats data on one line without control characters, except in raw output. */
  private String formatData(byte[] data) {
    String text = new String(data, StandardCharsets.UTF_8);
    if (cli.output == OutputFormat.RAW) {
      return text;
    }
    boolean isText = Arrays.equals(text.getBytes(StandardCharsets.UTF_8), data);
    return isText ? text.replaceAll("\\p{Cntrl}", " ") : "(" + data.length + " bytes)";
  }

  private void show(Event event) {
    JsonNode document = CliJson.MAPPER.readTree(event.json());
    if (cli.output == OutputFormat.JSON) {
      printer().json(document);
      return;
    }
    String data = includesData ? " " + formatData(RemoteZnode.decodeData(document)) : "";
    printer()
        .line(
            "%s %-8s %s%s"
                .formatted(
                    document.path("zxid").asString(""),
                    event.kind().name().toLowerCase(Locale.ROOT),
                    event.path(),
                    data));
  }
}
