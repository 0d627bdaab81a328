package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.PostMapping;

/** Route and OpenAPI description of {@code POST /digests}. */
@Tag(name = "policies")
interface DigestApi {
  @PostMapping("/digests")
  @Operation(
      operationId = "digest",
      summary = "Compute a digest identity for ACLs, policies and operators",
      description =
          "ACLs, policies and quorate.operators identify a digest user by a hash of user name and"
              + " password. Computes that hash with the cluster's algorithm. Neither the user name"
              + " nor the password is stored.")
  @Api.Accepts(required = true, json = Login.class)
  @Api.Returns(description = "The user's identity, for use in an ACL.", json = Digest.class)
  Response digest(ApiRequest request);

  @Api.Sample(name = "alice", value = "{\"user\":\"alice\",\"password\":\"secret\"}")
  @Schema(
      name = "Login",
      requiredProperties = {"user", "password"})
  record Login(
      @Schema(description = "Must not contain a colon.", maxLength = DigestController.MAX_CHARS)
          String user,
      @Schema(maxLength = DigestController.MAX_CHARS) String password) {}

  @Api.Sample(
      name = "alice",
      value = "{\"scheme\":\"digest\",\"id\":\"alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=\"}")
  @Schema(
      name = "Digest",
      requiredProperties = {"scheme", "id"})
  record Digest(String scheme, String id) {}
}
