package io.quorate.protocol.http.cluster;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.server.monitoring.AdminCommands;
import io.quorate.state.Clearance;
import io.quorate.state.tree.Bytes;
import io.swagger.v3.oas.annotations.Hidden;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import tools.jackson.databind.node.NullNode;

/**
 * Emulates the part of ZooKeeper's {@code AdminServer} that ZooKeeper's Helm charts probe, on the
 * same port. As in ZooKeeper, every response has status 200 and a JSON body with the command and
 * the error, if any.
 */
@Hidden
@Controller
class AdminController {
  private static final List<String> COMMAND_NAMES =
      List.of("configuration", "is_read_only", "leader", "monitor", "ruok", "server_stats");

  private final ObjectProvider<AdminCommands> commands;
  private final ClearanceGuard clearanceGuard;

  AdminController(ObjectProvider<AdminCommands> commands, ClearanceGuard clearanceGuard) {
    this.clearanceGuard = clearanceGuard;
    this.commands = commands;
  }

  @GetMapping("/commands")
  Response names(ApiRequest request) {
    String links =
        COMMAND_NAMES.stream()
            .map(name -> "<a href=\"commands/" + name + "\">" + name + "</a>\n<br/>\n")
            .collect(Collectors.joining());
    return Response.of(200)
        .bytes(Bytes.wrap(links.getBytes(StandardCharsets.UTF_8)), "text/html;charset=utf-8");
  }

  @GetMapping("/commands/{name}")
  Response command(ApiRequest request, @PathVariable String name) {
    if (name.startsWith("conf")) {
      clearanceGuard.require(request, Clearance.GRANTED);
    }
    return runCommand(name);
  }

  private Response runCommand(String name) {
    Optional<AdminCommands.CommandResponse> result =
        Optional.ofNullable(commands.getIfAvailable())
            .flatMap(adminCommands -> adminCommands.execute(name));
    if (result.isEmpty()) {
      return document(name, "Unknown command: " + name, Map.of());
    }
    String command = result.get().command();
    return result
        .get()
        .values()
        .map(values -> document(command, NullNode.getInstance(), values))
        .orElseGet(
            () ->
                document(
                    command,
                    "This ZooKeeper instance is not currently serving requests",
                    Map.of()));
  }

  private static Response document(String command, Object error, Map<String, Object> values) {
    var document = new LinkedHashMap<>(values);
    document.put("command", command);
    document.put("error", error);
    return Response.of(200).json(document);
  }
}
