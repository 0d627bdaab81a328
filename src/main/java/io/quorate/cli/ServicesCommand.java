package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** The {@code services} command. */
@Command(name = "services", description = "List the services, or the instances of one.")
final class ServicesCommand extends CliCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "List this service's instances, including drained ones.")
  @Nullable String name;

  @Override
  public Integer call() {
    String target = "/services";
    if (name != null) {
      requireName("NAME", name);
      target = CliClient.target(target, "/" + name, "all", "true");
    }
    JsonNode document = client().send(Request.of("GET", target)).json();
    if (cli.isJson()) {
      printer().json(document);
    } else if (name == null) {
      printer()
          .table(
              List.of("NAME", "INSTANCES", "DRAINED", "UNREADABLE"),
              document.path("services").valueStream().map(ServicesCommand::serviceRow).toList());
    } else {
      printer()
          .table(
              List.of("ID", "ADDRESS", "PORT", "STATE", "REGISTERED", "METADATA"),
              document.path("instances").valueStream().map(ServicesCommand::instanceRow).toList());
      int unreadable = document.path("unreadable").asInt(0);
      if (unreadable > 0) {
        warn(
            "skipped %d malformed, secret or denied znodes under %s"
                .formatted(unreadable, document.path("path").asString("")));
      }
    }
    return Cli.EXIT_OK;
  }

  /** Rejects a service name or instance ID that would address another resource. */
  static void requireName(String label, String value) {
    if (value.contains("/") || value.matches("\\.{0,2}")) {
      throw CliException.failed(label + " must be a name without slashes, not \"" + value + "\"");
    }
  }

  private static List<String> serviceRow(JsonNode service) {
    return Stream.of("name", "instances", "drained", "unreadable")
        .map(field -> service.path(field).asString(""))
        .toList();
  }

  private static List<String> instanceRow(JsonNode instance) {
    return List.of(
        instance.path("id").asString(""),
        instance.path("address").asString(""),
        instance.path("port").asString(""),
        instance.path("enabled").asBoolean(true) ? "enabled" : "drained",
        Printer.formatTime(instance.path("registeredMs").asLong(0)),
        instance
            .path("metadata")
            .propertyStream()
            .map(field -> field.getKey() + "=" + field.getValue().asString(""))
            .collect(Collectors.joining(",")));
  }
}
