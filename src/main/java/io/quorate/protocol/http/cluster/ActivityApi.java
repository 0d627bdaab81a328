package io.quorate.protocol.http.cluster;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;

/** Route and OpenAPI description of {@code GET /activity}. */
@Tag(name = "cluster")
interface ActivityApi {
  @GetMapping("/activity")
  @Operation(
      operationId = "activity",
      summary =
          "Get the busiest paths and clients, slow requests, and the last hour's request rates",
      description =
          "Covers all client ports of this member. Path and client rates are measured over the last"
              + " few seconds; under load, requests are sampled. Operators only.")
  @Api.Returns(
      description = "Paths and clients, busiest first, and slow requests, newest first.",
      json = ClusterSchemas.ActivityDocument.class)
  Response activity(ApiRequest request);
}
