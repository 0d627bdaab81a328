package io.quorate.protocol.http.calls;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.exchange.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;

/** Checks the description of {@code /calls} against the code. */
class CallsDescriptionTest {
  @Test
  void asyncApiDescribesEveryRecordKind() throws IOException {
    Object yaml = new Yaml().load(Files.readString(Path.of("openapi", "websocket.yaml")));
    JsonNode document = Json.MAPPER.valueToTree(yaml);
    JsonNode messages = document.at("/channels/calls/messages");

    assertThat(messages.size()).isEqualTo(RecordKind.values().length);
    for (RecordKind kind : RecordKind.values()) {
      assertThat(messages.path(kind.name().toLowerCase(Locale.ROOT)).path("summary").asString())
          .startsWith("Kind " + kind.code + ".");
    }
  }

  @Test
  void manualListsExactlyTheServedRoutes() throws IOException {
    assertThat(Files.readAllLines(Path.of("docs/using/calls.md")))
        .filteredOn(line -> line.startsWith("| `/"))
        .containsExactlyElementsOf(
            CallRoutes.ALL.stream()
                .map(
                    route ->
                        "| `%s` | %s |"
                            .formatted(route.pattern(), String.join(", ", route.methods())))
                .toList());
  }
}
