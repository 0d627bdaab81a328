package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.Secrets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** The {@code query} command: runs a SQL query and prints the rows. */
@Command(
    name = "query",
    description = {
      "Run a SQL query.",
      "With -o raw, the output is CSV. The exit status is 1 if the result is truncated."
    },
    footer = {
      "Example:",
      "quorate query \"SELECT path, size FROM znodes ORDER BY size DESC LIMIT 10\""
    })
final class QueryCommand extends CliCommand {
  /** Maximum characters per table cell. {@code -o json} and {@code -o raw} do not truncate. */
  private static final int MAX_CELL_CHARS = 100;

  @Parameters(index = "0", paramLabel = "SQL", description = "A single SELECT statement.")
  String sql;

  @Parameters(
      index = "1..*",
      paramLabel = "VALUE",
      description = "Values for the ? placeholders, in order.")
  List<String> values = List.of();

  @Mixin RevealOption reveal = new RevealOption();

  @Override
  public Integer call() {
    if (cli.output == Printer.OutputFormat.RAW) {
      CliClient.Response response = send("text/csv");
      printer().bytes(response.body());
      failIfTruncated(response.header("Quorate-Truncated").equals("true"));
      return Cli.EXIT_OK;
    }
    JsonNode response = send(null).json();
    var names = new ArrayList<String>();
    response.path("columns").forEach(column -> names.add(column.path("name").asString("")));
    if (cli.isJson()) {
      response.path("rows").forEach(row -> printer().json(toDocument(names, row)));
    } else {
      var rows = new ArrayList<List<String>>();
      response.path("rows").forEach(row -> rows.add(cells(names, row)));
      printer().table(names.stream().map(name -> name.toUpperCase(Locale.ROOT)).toList(), rows);
    }
    failIfTruncated(response.path("truncated").asBoolean(false));
    return Cli.EXIT_OK;
  }

  private CliClient.Response send(@Nullable String accept) {
    Map<String, Object> query = Map.of("sql", sql, "parameters", values);
    Function<String, CliClient.Response> sender =
        target ->
            client()
                .send(Request.of("POST", target).readOnly().header("Accept", accept).json(query));
    return reveal.isSet ? Secrets.REVEALED.send("/query", sender) : sender.apply("/query");
  }

  private static Map<String, JsonNode> toDocument(List<String> names, JsonNode row) {
    var document = new LinkedHashMap<String, JsonNode>();
    for (int i = 0; i < names.size(); i++) {
      document.put(names.get(i), row.path(i));
    }
    return document;
  }

  private static List<String> cells(List<String> names, JsonNode row) {
    var cells = new ArrayList<String>();
    for (JsonNode value : row) {
      String name = names.get(cells.size());
      // Zxids and session IDs are hexadecimal, as in all other commands.
      boolean isHex = value.isIntegralNumber() && (name.endsWith("zxid") || name.equals("owner"));
      String text =
          isHex
              ? "0x" + Long.toHexString(value.asLong())
              : value.isNull() ? "" : value.isValueNode() ? value.asString() : value.toString();
      String line = text.replaceAll("\\p{Cntrl}", " ");
      cells.add(line.length() > MAX_CELL_CHARS ? line.substring(0, MAX_CELL_CHARS) + "…" : line);
    }
    return cells;
  }

  private static void failIfTruncated(boolean truncated) {
    if (truncated) {
      throw CliException.failed(
          "the result is truncated; add a WHERE condition, or page with LIMIT and OFFSET");
    }
  }
}
