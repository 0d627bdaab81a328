package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** Routes and OpenAPI description of {@code /barriers}. */
@Tag(name = "barriers")
interface BarrierApi {
  @PostMapping({"/barriers", "/barriers/**"})
  @Operation(operationId = "enterBarrier", summary = "Enter a barrier and wait for all parties")
  @Api.Param(
      name = "Prefer",
      in = ParameterIn.HEADER,
      description = "wait=30 blocks for up to 30 s until all parties have arrived. Maximum: 60 s.")
  @Api.Param(
      name = "Idempotency-Key",
      in = ParameterIn.HEADER,
      description =
          "Identifies one round. A party that has already passed and retries with the same key"
              + " passes again instead of entering the next round.")
  @RecipeOptions.BarrierPath
  @Api.Accepts(json = RecipeSchemas.BarrierRequest.class)
  @Api.Returns(
      status = 201,
      description = "All parties have arrived; the client may proceed.",
      json = RecipeSchemas.Barrier.class)
  @Api.Returns(
      status = 202,
      description =
          "Not all parties have arrived. The client stays registered at the barrier; repeat the"
              + " request to keep waiting.",
      json = RecipeSchemas.Barrier.class,
      name = "waiting",
      example = "{\"present\":3,\"timeoutMs\":15000}")
  Response enter(ApiRequest request);

  @DeleteMapping({"/barriers", "/barriers/**"})
  @Operation(operationId = "leaveBarrier", summary = "Leave a barrier without passing")
  @RecipeOptions.BarrierPath
  @Api.SessionToken
  @Api.Returns(status = 204, description = "The client left the barrier.")
  Response leave(ApiRequest request);
}
