package io.quorate.protocol.http.recipe;

import static java.util.Objects.requireNonNullElse;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.recipe.RecipeSchemas.HeldLock;
import io.quorate.protocol.http.recipe.RecipeSchemas.LockRequest;
import io.quorate.server.recipes.AcquisitionTimes;
import io.quorate.server.recipes.RecipeService;
import io.quorate.server.recipes.RecipeService.AcquireResult;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.LockNode;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.Optional;
import org.springframework.stereotype.Controller;

/**
 * Serves exclusive locks, read-write locks and semaphores at {@code /locks/<path>} or {@code
 * /locks?path=}.
 */
@Controller
class LockController implements LockApi {
  static final int MAX_OWNER_CHARS = 1_000;

  private static final String RESOURCE = "/locks";

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final LockRequests lockRequests;
  private final RecipeService recipes;
  private final AcquisitionTimes acquisitionTimes = new AcquisitionTimes();

  LockController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      LockRequests lockRequests,
      RecipeService recipes) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.lockRequests = lockRequests;
    this.recipes = recipes;
  }

  @Override
  public Response lock(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    byte[] body = bodyReader.readJson(request, LockRequests.MAX_BODY_BYTES);
    LockRequest lock = JsonRecords.read(body, LockRequest.class);
    RecipeService.Wait wait = RecipeWaits.requestedWait(request);
    Command command =
        acquireCommand(
            path,
            lock,
            wait == RecipeService.Wait.NONE ? Command.WaitMode.NONE : Command.WaitMode.WAITS);
    LockRequests.Submitted<AcquireResult> submitted =
        lockRequests.submit(
            request,
            target,
            body,
            Optional.ofNullable(lock.ttl()),
            wait,
            requester -> recipes.acquire(requester.submission(command), wait));
    return lockRequests.respond(
        request,
        wait,
        submitted,
        (requester, result) -> toResponse(requester, path, command, result));
  }

  /** Builds the acquire command of an HTTP or WebSocket request. */
  static Command acquireCommand(ZPath path, LockRequest lock, Command.WaitMode waitPolicy) {
    LockNode.Mode lockType = parseLockType(lock);
    // Without an owner, a repeated request keeps the owner of its existing lock node.
    Bytes owner = lock.owner() == null ? null : Bytes.utf8(lock.owner());
    Duration period = lock.every();
    if (period == null) {
      return new Command.Enter(path, lockType, owner, null, waitPolicy);
    }
    if (!lockType.equals(LockNode.Mode.LOCK)) {
      throw Problem.badArguments("\"every\" requires an exclusive lock with a single permit");
    }
    return new Command.EnterOnce(path, owner, Math.min(period.toMillis(), Lifetime.MAX_TTL_MS));
  }

  private static LockNode.Mode parseLockType(LockRequest lock) {
    int permits = requireNonNullElse(lock.permits(), 1);
    String mode = requireNonNullElse(lock.mode(), "exclusive");
    if (permits > 1 && !mode.equals("exclusive")) {
      throw Problem.badArguments("\"permits\" above 1 requires the mode exclusive");
    }
    return switch (mode) {
      case "exclusive" ->
          permits == 1 ? LockNode.Mode.LOCK : new LockNode.Mode(LockNode.Kind.PERMIT, permits);
      case "shared" -> LockNode.Mode.READ;
      case "write" -> LockNode.Mode.WRITE;
      default -> throw Problem.badArguments("\"mode\" must be exclusive, shared or write");
    };
  }

  private Response toResponse(
      LockRequests.Requester requester, ZPath path, Command command, AcquireResult status) {
    return switch (status) {
      case AcquireResult.Failed rejected -> {
        Problem problem = lockRequests.toProblem(requester, rejected.rejection(), rejected.state());
        if (!requester.caller().view(rejected.state()).isDenied(path)) {
          LockNodeDocuments documents =
              LockNodeDocuments.of(rejected.state(), path, requester.caller());
          if (rejected.rejection().code() == ErrorCode.LOCKED) {
            problem.with("holders", documents.holders(acquisitionTimes));
          } else if (rejected.rejection().code() == ErrorCode.DONE) {
            problem.with("last", documents.lastGrantDocument());
          }
        }
        if (rejected.rejection().code() == ErrorCode.DONE
            && command instanceof Command.EnterOnce periodic) {
          problem.with("next", LockNodeDocuments.nextGrantTime(rejected.state(), periodic));
        }
        throw problem;
      }
      case AcquireResult.Granted granted -> {
        var document =
            new HeldLock(
                path.toString(),
                LockNodeDocuments.text(granted.lockNode().znodeIn(granted.state())),
                LockNodeDocuments.mode(granted.lockNode()),
                /* ahead= */ null,
                granted.lockNode().name(),
                Json.hex(granted.lockNode().fencingToken()),
                requester.timeoutMs(granted.state()),
                requester.openedSession());
        yield requester.complete(Response.of(201), document, granted.state());
      }
      case AcquireResult.Waiting waiting -> {
        var document =
            HeldLock.waiting(
                waiting.ahead(),
                waiting.lockNode().name(),
                requester.timeoutMs(waiting.state()),
                requester.openedSession());
        yield requester.complete(Response.of(202), document, waiting.state());
      }
    };
  }

  @Override
  public Response read(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    if (LockRequests.isListRequest(request, RESOURCE)) {
      return lockRequests.list(
          request,
          target,
          path,
          caller,
          state -> LockNodeDocuments.locks(state, path, caller, acquisitionTimes));
    }
    return lockRequests.read(
        request,
        target,
        path,
        state -> LockNodeDocuments.of(state, path, caller).lock(acquisitionTimes));
  }

  @Override
  public Response unlock(ApiRequest request) {
    return lockRequests.leave(request, RESOURCE);
  }
}
