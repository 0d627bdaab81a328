package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.PostMapping;

/** Route and OpenAPI description of {@code POST /queue-items/requeue}. */
@Tag(name = "queues")
interface RequeueApi {
  @PostMapping("/queue-items/requeue")
  @Operation(
      operationId = "requeueItems",
      summary = "Move the ready items of a queue to another",
      description =
          "Atomically moves up to 1000 ready items, such as dead letters, and resets their attempts."
              + " They keep their name, order, priority and content type. While \"more\" is true,"
              + " repeat the request with the returned \"until\". Fails with 409 WIDERACCESS if a"
              + " client would gain read access or a secret would be unmasked, and with 429 if the"
              + " destination is full.")
  @Api.Param(
      name = "until",
      description = "Move only the items that were ready at this zxid. Default: the current one.")
  @Api.AllowWiderAccess
  @Api.IdempotencyKey
  @Api.FencingToken
  @Api.Accepts(required = true, json = RequeueRequest.class)
  @Api.Returns(description = "The number of moved items.", json = RequeueResult.class)
  Response requeue(ApiRequest request);

  @Api.Sample(name = "dead letters", value = "{\"from\":\"/app-dead\",\"to\":\"/app-jobs\"}")
  @Schema(name = "RequeueRequest")
  record RequeueRequest(
      @Schema(description = "The source queue. A missing one is empty.") String from,
      @Schema(description = "The destination queue. It must exist.") String to) {}

  @Api.Sample(name = "moved", value = "{\"moved\":3,\"more\":false,\"until\":\"0x2c\"}")
  @Schema(name = "RequeueResult")
  record RequeueResult(
      int moved,
      @Schema(description = "Whether items remain that were ready at \"until\".") boolean more,
      @Schema(description = "The zxid for the next request.") String until) {}
}
