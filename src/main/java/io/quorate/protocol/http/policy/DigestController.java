package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.security.auth.Authenticator;
import io.quorate.state.tree.Identity;
import org.springframework.stereotype.Controller;

/**
 * Serves {@code POST /digests}: computes digest identities for clients that do not know or do not
 * implement the cluster's hash algorithm.
 */
@Controller
class DigestController implements DigestApi {
  private static final int MAX_BODY_BYTES = 16 * 1024;
  static final int MAX_CHARS = 1_000;

  private final BodyReader bodyReader;
  private final Authenticator authenticator;

  DigestController(BodyReader bodyReader, Authenticator authenticator) {
    this.bodyReader = bodyReader;
    this.authenticator = authenticator;
  }

  @Override
  public Response digest(ApiRequest request) {

    Login login = JsonRecords.read(bodyReader.readJson(request, MAX_BODY_BYTES), Login.class);
    String user = login.user();
    String password = login.password();
    if (user.isEmpty() || user.contains(":") || password.isEmpty()) {
      throw Problem.badArguments(
          "\"user\" and \"password\" must not be empty, and \"user\" must not contain a colon");
    }
    Identity identity = authenticator.basic(user, password).getLast();
    return Response.of(200).json(new Digest(identity.scheme(), identity.id()));
  }
}
