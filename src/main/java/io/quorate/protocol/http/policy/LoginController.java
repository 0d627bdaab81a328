package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.access.LoginSettings;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Response;
import java.util.Map;
import org.springframework.stereotype.Controller;

/** Serves {@code GET /login}. */
@Controller
class LoginController implements LoginApi {
  private final LoginSettings settings;

  LoginController(LoginSettings settings) {
    this.settings = settings;
  }

  @Override
  public Response loginProvider(ApiRequest request) {
    LoginSettings.PublicClient client =
        settings
            .client()
            .orElseThrow(
                () ->
                    new Problem(
                        404, "NONODE", "sign-in is not configured; set quorate.login.client-id"));
    return Response.of(200)
        .json(
            Map.of(
                "issuer",
                client.issuer().toString(),
                "clientId",
                client.id(),
                "scopes",
                client.scopes()));
  }
}
