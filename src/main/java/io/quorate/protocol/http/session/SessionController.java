package io.quorate.protocol.http.session;

import static io.quorate.protocol.http.connection.RequestThread.await;
import static java.util.Objects.requireNonNullElse;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.ApiSchemas.OpenedSession;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.HttpSessions;
import io.quorate.protocol.http.handler.SessionTokens;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.SessionSecret;
import io.quorate.server.WriteResult;
import io.quorate.server.session.SessionService;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import org.springframework.stereotype.Controller;

/**
 * Opens, keeps alive, reads and closes sessions over HTTP. These are the same sessions that the
 * ZooKeeper protocol uses.
 */
@Controller
class SessionController implements SessionApi {
  private static final int MAX_BODY_BYTES = 4 * 1024;
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final SessionTokens sessionTokens;
  private final SessionService sessions;
  private final HttpSessions httpSessions;
  private final OperatorAuthorizer operatorAuthorizer;

  SessionController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      SessionTokens sessionTokens,
      SessionService sessions,
      HttpSessions httpSessions,
      OperatorAuthorizer operatorAuthorizer) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.sessionTokens = sessionTokens;
    this.sessions = sessions;
    this.httpSessions = httpSessions;
    this.operatorAuthorizer = operatorAuthorizer;
  }

  @Override
  public Response open(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    byte[] body = bodyReader.readJson(request, MAX_BODY_BYTES);
    Duration timeout =
        requireNonNullElse(
            JsonRecords.read(body, SessionSchemas.SessionRequest.class).timeout(), DEFAULT_TIMEOUT);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    SessionService.SessionHandle session =
        await(
            httpSessions.open(caller, timeout, IdempotencyKeys.of(request, target, body, caller)));
    sessions.diagnostics().recordContact(session.id(), "http", request.getRemoteAddr());
    return openedResponse(session);
  }

  private static Response openedResponse(SessionService.SessionHandle session) {
    return Response.of(201)
        .uriHeader("Location", "/sessions/" + Json.hex(session.id()))
        .header("Cache-Control", "no-store")
        .zxid(session.zxid())
        .json(OpenedSession.of(session));
  }

  @Override
  public Response keepAlive(ApiRequest request, String id) {
    await(sessionTokens.renew(authenticateSession(request, id)));
    return Response.of(204);
  }

  @Override
  public Response read(ApiRequest request, String id) {
    RequestTarget target = RequestTarget.of(request);
    long session = authenticateSession(request, id);
    State state = stateReader.state(request, target);
    return sessionResponse(
        state.session(session).orElseThrow(SessionController::sessionExpired), state);
  }

  /**
   * The number of ephemeral znodes is unlimited, so their paths are charged to the client's memory
   * budget.
   */
  static Response sessionResponse(Session session, State state) {
    long pathBytes = 0;
    for (ZPath path : state.ephemeralsOf(session.id())) {
      pathBytes += path.toString().length();
    }
    return Response.of(200)
        .zxid(state.zxid())
        .json(
            pathBytes,
            () ->
                new SessionSchemas.SessionDocument(
                    Json.hex(session.id()),
                    session.timeoutMs(),
                    state.ephemeralsOf(session.id()).stream().map(ZPath::toString).toList()));
  }

  @Override
  public Response close(ApiRequest request, String id) {
    try {
      return closeSession(request, id);
    } catch (Problem e) {
      // The result of a close is not cached, so an earlier attempt may have closed the session.
      boolean mayBeRetry = request.getHeader("Idempotency-Key") != null;
      throw mayBeRetry && e.code().equals("SESSIONEXPIRED") ? e.markAppliedEarlier() : e;
    }
  }

  private Response closeSession(ApiRequest request, String id) {
    HttpCaller caller = httpAuthenticator.authenticate(request);
    WriteResult result = await(httpSessions.of(caller).close(authorizeClose(request, id)));
    if (result.outcome() instanceof Outcome.Rejected rejected
        && rejected.code() == ErrorCode.SESSIONEXPIRED) {
      throw sessionExpired().atZxid(result.zxid());
    }
    return Response.of(204).zxid(result.zxid());
  }

  /** Returns the session ID if the request has its token, or if an operator forces the close. */
  private long authorizeClose(ApiRequest request, String id) {
    if (!RequestTarget.of(request).flag("force")) {
      return authenticateSession(request, id);
    }
    operatorAuthorizer.require(request, "closes sessions of other clients");
    return parseSessionId(id);
  }

  private static Problem sessionExpired() {
    return new Problem(410, "SESSIONEXPIRED", "the session has expired or was closed");
  }

  /** Returns the session ID if the request has its token. */
  private long authenticateSession(ApiRequest request, String id) {
    long sessionId = parseSessionId(id);
    String token = request.getHeader("Quorate-Session");
    if (token == null) {
      throw Problems.invalidSessionToken(
          "missing session token; send it in the Quorate-Session header");
    }
    SessionSecret.Token parsed = SessionSecret.Token.parse(token).orElse(null);
    if (parsed == null || parsed.sessionId() != sessionId) {
      throw Problems.invalidSessionToken("the token does not belong to this session");
    }
    return await(sessionTokens.verify(token));
  }

  /** Parses a session ID, in hexadecimal with the prefix {@code 0x} or in decimal. */
  static long parseSessionId(String text) {
    try {
      return text.startsWith("0x")
          ? Long.parseUnsignedLong(text.substring(2), 16)
          : Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw Problem.badArguments(
          "expected a session ID such as 0x100019e2f3a40001, not \"" + text + "\"");
    }
  }
}
