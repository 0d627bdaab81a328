package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.recipe.RecipeSchemas.Barrier;
import io.quorate.server.recipes.RecipeService;
import io.quorate.server.recipes.RecipeService.BarrierResult;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.Optional;
import org.springframework.stereotype.Controller;

/** Serves the barrier recipe at {@code /barriers/<path>} or {@code /barriers?path=}. */
@Controller
class BarrierController implements BarrierApi {
  private static final String RESOURCE = "/barriers";

  private final BodyReader bodyReader;
  private final LockRequests lockRequests;
  private final RecipeService recipes;

  BarrierController(BodyReader bodyReader, LockRequests lockRequests, RecipeService recipes) {
    this.bodyReader = bodyReader;
    this.lockRequests = lockRequests;
    this.recipes = recipes;
  }

  @Override
  public Response enter(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    byte[] body = bodyReader.readJson(request, LockRequests.MAX_BODY_BYTES);
    var party = JsonRecords.read(body, RecipeSchemas.BarrierRequest.class);
    Command.Meet command = enterCommand(path, party);
    RecipeService.Wait wait = RecipeWaits.requestedWait(request);
    LockRequests.Submitted<BarrierResult> submitted =
        lockRequests.submit(
            request,
            target,
            body,
            Optional.ofNullable(party.ttl()),
            wait,
            requester -> recipes.enterBarrier(requester.submission(command), wait));
    return lockRequests.respond(
        request,
        wait,
        submitted,
        (requester, result) -> toResponse(requester, party.parties(), result));
  }

  /** Builds the command of an HTTP or WebSocket request. */
  static Command.Meet enterCommand(ZPath path, RecipeSchemas.BarrierRequest party) {
    if (party.parties() == 0) {
      throw Problem.badArguments(
          "\"parties\" is required: the number of clients that must enter the barrier");
    }
    return new Command.Meet(path, party.parties());
  }

  private Response toResponse(LockRequests.Requester requester, int parties, BarrierResult status) {
    return switch (status) {
      case BarrierResult.Failed rejected ->
          throw lockRequests.toProblem(requester, rejected.rejection(), rejected.state());
      case BarrierResult.Passed passed -> respond(201, requester, parties, passed.state());
      case BarrierResult.Waiting waiting ->
          respond(202, requester, waiting.present(), waiting.state());
    };
  }

  private static Response respond(
      int status, LockRequests.Requester requester, int present, State state) {
    var document = new Barrier(present, requester.timeoutMs(state), requester.openedSession());
    return requester.complete(Response.of(status), document, state);
  }

  @Override
  public Response leave(ApiRequest request) {
    return lockRequests.leave(request, RESOURCE);
  }
}
