package io.quorate.cli;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.RemoteZnode;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** The {@code requeue} command. The member moves one batch per request. */
@Command(
    name = "requeue",
    description = {
      "Move the ready items of a queue to another, and reset their attempts.",
      "Items that become ready meanwhile stay. After an interruption, run it again."
    },
    footer = "Example: quorate requeue /mail-dead /mail")
final class RequeueCommand extends CliCommand {
  private static final String ROUTE = "/queue-items/requeue";

  @Parameters(
      index = "0",
      paramLabel = "FROM",
      description = "Path of the source queue, such as a dead-letter queue.")
  String source;

  @Parameters(index = "1", paramLabel = "TO", description = "Path of an existing queue.")
  String destination;

  @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

  @Mixin HoldingOption holding = new HoldingOption();

  private long movedCount;

  @Override
  public Integer call() {
    String from = RemoteZnode.requirePath(source);
    String to = RemoteZnode.requirePath(destination);
    try {
      moveAll(Map.of("from", from, "to", to));
    } catch (RuntimeException failure) {
      if (movedCount > 0) {
        warn(summary(to) + " before the error; run the command again for the rest");
      }
      throw failure;
    }
    if (movedCount == 0) {
      // To the member, a mistyped path is an empty queue.
      client().send(Request.znode("GET", from, "view", "stat"));
    }
    if (cli.isJson()) {
      printer().json(Map.of("moved", movedCount));
    } else {
      printer().line(summary(to));
    }
    return Cli.EXIT_OK;
  }

  private void moveAll(Map<String, String> queues) {
    String target = ROUTE;
    JsonNode batch;
    do {
      batch = client().send(Request.of("POST", widerAccess.ifSet(target)).json(queues)).json();
      movedCount += batch.path("moved").asLong();
      target = ROUTE + "?until=" + batch.path("until").asString();
    } while (batch.path("more").asBoolean());
  }

  private String summary(String to) {
    return "moved %d %s to %s".formatted(movedCount, movedCount == 1 ? "item" : "items", to);
  }
}
