package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;

/** Routes and OpenAPI description of {@code /counters}. */
@Tag(name = "counters")
interface CounterApi {
  @PostMapping({"/counters", "/counters/**"})
  @Operation(operationId = "add", summary = "Add to a counter (initially 0)")
  @Api.Param(
      name = "Idempotency-Key",
      in = ParameterIn.HEADER,
      description = "A retry of the same request with the same key is applied only once.")
  @RecipeOptions.CounterPath
  @Api.Accepts(json = RecipeSchemas.CounterRequest.class)
  @Api.Returns(description = "The new and the previous value.", json = RecipeSchemas.Counter.class)
  Response add(ApiRequest request);

  @PutMapping({"/counters", "/counters/**"})
  @Operation(operationId = "setCounter", summary = "Set a counter")
  @Api.Param(
      name = "Idempotency-Key",
      in = ParameterIn.HEADER,
      description = "A retry of the same request with the same key is applied only once.")
  @RecipeOptions.CounterPath
  @Api.Accepts(json = RecipeSchemas.CounterValue.class)
  @Api.Returns(
      description = "The new and the previous value.",
      json = RecipeSchemas.Counter.class,
      name = "set",
      example = "{\"value\":0,\"previous\":42}")
  Response set(ApiRequest request);

  @GetMapping({"/counters", "/counters/**"})
  @Operation(operationId = "readCounter", summary = "Read a counter")
  @RecipeOptions.CounterPath
  @Api.LongPollParams
  @Api.ConsistencyParams
  @Api.Returns(
      description = "The value.",
      json = RecipeSchemas.CounterValue.class,
      name = "value",
      example = "{\"value\":47}")
  Response read(ApiRequest request);
}
