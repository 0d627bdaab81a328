package io.quorate.cli.client;

import java.util.Base64;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Reads the claims of an access token. Only the member verifies them. */
public final class JwtClaims {
  private JwtClaims() {}

  /** Returns a missing node if the token is not a JWT. */
  public static JsonNode of(String token) {
    String[] parts = token.split("\\.", -1);
    try {
      return parts.length == 3
          ? CliJson.MAPPER.readTree(Base64.getUrlDecoder().decode(parts[1]))
          : MissingNode.getInstance();
    } catch (IllegalArgumentException | JacksonException notJwt) {
      return MissingNode.getInstance();
    }
  }
}
