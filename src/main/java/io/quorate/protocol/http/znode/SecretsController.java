package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/** Serves {@code POST /secrets/match}, with which a plan masks values that are not stored yet. */
@Controller
class SecretsController implements SecretsApi {
  private static final int MAX_PATHS = 1_000;
  private static final int MAX_BODY_BYTES = 4 << 20;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;

  SecretsController(
      HttpAuthenticator httpAuthenticator, BodyReader bodyReader, StateReader stateReader) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
  }

  @Override
  public Response match(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);

    HttpCaller caller = httpAuthenticator.authenticate(request);
    JsonNode paths =
        JsonRecords.read(bodyReader.readJson(request, MAX_BODY_BYTES), Candidates.class).paths();
    if (!paths.isArray()
        || paths.size() > MAX_PATHS
        || !paths.valueStream().allMatch(JsonNode::isString)) {
      throw Problem.badArguments(
          "\"paths\" must be an array of at most " + MAX_PATHS + " znode paths");
    }
    State state = stateReader.state(request, target);
    List<String> secret =
        paths
            .valueStream()
            .map(JsonNode::stringValue)
            .filter(path -> caller.view(state).isSecret(ZPath.of(path)))
            .toList();
    return Response.of(200).zxid(state.zxid()).json(new Matches(secret));
  }
}
