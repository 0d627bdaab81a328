package io.quorate.cli.login;

import io.quorate.cli.client.TokenSource.Token;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The tokens of one sign-in, and the provider that can refresh and revoke them. */
public record Grant(String issuer, String clientId, Token access, @Nullable String refreshToken) {
  public Grant {
    Objects.requireNonNull(issuer);
    Objects.requireNonNull(clientId);
    Objects.requireNonNull(access.value());
  }

  @Override
  public String toString() {
    return "Grant[issuer=" + issuer + "]";
  }
}
