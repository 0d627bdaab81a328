package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.security.auth.Authenticator;
import io.quorate.state.tree.Identity;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Set;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/**
 * Serves {@code POST /digests}: computes digest identities for clients that do not know or do not
 * implement the cluster's hash algorithm.
 */
@Controller
class DigestController implements DigestApi {
  private static final int MAX_BODY_BYTES = 16 * 1024;
  private static final int MAX_CHARS = 1_000;
  private static final Set<String> FIELDS = Set.of("user", "password");

  private final BodyReader bodyReader;
  private final Authenticator authenticator;

  DigestController(BodyReader bodyReader, Authenticator authenticator) {
    this.bodyReader = bodyReader;
    this.authenticator = authenticator;
  }

  @Override
  public Response digest(HttpServletRequest request) {
    ContentTypes.requireJson(request);
    JsonNode login = JsonFields.read(bodyReader.read(request, MAX_BODY_BYTES), FIELDS);
    String user = JsonFields.text(login, "user", "", MAX_CHARS);
    String password = JsonFields.text(login, "password", "", MAX_CHARS);
    if (user.isEmpty() || user.contains(":") || password.isEmpty()) {
      throw Problem.badArguments(
          "\"user\" and \"password\" must not be empty, and \"user\" must not contain a colon");
    }
    Identity identity = authenticator.basic(user, password).getLast();
    return Response.of(200).json(new Digest(identity.scheme(), identity.id()));
  }
}
