package io.quorate.protocol.http.session;

import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.session.SessionSchemas.OpenSession;
import io.quorate.protocol.http.session.SessionSchemas.SessionList;
import io.quorate.security.auth.CallerView;
import io.quorate.server.session.SessionDiagnostics;
import io.quorate.server.session.SessionDiagnostics.Contact;
import io.quorate.server.session.SessionDiagnostics.EndedSession;
import io.quorate.server.session.SessionService;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZooVector;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.springframework.stereotype.Controller;

/** Lists the cluster's open sessions, and those that were recently closed or expired. */
@Controller
class SessionListController implements SessionListApi {
  private static final int DEFAULT_LIMIT = 1_000;

  private final StateReader stateReader;
  private final OperatorAuthorizer operatorAuthorizer;
  private final SessionDiagnostics diagnostics;

  SessionListController(
      StateReader stateReader, OperatorAuthorizer operatorAuthorizer, SessionService sessions) {
    this.stateReader = stateReader;
    this.operatorAuthorizer = operatorAuthorizer;
    this.diagnostics = sessions.diagnostics();
  }

  @Override
  public Response sessions(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    operatorAuthorizer.require(request, "lists sessions");
    int limit = target.number("limit").orElse(DEFAULT_LIMIT);
    String after = target.parameter("after");
    long afterId = after == null ? Long.MIN_VALUE : SessionController.parseSessionId(after);
    return list(
        stateReader.state(request, target), operatorAuthorizer.readerOf(request), afterId, limit);
  }

  private Response list(State state, List<Identity> reader, long afterId, int limit) {
    var sessions = new ArrayList<OpenSession>();
    ZooVector.Cursor<Long, Session> cursor = state.sessions().after(afterId);
    String next = null;
    while (cursor.next()) {
      if (sessions.size() == limit) {
        next = sessions.getLast().id();
        break;
      }
      sessions.add(openSessionDocument(cursor.value(), state));
    }
    var ended =
        diagnostics.endedSessions().stream()
            .map(session -> endedSessionDocument(session, state, reader))
            .toList();
    var document =
        new SessionList(Json.hex(state.zxid()), state.sessions().size(), sessions, next, ended);
    return Response.of(200).zxid(state.zxid()).json(document);
  }

  private OpenSession openSessionDocument(Session session, State state) {
    Contact contact = diagnostics.contact(session.id()).orElse(null);
    return new OpenSession(
        Json.hex(session.id()),
        session.timeoutMs(),
        session.member(),
        state.ephemeralsOf(session.id()).size(),
        contact == null ? null : contact.protocol(),
        contact == null ? null : contact.address(),
        contact == null ? null : Instant.ofEpochMilli(contact.lastHeartbeatMs()).toString());
  }

  private static SessionSchemas.EndedSession endedSessionDocument(
      EndedSession session, State state, List<Identity> reader) {
    return new SessionSchemas.EndedSession(
        Json.hex(session.id()),
        Instant.ofEpochMilli(session.timeMs()).toString(),
        session.expired(),
        session.expired()
            ? "nothing was heard from the client for "
                + session.timeoutMs() / 1_000.0
                + " s (session expired)"
            : "it was closed",
        session.timeoutMs(),
        session.member(),
        session.ephemerals(),
        session.paths().stream()
            .filter(CallerView.of(state, reader)::maySeeName)
            .map(ZPath::toString)
            .toList(),
        session.contact().map(Contact::protocol).orElse(null),
        session.contact().map(Contact::address).orElse(null));
  }
}
