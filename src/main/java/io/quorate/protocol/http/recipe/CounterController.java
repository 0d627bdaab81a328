package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.ViewReader;
import io.quorate.protocol.http.recipe.RecipeSchemas.Counter;
import io.quorate.protocol.http.recipe.RecipeSchemas.CounterRequest;
import io.quorate.protocol.http.recipe.RecipeSchemas.CounterValue;
import io.quorate.security.auth.CallerView;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.function.ToLongFunction;
import org.springframework.stereotype.Controller;

/** Serves the counter recipe at {@code /counters/<path>} or {@code /counters?path=}. */
@Controller
class CounterController implements CounterApi {
  private static final String RESOURCE = "/counters";

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final CommandSubmitter submitter;
  private final LockRequests lockRequests;

  CounterController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      CommandSubmitter submitter,
      LockRequests lockRequests) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.submitter = submitter;
    this.lockRequests = lockRequests;
  }

  @Override
  public Response add(ApiRequest request) {
    return update(
        request, body -> JsonRecords.read(body, CounterRequest.class).add(), Command.CountMode.ADD);
  }

  @Override
  public Response set(ApiRequest request) {
    return update(
        request, body -> JsonRecords.read(body, CounterValue.class).value(), Command.CountMode.SET);
  }

  private Response update(
      ApiRequest request, ToLongFunction<byte[]> operandOf, Command.CountMode mode) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    byte[] body = bodyReader.readJson(request, LockRequests.MAX_BODY_BYTES);
    long operand = operandOf.applyAsLong(body);
    WriteResult result =
        submitter.submit(request, target, body, new Command.Count(path, operand, mode));
    Outcome.Counted counted = (Outcome.Counted) result.outcome();
    return Response.of(200, result).json(new Counter(counted.value(), counted.previous()));
  }

  @Override
  public Response read(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    return lockRequests.read(request, target, path, state -> view(caller.view(state), path));
  }

  private static ViewReader.View<CounterValue> view(CallerView view, ZPath path) {
    Znode node = view.find(path);
    if (node == null) {
      return ViewReader.View.of(new CounterValue(0), ConditionalHeaders.ABSENT_ETAG);
    }
    Long value = RecipeZnodes.counterValue(node, view.state().level());
    if (value == null) {
      throw new Problem(
              409, "CONFLICT", path + " is not a counter: its data is not a decimal integer")
          .with("path", path.toString());
    }
    return ViewReader.View.of(new CounterValue(value), Json.hex(node.mzxid()));
  }
}
