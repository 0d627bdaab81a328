package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;

/** Route and OpenAPI description of {@code GET /identity}. */
@Tag(name = "policies")
interface IdentityApi {
  @GetMapping("/identity")
  @Operation(
      operationId = "identity",
      summary = "Get the caller's identities",
      description =
          "Returns 401 if the user name appears in an ACL, a policy or quorate.operators, but only"
              + " with different passwords. Other endpoints treat such a caller as a user without"
              + " permissions.")
  @Api.Param(
      name = "consistency",
      description = "Consistency level of the read.",
      oneOf = {"linearizable", "session", "local"})
  @Api.Returns(description = "The caller's authenticated identities.", json = Identified.class)
  Response identity(ApiRequest request);

  @Api.Sample(
      name = "digest user",
      value =
          "{\"identities\":[\"ip:10.0.0.7\",\"digest:alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=\"],"
              + "\"operator\":false}")
  @Schema(
      name = "Identified",
      requiredProperties = {"identities", "operator"})
  record Identified(
      @Schema(description = "In the scheme:id format of ACLs and policies.")
          List<String> identities,
      @Schema(description = "Whether the caller is an operator and may administer the cluster.")
          boolean operator) {}
}
