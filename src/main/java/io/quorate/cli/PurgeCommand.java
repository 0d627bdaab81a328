package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Implements {@code purge}, the command for {@code DELETE /history}. */
@Command(
    name = "purge",
    description =
        "Erase the old values of a subtree or of etcd keys from the history and the kept versions."
            + " For operators.")
final class PurgeCommand extends CliCommand {
  @Parameters(arity = "0..1", paramLabel = "PATH", description = "A znode, with its descendants.")
  @Nullable String path;

  @Option(names = "--key", paramLabel = "KEY", description = "An etcd key, instead of PATH.")
  @Nullable String key;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "The etcd keys with this prefix, instead of PATH.")
  @Nullable String prefix;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation.")
  boolean yes;

  @Mixin HoldingOption holding = new HoldingOption();

  @Override
  public Integer call() {
    var given = Stream.of(path, key, prefix).filter(Objects::nonNull).toList();
    if (given.size() != 1) {
      throw CliException.failed("specify exactly one of PATH, --key and --prefix");
    }
    if (path != null) {
      RemoteZnode.requirePath(path);
    }
    String target = given.getFirst();
    confirm(
        path != null
            ? "Erase the old values of " + target + " and its descendants for good?"
            : "Erase the old values of "
                + target
                + " for good, and compact the history of all keys?",
        yes);
    String parameter = path != null ? "path" : key != null ? "key" : "prefix";
    String query = parameter + "=" + CliClient.urlEncode(target);
    JsonNode result = client().send(Request.of("DELETE", "/history?" + query)).json();
    int erased = result.path("erased").asInt(-1); // absent from a replay
    if (erased == 0) {
      if (cli.isJson()) {
        printer().json(result);
      }
      throw CliException.failed(
          "nothing was erased: "
              + target
              + " has no old values. Check the name"
              + (path == null ? "" : ", use --key for an etcd key")
              + ", and replace a current value first");
    }
    print(
        result,
        "purged at "
            + result.path("zxid").asString("")
            + (erased < 0 ? "" : "; old values erased: " + erased));
    warn(result.path("remaining").asString(""));
    return Cli.EXIT_OK;
  }
}
