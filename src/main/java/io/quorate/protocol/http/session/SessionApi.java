package io.quorate.protocol.http.session;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.description.ApiSchemas;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;

/** Routes and OpenAPI annotations for {@code /sessions}. */
@Tag(name = "sessions")
interface SessionApi {
  @PostMapping("/sessions")
  @Operation(
      operationId = "openSession",
      summary = "Open a session",
      description =
          "A session owns ephemeral znodes and locks, which are deleted if no heartbeat"
              + " arrives within its timeout. The response has the id for the URL of the"
              + " session, and the token for the Quorate-Session header.")
  @Api.IdempotencyKey
  @Api.Accepts(json = SessionSchemas.SessionRequest.class)
  @Api.Returns(
      status = 201,
      description = "The session was opened. Keep its token secret.",
      json = ApiSchemas.OpenedSession.class)
  Response open(ApiRequest request);

  @PutMapping("/sessions/{id}")
  @Api.IgnoresUnknownParameters
  @Operation(
      operationId = "keepSessionAlive",
      summary = "Keep a session alive",
      description =
          "Sends a heartbeat, which restarts the timeout. Send 3 per timeout, with the id"
              + " and the token from POST /sessions. After 410, the session has ended: open a"
              + " new one.")
  @Api.SessionToken
  @Api.Returns(
      status = 204,
      description = "The heartbeat was accepted and the session timeout restarted.")
  Response keepAlive(ApiRequest request, @PathVariable String id);

  @GetMapping("/sessions/{id}")
  @Operation(
      operationId = "readSession",
      summary = "Get a session and its ephemeral znodes",
      description =
          "Returns the timeout and the paths that the session owns. Use the id and the"
              + " token from POST /sessions.")
  @Api.SessionToken
  @Api.ConsistencyParams
  @Api.Returns(description = "The session.", json = SessionSchemas.SessionDocument.class)
  Response read(ApiRequest request, @PathVariable String id);

  @DeleteMapping("/sessions/{id}")
  @Api.IgnoresUnknownParameters
  @Operation(
      operationId = "closeSession",
      summary = "Close a session and delete its ephemeral znodes",
      description =
          "Ends the session without waiting for its timeout, which also releases its"
              + " locks. Use the id and the token from POST /sessions.")
  @Api.Param(
      name = "force",
      description = "Closes another client's session without its token. Operators only.",
      type = "boolean")
  @Api.SessionToken
  @Api.Returns(status = 204, description = "The session was closed.")
  Response close(ApiRequest request, @PathVariable String id);
}
