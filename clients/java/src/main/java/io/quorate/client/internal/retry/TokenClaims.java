package io.quorate.client.internal.retry;

import io.quorate.client.internal.support.Json;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Set;

/** Compares bearer tokens, so that a reissued JWT does not reconnect every watch. Thread-safe. */
public final class TokenClaims {
  /** These differ between tokens with the same permissions. */
  private static final Set<String> PER_TOKEN_CLAIMS =
      Set.of("iat exp nbf jti auth_time nonce at_hash sid session_state uti aio rh".split(" "));

  private TokenClaims() {}

  /** Returns a value for {@code equals}: the token itself unless it is a JWT. */
  public static Object lasting(String token) {
    String[] parts = token.split("\\.", -1);
    if (parts.length != 3) {
      return token;
    }
    try {
      String payload = new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8);
      var claims = new HashMap<>(Json.object(Json.read(payload)));
      claims.keySet().removeAll(PER_TOKEN_CLAIMS);
      return claims;
    } catch (RuntimeException notJwt) {
      return token;
    }
  }
}
