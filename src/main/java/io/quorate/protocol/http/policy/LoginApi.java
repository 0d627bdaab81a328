package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;

/** Route and OpenAPI description of {@code GET /login}. */
@Tag(name = "policies")
interface LoginApi {
  @GetMapping("/login")
  @Operation(
      operationId = "loginProvider",
      summary = "Get the OpenID Connect provider to sign in with",
      description =
          "Requires no authentication. Returns 404 unless quorate.login.client-id is set.")
  @Api.Returns(description = "The provider and its public client.", json = LoginProvider.class)
  Response loginProvider(ApiRequest request);

  @Api.Sample(
      name = "provider",
      value =
          "{\"issuer\":\"https://login.example/realms/main\",\"clientId\":\"quorate\","
              + "\"scopes\":[\"openid\",\"profile\",\"offline_access\"]}")
  @Schema(
      name = "LoginProvider",
      requiredProperties = {"issuer", "clientId", "scopes"})
  record LoginProvider(
      @Schema(description = "The issuer URL, for OpenID Connect discovery.") String issuer,
      @Schema(description = "The ID of a public client.") String clientId,
      @Schema(description = "The scopes to request.") List<String> scopes) {}
}
