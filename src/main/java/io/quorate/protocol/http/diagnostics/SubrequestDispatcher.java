package io.quorate.protocol.http.diagnostics;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.InMemoryRequest;
import io.quorate.protocol.http.connection.InMemoryRequest.Header;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.description.RouteHandlers;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.Responder;
import java.util.List;
import org.springframework.stereotype.Component;

/**
 * Makes a request on behalf of a handler's client, with its address and credentials. It is
 * authorized, limited and audited like any other. Supports only routes without a path variable.
 * Thread-safe.
 */
@Component
class SubrequestDispatcher {
  private final RouteHandlers handlers;
  private final Responder responder;

  SubrequestDispatcher(RouteHandlers handlers, Responder responder) {
    this.handlers = handlers;
    this.responder = responder;
  }

  Response dispatch(ApiRequest parent, String method, String target, byte[] json) {
    var request =
        new InMemoryRequest(
            InMemoryRequest.Parent.of(parent, List.of("Authorization")),
            method,
            target,
            json.length == 0 ? List.of() : List.of(new Header("Content-Type", Api.JSON)),
            json);
    HttpCaller caller = HttpCaller.cachedIn(parent);
    if (caller != null) {
      caller.cacheIn(request);
    }
    String route = RequestTarget.rawPath(request).replaceFirst("/$", "");
    Responder.Handler handler = handlers.find(route, method);
    return handler == null
        ? new Problem(404, "NONODE", "no handler for " + route).response(route)
        : responder.respond(request, route, handler);
  }
}
