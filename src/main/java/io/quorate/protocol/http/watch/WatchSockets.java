package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.access.AdmissionControl;
import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.description.ApiRoutes;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Route;
import io.quorate.protocol.http.handler.Responder;
import io.quorate.protocol.http.handler.SessionTokens;
import io.quorate.protocol.http.handler.SocketResource;
import io.quorate.protocol.http.handler.SocketUpgrades;
import io.quorate.state.Clearance;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.socket.BinaryMessage;
import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.PongMessage;
import org.springframework.web.socket.TextMessage;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.handler.AbstractWebSocketHandler;
import org.springframework.web.socket.server.support.WebSocketHandlerMapping;

/** Accepts WebSocket connections on {@code /watch} and creates a {@link WatchSocket} for each. */
@Configuration(proxyBeanMethods = false)
class WatchSockets {
  private static final String CALLER_ATTRIBUTE = "caller";
  private static final String TOKEN_ATTRIBUTE = "token";
  private static final String WATCH_ATTRIBUTE = "watch";
  private static final String SOCKET_ATTRIBUTE = "socket";

  /** A socket is closed if its client reads nothing for this long. */
  private static final long SEND_TIMEOUT_MS = TimeUnit.MINUTES.toMillis(10);

  private final HttpAuthenticator httpAuthenticator;
  private final SessionTokens sessionTokens;
  private final AdmissionControl admissionControl;
  private final ClearanceGuard clearanceGuard;
  private final Responder responder;
  private final WatchStreams streams;
  private final VirtualThreadExecutor executor;
  private final List<SocketResource> resources;

  WatchSockets(
      HttpAuthenticator httpAuthenticator,
      SessionTokens sessionTokens,
      AdmissionControl admissionControl,
      ClearanceGuard clearanceGuard,
      Responder responder,
      WatchStreams streams,
      VirtualThreadExecutor executor,
      List<SocketResource> resources) {
    this.httpAuthenticator = httpAuthenticator;
    this.sessionTokens = sessionTokens;
    this.admissionControl = admissionControl;
    this.clearanceGuard = clearanceGuard;
    this.responder = responder;
    this.streams = streams;
    this.executor = executor;
    this.resources = resources;
  }

  /**
   * A request without {@code Upgrade: websocket} gets server-sent events. CrossSiteGuard has
   * already checked the origin.
   */
  @Bean
  WebSocketHandlerMapping watchSocketMapping() {
    return SocketUpgrades.mapping(
        "/watch/**", new SocketHandler(), new WatchAdmission(), responder);
  }

  /**
   * Authenticates the caller and the session from the request headers, and parses a watch from the
   * URL.
   */
  private final class WatchAdmission implements SocketUpgrades.Admission {
    private final Route route = ApiRoutes.of(WatchApi.class, "watch");

    @Override
    public void admit(ApiRequest request, Map<String, Object> attributes) {
      HttpCaller caller = httpAuthenticator.authenticateAndAdmit(request);
      attributes.put(CALLER_ATTRIBUTE, caller);
      if (hasWatchParameters(request)) {
        clearanceGuard.require(request, Clearance.PUBLIC_READ);
        RequestTarget target = RequestTarget.parse(request, route);
        if (target.parameter("duration") != null) {
          throw Problem.badArguments(
              "\"duration\" applies only to server-sent events; close the WebSocket instead");
        }
        // The client may write as soon as it has the response, before the socket subscribes.
        attributes.put(
            WATCH_ATTRIBUTE,
            RequestThread.await(streams.fixStart(WatchRequest.of(request, target), caller)));
      }
      String token = request.getHeader("Quorate-Session");
      if (token != null) {
        RequestThread.await(sessionTokens.verify(token));
        attributes.put(TOKEN_ATTRIBUTE, token);
      }
    }

    /**
     * Whether the URL names a watch. On plain {@code /watch}, a query string without watch
     * parameters, such as one meant for a proxy, is ignored.
     */
    private boolean hasWatchParameters(ApiRequest request) {
      if (!RequestTarget.rawPath(request).equals("/watch")) {
        return true;
      }
      String query = request.getQueryString();
      return query != null
          && Arrays.stream(query.split("&"))
              .anyMatch(part -> route.parameters().containsKey(part.split("=", 2)[0]));
    }
  }

  private final class SocketHandler extends AbstractWebSocketHandler {
    @Override
    public void afterConnectionEstablished(WebSocketSession session) {
      SocketUpgrades.setTimeouts(session, SEND_TIMEOUT_MS);
      if (session.getAttributes().get(CALLER_ATTRIBUTE) instanceof HttpCaller caller) {
        var socket =
            new WatchSocket(
                session,
                httpAuthenticator,
                sessionTokens,
                admissionControl,
                clearanceGuard,
                streams,
                executor,
                caller);
        session.getAttributes().put(SOCKET_ATTRIBUTE, socket);
        socket.onOpen((String) session.getAttributes().get(TOKEN_ATTRIBUTE), resources);
        // Removed, so that the socket does not retain the state in which the watch starts.
        if (session.getAttributes().remove(WATCH_ATTRIBUTE) instanceof WatchRequest watch) {
          socket.subscribe(watch);
        }
      }
    }

    /**
     * Otherwise the container would allocate a buffer of the maximum message size for every socket.
     */
    @Override
    public boolean supportsPartialMessages() {
      return true;
    }

    @Override
    protected void handleTextMessage(WebSocketSession session, TextMessage message) {
      if (session.getAttributes().get(SOCKET_ATTRIBUTE) instanceof WatchSocket socket) {
        socket.onText(message.getPayload(), message.isLast());
      }
    }

    @Override
    protected void handleBinaryMessage(WebSocketSession session, BinaryMessage message) {
      if (message.isLast()
          && session.getAttributes().get(SOCKET_ATTRIBUTE) instanceof WatchSocket socket) {
        socket.onBinary();
      }
    }

    @Override
    protected void handlePongMessage(WebSocketSession session, PongMessage message) {
      if (session.getAttributes().get(SOCKET_ATTRIBUTE) instanceof WatchSocket socket) {
        socket.onHeartbeat();
      }
    }

    @Override
    public void afterConnectionClosed(WebSocketSession session, CloseStatus status) {
      if (session.getAttributes().get(SOCKET_ATTRIBUTE) instanceof WatchSocket socket) {
        socket.onClose();
      }
    }
  }
}
