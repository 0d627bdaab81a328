package io.quorate.cli.login;

import io.quorate.cli.client.JwtClaims;
import io.quorate.cli.client.TokenSource.Token;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The tokens of one sign-in, and the provider that can refresh and revoke them.
 *
 * @param scopes the scopes that the sign-in requested; null if an earlier release stored it
 */
public record Grant(
    String issuer,
    String clientId,
    Token access,
    @Nullable String refreshToken,
    @Nullable List<String> scopes) {
  public Grant {
    Objects.requireNonNull(issuer);
    Objects.requireNonNull(clientId);
    Objects.requireNonNull(access.value());
  }

  /** Whether Entra ID has omitted the groups from the access token, because there are too many. */
  public boolean hasGroupOverage() {
    JsonNode claims = JwtClaims.of(access.value());
    return claims.path("_claim_names").has("groups") || claims.has("hasgroups");
  }

  @Override
  public String toString() {
    return "Grant[issuer=" + issuer + "]";
  }
}
