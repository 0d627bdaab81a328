package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** Routes and OpenAPI description of {@code /locks}. */
@Tag(name = "locks")
interface LockApi {
  @PostMapping({"/locks", "/locks/**"})
  @Operation(
      operationId = "lock",
      summary = "Acquire a lock or join its wait queue",
      description =
          "POST /locks/report and POST /locks?path=/report both acquire the lock /report."
              + " A lock belongs to a session: ttl opens one, and the response has its id and"
              + " token for heartbeats and the release. If another session holds the lock, the"
              + " request gets 409 LOCKED, or waits if it has Prefer. To write only while you"
              + " hold the lock, send the path and fence of the response with the write, as in"
              + " Quorate-Holding: /report@0x2a.")
  @Api.Param(
      name = "Prefer",
      in = ParameterIn.HEADER,
      description =
          "wait=30 blocks for up to 30 s until the lock is granted. Maximum: 60 s. On timeout, the"
              + " client keeps its position in the wait queue.")
  @RecipeOptions.LockPath
  @Api.IdempotencyKey
  @Api.Accepts(json = RecipeSchemas.LockRequest.class)
  @Api.Returns(
      status = 201,
      description = "The lock was acquired.",
      json = RecipeSchemas.HeldLock.class)
  @Api.Returns(
      status = 202,
      description =
          "The lock was not granted in time. The client keeps its position in the wait queue;"
              + " repeat the request to keep waiting.",
      json = RecipeSchemas.HeldLock.class,
      name = "waiting",
      example = RecipeSchemas.WAITING_EXAMPLE)
  Response lock(ApiRequest request);

  @GetMapping({"/locks", "/locks/**"})
  @Operation(
      operationId = "readLock",
      summary = "List the holders and waiters of a lock",
      description =
          "Shows who holds the lock and who waits for it, without acquiring it. It needs"
              + " no session.")
  @RecipeOptions.LockPath
  @Api.LongPollParams
  @Api.ConsistencyParams
  @Api.Returns(
      description = "The holders and the waiters, each in arrival order.",
      json = RecipeSchemas.Lock.class)
  Response read(ApiRequest request);

  @DeleteMapping({"/locks", "/locks/**"})
  @Operation(
      operationId = "unlock",
      summary = "Release a lock or leave its wait queue",
      description =
          "Passes the lock to the next waiter. Send session.token from the response of"
              + " POST /locks as Quorate-Session.")
  @RecipeOptions.LockPath
  @Api.SessionToken
  @Api.Returns(
      status = 204,
      description = "The lock was released, or the client left the wait queue.")
  Response unlock(ApiRequest request);
}
