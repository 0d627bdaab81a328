package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.Printer.Colour;
import io.quorate.cli.client.Printer.OutputFormat;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import io.quorate.cli.subtree.SubtreeReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** The read-only znode commands. */
final class ReadCommands {
  private static final int PAGE_SIZE = 1000;

  private ReadCommands() {}

  @Command(name = "get", description = "Print the data of a znode.")
  static final class Get extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "Path of the znode.")
    String path;

    @Option(
        names = "--at",
        paramLabel = "ZXID",
        description = "Read the data as of this zxid, for example 0x2a.")
    @Nullable String at;

    @Mixin RevealOption reveal = new RevealOption();

    @Override
    public Integer call() {
      if (cli.isJson()) {
        printer().json(read("view", "node").json());
      } else {
        printer().bytes(read().body());
      }
      return Cli.EXIT_OK;
    }

    private Response read(String... options) {
      var allOptions = new ArrayList<>(List.of(options));
      if (at != null) {
        allOptions.addAll(List.of("at", at));
      }
      String target = CliClient.target("/znodes", path, allOptions.toArray(String[]::new));
      Function<String, Response> sender = full -> client().send(Request.of("GET", full));
      // A plain read returns a secret too; --reveal only adds the audit record.
      return reveal.isSet ? Secrets.REVEALED.send(target, sender) : sender.apply(target);
    }
  }

  @Command(name = "ls", description = "List the children of a znode.")
  static final class Ls extends CliCommand {
    @Parameters(
        paramLabel = "PATH",
        defaultValue = "/",
        description = "Path of the parent znode (default: /).")
    String path;

    @Option(
        names = "-l",
        description = "Also print the version, size, child count and modification time.")
    boolean isLong;

    @Override
    public Integer call() {
      var rows = new ArrayList<List<String>>();
      String page = "";
      do {
        JsonNode listing = client().send(request(page)).json();
        for (JsonNode child : listing.path("children")) {
          if (!child.isObject()) {
            print(child, child.asString(""));
          } else if (cli.isJson()) {
            printer().json(child);
          } else {
            rows.add(row(child));
          }
        }
        page = listing.path("next").asString("");
      } while (!page.isEmpty() && !printer().isClosed());
      if (isLong && !cli.isJson()) {
        printer().table(List.of("NAME", "VERSION", "BYTES", "CHILDREN", "CHANGED"), rows);
      }
      return Cli.EXIT_OK;
    }

    private Request request(String page) {
      var options = new ArrayList<>(List.of("view", "children", "limit", "" + PAGE_SIZE));
      if (isLong) {
        options.addAll(List.of("include", "stat"));
      }
      if (!page.isEmpty()) {
        options.addAll(List.of("page", page));
      }
      return Request.znode(
          "GET", RemoteZnode.withoutFinalSlash(path), options.toArray(String[]::new));
    }

    private static List<String> row(JsonNode child) {
      JsonNode stat = child.path("stat");
      return List.of(
          child.path("name").asString(""),
          stat.path("version").asString(""),
          stat.path("dataLength").asString(""),
          stat.path("numChildren").asString(""),
          Printer.formatTime(stat.path("mtime").asLong(0)));
    }
  }

  @Command(name = "tree", description = "Print a subtree with its values.")
  static final class Tree extends CliCommand {
    private static final int MAX_VALUE_CHARS = 60;

    @Parameters(
        paramLabel = "PATH",
        defaultValue = "/",
        description = "Root of the subtree (default: /).")
    String path;

    @Option(
        names = "--depth",
        paramLabel = "N",
        description = "Maximum depth below PATH (default: unlimited).")
    int depth = SubtreeReader.UNLIMITED_DEPTH;

    @Mixin RevealOption reveal = new RevealOption();

    private int unreadableCount;

    @Override
    public Integer call() {
      if (depth < 0) {
        throw CliException.failed("--depth must be 0 or greater");
      }
      var nodes = new ArrayList<RemoteZnode>();
      Consumer<RemoteZnode> output = cli.isJson() ? this::showJson : nodes::add;
      SubtreeReader.walk(
          client(),
          RemoteZnode.withoutFinalSlash(path),
          depth,
          SubtreeReader.Detail.VALUES,
          reveal.secrets(),
          output.andThen(node -> unreadableCount += node.isReadable() ? 0 : 1));
      draw(nodes);
      if (unreadableCount > 0) {
        throw CliException.failed(
            "the tree is incomplete: read permission denied for %d znodes"
                .formatted(unreadableCount));
      }
      return Cli.EXIT_OK;
    }

    private void showJson(RemoteZnode node) {
      var document = new LinkedHashMap<String, Object>();
      document.put("path", node.path());
      if (!node.isReadable()) {
        document.put("code", "NOAUTH");
      } else if (node.isMasked()) {
        document.put("secret", true);
      } else {
        RemoteZnode.withData(document, node.data());
      }
      printer().json(document);
    }

    /**
     * @param nodes the subtree in pre-order
     */
    private void draw(List<RemoteZnode> nodes) {
      var isLast = new boolean[nodes.size()];
      var hasLaterSibling = new HashMap<String, Boolean>();
      for (int i = nodes.size() - 1; i > 0; i--) {
        isLast[i] = hasLaterSibling.put(RemoteZnode.parentPath(nodes.get(i).path()), true) == null;
      }
      var indents = new HashMap<String, String>();
      for (int i = 0; i < nodes.size(); i++) {
        RemoteZnode node = nodes.get(i);
        String indent = i == 0 ? "" : indents.getOrDefault(RemoteZnode.parentPath(node.path()), "");
        String name = i == 0 ? node.path() : (isLast[i] ? "└── " : "├── ") + node.name();
        printer().line(indent + name + valueSuffix(node));
        indents.put(node.path(), i == 0 ? "" : indent + (isLast[i] ? "    " : "│   "));
      }
    }

    private String valueSuffix(RemoteZnode node) {
      if (!node.isReadable()) {
        return printer().coloured(Colour.FAINT, " (permission denied)");
      }
      if (node.isMasked()) {
        return printer().coloured(Colour.FAINT, Secrets.PLACEHOLDER);
      }
      if (node.data().length == 0) {
        return "";
      }
      String text = new String(node.data(), StandardCharsets.UTF_8);
      boolean isShort =
          text.length() <= MAX_VALUE_CHARS && text.chars().noneMatch(Character::isISOControl);
      return printer()
          .coloured(Colour.FAINT, isShort ? " = " + text : " (" + node.data().length + " bytes)");
    }
  }

  @Command(name = "stat", description = "Print the metadata of a znode.")
  static final class Stat extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "Path of the znode.")
    String path;

    @Override
    public Integer call() {
      JsonNode stat = client().send(Request.znode("GET", path, "view", "stat")).json();
      if (cli.isJson()) {
        printer().json(stat);
        return Cli.EXIT_OK;
      }
      String layout = cli.output == OutputFormat.RAW ? "%s\t%s" : "%-15s %s";
      for (var field : stat.properties()) {
        String value = field.getValue().asString("");
        boolean isTime = field.getKey().endsWith("time");
        boolean isZxid = field.getKey().endsWith("zxid") || field.getKey().equals("ephemeralOwner");
        long number = field.getValue().asLong(0);
        printer()
            .line(
                layout.formatted(
                    field.getKey(),
                    isTime
                        ? Printer.formatTime(number)
                        : isZxid ? "0x" + Long.toHexString(number) : value));
      }
      return Cli.EXIT_OK;
    }
  }

  @Command(name = "diff", description = "List the changes to a subtree between two zxids.")
  static final class Diff extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "Root of the subtree.")
    String path;

    @Option(
        names = "--from",
        required = true,
        paramLabel = "ZXID",
        description = "Zxid of the older state, for example 0x2a.")
    String from;

    @Option(
        names = "--to",
        paramLabel = "ZXID",
        description = "Zxid of the newer state (default: the latest).")
    @Nullable String to;

    @Mixin RevealOption reveal = new RevealOption();

    @Override
    public Integer call() {
      String target =
          "/diff?path="
              + CliClient.urlEncode(RemoteZnode.requirePath(path))
              + "&from="
              + CliClient.urlEncode(from)
              + (to == null ? "" : "&to=" + CliClient.urlEncode(to));
      JsonNode diff = reveal.secrets().read(client(), target);
      for (JsonNode change : diff.path("changes")) {
        if (cli.isJson()) {
          printer().json(change);
          continue;
        }
        String kind = change.path("change").asString("");
        Colour colour =
            switch (kind) {
              case "created" -> Colour.ADDED;
              case "deleted" -> Colour.REMOVED;
              default -> Colour.CHANGED;
            };
        printer()
            .line(
                printer().coloured(colour, "%-9s".formatted(kind))
                    + change.path("path").asString(""));
      }
      return Cli.EXIT_OK;
    }
  }

  @Command(name = "history", description = "Print the change history of a znode, newest first.")
  static final class History extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "Path of the znode.")
    String path;

    @Option(
        names = "--limit",
        defaultValue = "20",
        paramLabel = "N",
        description = "Maximum number of changes (default: 20).")
    int limit;

    @Override
    public Integer call() {
      var rows = new ArrayList<List<String>>();
      for (JsonNode change :
          client()
              .send(Request.znode("GET", path, "view", "history", "limit", "" + limit))
              .json()) {
        if (cli.isJson()) {
          printer().json(change);
        } else {
          rows.add(
              List.of(
                  change.path("zxid").asString(""),
                  change.path("time").asString(""),
                  change.path("kind").asString(""),
                  change.path("version").asString(""),
                  change.path("size").asString(""),
                  change.path("by").path("identity").asString("")));
        }
      }
      if (!cli.isJson()) {
        printer().table(List.of("ZXID", "TIME", "CHANGE", "VERSION", "BYTES", "BY"), rows);
        if (rows.isEmpty()) {
          System.err.println("quorate: the retained history has no changes to " + path);
        }
      }
      return Cli.EXIT_OK;
    }
  }
}
