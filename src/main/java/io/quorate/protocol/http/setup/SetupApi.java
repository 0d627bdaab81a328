package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** Routes and OpenAPI description of {@code /setup}. */
@Tag(name = "setup")
interface SetupApi {
  @PostMapping("/setup")
  @Operation(
      operationId = "applySetup",
      summary = "Plan or apply a setup",
      description =
          "Makes the policies, rules and queue settings match the body in one atomic write, and"
              + " creates missing paths. If the setup revokes a permission, changes that stored data"
              + " prevents are omitted. Requires the admin permission at the topmost paths and in"
              + " every policy below them. An error's pointer field locates its cause in the body.")
  @Api.Param(
      name = "dryRun",
      description = "Returns the plan, and changes nothing.",
      type = "boolean")
  @Api.Param(
      name = "delete",
      description =
          "Also removes the policies and rules at or below the body's paths that it lacks, and"
              + " allows dropping kept versions.",
      type = "boolean")
  @Api.Param(
      name = "path",
      description =
          "With delete=true, the subtree in which policies and rules outside the body's paths are"
              + " reported. Defaults to the root.")
  @Api.ExpectedPlan
  @Api.AllowWiderAccess
  @Api.Accepts(required = true, json = SetupSchemas.Document.class)
  @Api.Returns(description = "The changes.", json = SetupSchemas.Result.class)
  Response apply(ApiRequest request);

  @GetMapping("/setup")
  @Operation(
      operationId = "exportSetup",
      summary = "Export the setup of a subtree",
      description =
          "Returns a setup that plans no change. Quorate-Warning names unreadable paths."
              + " Requires the admin permission at the path and in every policy below it.")
  @Api.Param(name = "path", description = "Root of the subtree. Defaults to the root.")
  @Api.ConsistencyParams
  @Api.Returns(description = "The setup.", json = SetupSchemas.Document.class)
  Response export(ApiRequest request);
}
