package io.quorate.protocol.http.session;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;

/** Route and OpenAPI annotations for {@code GET /sessions}. */
@Tag(name = "sessions")
interface SessionListApi {
  @GetMapping("/sessions")
  @Operation(
      operationId = "sessions",
      summary = "List open and recently closed or expired sessions",
      description = "Operators only.")
  @Api.Param(
      name = "limit",
      description = "Maximum number of open sessions to return. Defaults to 1000.",
      type = "integer",
      min = 1,
      max = 10_000)
  @Api.Param(
      name = "after",
      description =
          "Pagination cursor: lists the sessions after this ID. Pass the next field of the previous"
              + " response.")
  @Api.ConsistencyParams
  @Api.Returns(
      description = "The sessions, ordered by ID.",
      json = SessionSchemas.SessionList.class)
  Response sessions(ApiRequest request);
}
