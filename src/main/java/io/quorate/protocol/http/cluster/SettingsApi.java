package io.quorate.protocol.http.cluster;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PatchMapping;

/** Routes and OpenAPI description of {@code /cluster/settings}. */
@Tag(name = "cluster")
interface SettingsApi {
  @GetMapping("/cluster/settings")
  @Operation(operationId = "settings", summary = "Get the cluster-wide settings")
  @Api.Param(
      name = "view",
      description = "Has no effect: the response has every setting.",
      oneOf = {"limits", "all"})
  @Api.ConsistencyParams
  @Api.Returns(description = "The settings.", json = ClusterSchemas.ClusterSettings.class)
  Response settings(ApiRequest request);

  @PatchMapping("/cluster/settings")
  @Operation(
      operationId = "changeSettings",
      summary = "Update the cluster-wide settings",
      description = "Omitted settings are unchanged. Operators only.")
  @Api.AllowWiderAccess
  @Api.Accepts(
      json = ClusterSchemas.ClusterSettings.class,
      name = "raise the data size limit",
      example = "{\"maxDataSize\":\"5MB\"}")
  @Api.Returns(
      description = "The updated settings, which apply to every member.",
      json = ClusterSchemas.ClusterSettings.class,
      name = "settings")
  Response change(ApiRequest request);
}
