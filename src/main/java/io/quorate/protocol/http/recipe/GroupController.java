package io.quorate.protocol.http.recipe;

import static io.quorate.protocol.http.connection.RequestThread.await;
import static java.util.Objects.requireNonNullElse;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.history.ChangedChildren;
import io.quorate.server.recipes.RecipeService;
import io.quorate.server.recipes.RecipeService.AcquireResult;
import io.quorate.state.Command;
import io.quorate.state.LockNode;
import io.quorate.state.State;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Optional;
import org.springframework.stereotype.Controller;

/**
 * Serves group membership and leader election at {@code /groups/<path>} or {@code /groups?path=}.
 */
@Controller
class GroupController implements GroupApi {
  private static final String RESOURCE = "/groups";
  static final int MAX_ID_CHARS = 1_000;

  /**
   * A member's data is stored in its znode's content type, so it must fit in an HTTP header when
   * that znode is read directly.
   */
  static final int MAX_DATA_CHARS = 1_000;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final LockRequests lockRequests;
  private final RecipeService recipes;
  private final Coordinator coordinator;

  GroupController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      LockRequests lockRequests,
      RecipeService recipes,
      Coordinator coordinator) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.lockRequests = lockRequests;
    this.recipes = recipes;
    this.coordinator = coordinator;
  }

  @Override
  public Response join(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    byte[] body = bodyReader.readJson(request, LockRequests.MAX_BODY_BYTES);
    var member = JsonRecords.read(body, RecipeSchemas.GroupRequest.class);
    LockRequests.Submitted<AcquireResult> submitted =
        lockRequests.submit(
            request,
            target,
            body,
            Optional.ofNullable(member.ttl()),
            RecipeService.Wait.NONE,
            requester ->
                recipes.acquire(
                    requester.submission(joinCommand(path, member, requester)),
                    RecipeService.Wait.NONE));
    return lockRequests.respond(request, RecipeService.Wait.NONE, submitted, this::toResponse);
  }

  private Command joinCommand(
      ZPath path, RecipeSchemas.GroupRequest member, LockRequests.Requester requester) {
    Bytes id = member.id() == null ? null : Bytes.utf8(member.id());
    // A command without an ID leaves an existing member unchanged.
    if (id == null && member.data() != null && requester.opened() == null) {
      id = currentId(path, requester.writeContext().session());
    }
    return LockNodeDocuments.joinCommand(
        path, requireNonNullElse(member.leads(), true), id, requireNonNullElse(member.data(), ""));
  }

  /** Reads linearizably, because the session may have joined through another member. */
  private Bytes currentId(ZPath path, long session) {
    State state = await(coordinator.read(Consistency.LINEARIZABLE));
    return WaitQueue.findBySession(state, path, session)
        .map(lockNode -> lockNode.znodeIn(state))
        .flatMap(Znode::data)
        .orElse(Bytes.EMPTY);
  }

  private Response toResponse(LockRequests.Requester requester, AcquireResult status) {
    return switch (status) {
      case AcquireResult.Failed rejected ->
          throw lockRequests.toProblem(requester, rejected.rejection(), rejected.state());
      case AcquireResult.Granted granted ->
          joinedResponse(requester, granted.lockNode(), granted.state());
      case AcquireResult.Waiting waiting ->
          joinedResponse(requester, waiting.lockNode(), waiting.state());
    };
  }

  private static Response joinedResponse(
      LockRequests.Requester requester, LockNode lockNode, State state) {
    var document =
        new RecipeSchemas.JoinedGroup(
            LockNodeDocuments.text(lockNode.znodeIn(state)),
            LockNodeDocuments.isLeader(state, lockNode),
            Json.hex(lockNode.fencingToken()),
            lockNode.name(),
            requester.timeoutMs(state),
            requester.openedSession());
    return requester.complete(Response.of(201), document, state);
  }

  @Override
  public Response read(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    boolean leaderOnly = target.choice("view", "members").equals("leader");
    Optional<Long> since = target.zxid("since");
    HttpCaller caller = httpAuthenticator.authenticate(request);
    if (!leaderOnly && LockRequests.isListRequest(request, RESOURCE)) {
      return lockRequests.list(
          request, target, path, caller, state -> LockNodeDocuments.groups(state, path, caller));
    }
    return lockRequests.read(
        request,
        target,
        path,
        state -> {
          LockNodeDocuments group = LockNodeDocuments.of(state, path, caller);
          if (leaderOnly) {
            return group.leaderView();
          }
          return since
              .flatMap(
                  zxid ->
                      ChangedChildren.since(
                          zxid, state, coordinator.accessChangeZxid(), path, caller.identities()))
              .map(group::groupChanges)
              .orElseGet(group::group);
        });
  }

  @Override
  public Response leave(ApiRequest request) {
    return lockRequests.leave(request, RESOURCE);
  }
}
