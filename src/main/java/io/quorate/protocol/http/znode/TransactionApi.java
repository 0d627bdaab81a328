package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Content;
import io.swagger.v3.oas.annotations.media.ExampleObject;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.PostMapping;

/** Route and OpenAPI description of {@code POST /txn}. */
@Tag(name = "transactions")
interface TransactionApi {
  @PostMapping("/txn")
  @Operation(
      operationId = "transact",
      summary = "Apply multiple operations atomically at one zxid",
      description =
          "With allow-wider-access, even if it is false, the transaction is checked like a copy:"
              + " a new value must not be more widely readable than its folder, and no ACL may widen.")
  @Api.AllowLockout
  @Api.AllowWiderAccess
  @Api.IdempotencyKey
  @Api.FencingToken
  @Api.Accepts(required = true, json = ZnodeSchemas.Transaction.class)
  @Api.Returns(
      description = "The then or else branch was applied.",
      json = ZnodeSchemas.TransactionAnswer.class)
  @Api.Returns(
      status = 409,
      description = "An operation was rejected, and nothing was applied.",
      content = {
        @Content(
            mediaType = "application/problem+json",
            schema = @Schema(implementation = ZnodeSchemas.FailedTransaction.class),
            examples =
                @ExampleObject(name = "failed", value = ZnodeSchemas.FAILED_TRANSACTION_EXAMPLE))
      })
  Response transact(ApiRequest request);
}
