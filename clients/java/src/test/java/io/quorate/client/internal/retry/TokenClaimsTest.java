package io.quorate.client.internal.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.junit.jupiter.api.Test;

class TokenClaimsTest {
  @Test
  void reissuedJwtDiffersOnlyWithOtherClaims() {
    assertEquals(claims(1, "a"), claims(2, "a"));
    assertNotEquals(claims(1, "a"), claims(1, "b"));
    assertNotEquals(TokenClaims.lasting("a.b.c"), TokenClaims.lasting("a.b.d"));
  }

  private static Object claims(int expiry, String group) {
    byte[] payload =
        ("{\"exp\":" + expiry + ",\"groups\":[\"" + group + "\"]}")
            .getBytes(StandardCharsets.UTF_8);
    return TokenClaims.lasting(
        "Bearer h." + Base64.getUrlEncoder().withoutPadding().encodeToString(payload) + ".s");
  }
}
