package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.util.List;
import org.springframework.web.bind.annotation.PostMapping;
import tools.jackson.databind.JsonNode;

/** Route and OpenAPI description of {@code POST /secrets/match}. */
@Tag(name = "znodes")
interface SecretsApi {
  @Api.Sample(name = "two paths", value = "{\"paths\":[\"/app/config\",\"/app/password\"]}")
  @Schema(name = "SecretCandidates", requiredProperties = "paths")
  record Candidates(
      @Schema(description = "At most 1000 znode paths.", implementation = String[].class)
          JsonNode paths) {}

  @Api.Sample(name = "one secret", value = "{\"secret\":[\"/app/password\"]}")
  @Schema(name = "SecretMatches", requiredProperties = "secret")
  record Matches(List<String> secret) {}

  @PostMapping("/secrets/match")
  @Operation(
      operationId = "matchSecrets",
      summary = "Find the paths that a rule marks as secret",
      description =
          "The znodes need not exist, so a tool can mask the values that it is about to write."
              + " Reads only the rules and requires no permission.")
  @Api.ConsistencyParams
  @Api.Accepts(required = true, json = Candidates.class)
  @Api.Returns(description = "The secret paths, in request order.", json = Matches.class)
  Response match(ApiRequest request);
}
