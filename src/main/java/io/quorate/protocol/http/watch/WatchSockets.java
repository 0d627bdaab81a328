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
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.Route;
import io.quorate.protocol.http.handler.Responder;
import io.quorate.protocol.http.handler.SessionTokens;
import io.quorate.protocol.http.handler.SocketResource;
import io.quorate.state.Clearance;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.io.IOException;
import java.security.Principal;
import java.util.Arrays;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.tomcat.websocket.Constants;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.http.server.ServletServerHttpRequest;
import org.springframework.web.socket.BinaryMessage;
import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.PongMessage;
import org.springframework.web.socket.TextMessage;
import org.springframework.web.socket.WebSocketExtension;
import org.springframework.web.socket.WebSocketHandler;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.adapter.NativeWebSocketSession;
import org.springframework.web.socket.handler.AbstractWebSocketHandler;
import org.springframework.web.socket.server.HandshakeInterceptor;
import org.springframework.web.socket.server.standard.StandardWebSocketUpgradeStrategy;
import org.springframework.web.socket.server.support.DefaultHandshakeHandler;
import org.springframework.web.socket.server.support.WebSocketHandlerMapping;
import org.springframework.web.socket.server.support.WebSocketHttpRequestHandler;

/** Accepts WebSocket connections on {@code /watch} and creates a {@link WatchSocket} for each. */
@Configuration(proxyBeanMethods = false)
class WatchSockets {
  private static final String CALLER_ATTRIBUTE = "caller";
  private static final String TOKEN_ATTRIBUTE = "token";
  private static final String WATCH_ATTRIBUTE = "watch";
  private static final String SOCKET_ATTRIBUTE = "socket";

  /** A socket is closed if its client reads nothing for this long. */
  private static final long SEND_TIMEOUT_MS = TimeUnit.MINUTES.toMillis(10);

  /** How long a client has to acknowledge this member's close frame. */
  private static final long CLOSE_TIMEOUT_MS = TimeUnit.SECONDS.toMillis(2);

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
   * Routes requests with {@code Upgrade: websocket} ahead of the controllers. Any other upgrade,
   * such as the h2c that Java's HttpClient offers, is ignored, and the request gets server-sent
   * events. CrossSiteGuard has already checked the origin.
   */
  @Bean
  WebSocketHandlerMapping watchSocketMapping() {
    var handler =
        new WebSocketHttpRequestHandler(
            new SocketHandler(), new DefaultHandshakeHandler(new UncompressedUpgradeStrategy()));
    handler.setHandshakeInterceptors(List.of(new AuthHandshakeInterceptor()));
    var mapping = new WebSocketHandlerMapping();
    mapping.setUrlMap(Map.of("/watch/**", handler));
    mapping.setWebSocketUpgradeMatch(true);
    mapping.setOrder(-1);
    return mapping;
  }

  /**
   * Disables WebSocket extensions by hiding the client's offer from Tomcat. Its only extension is
   * compression: 50 KB from a client could inflate to 50 MB that must be parsed, and each open
   * socket would hold 300 KB of native memory.
   */
  private static final class UncompressedUpgradeStrategy extends StandardWebSocketUpgradeStrategy {
    @Override
    public void upgrade(
        ServerHttpRequest request,
        ServerHttpResponse response,
        @Nullable String protocol,
        List<WebSocketExtension> extensions,
        @Nullable Principal user,
        WebSocketHandler handler,
        Map<String, Object> attributes) {
      var withoutExtensions =
          new HttpServletRequestWrapper(getHttpServletRequest(request)) {
            @Override
            public Enumeration<String> getHeaders(String name) {
              return name.equalsIgnoreCase("Sec-WebSocket-Extensions")
                  ? Collections.emptyEnumeration()
                  : super.getHeaders(name);
            }
          };
      super.upgrade(
          new ServletServerHttpRequest(withoutExtensions),
          response,
          protocol,
          List.of(),
          user,
          handler,
          attributes);
    }
  }

  /**
   * Authenticates the caller and the session from the request headers, and parses a watch from the
   * URL.
   */
  private final class AuthHandshakeInterceptor implements HandshakeInterceptor {
    private final Route route = ApiRoutes.of(WatchApi.class, "watch");

    @Override
    public boolean beforeHandshake(
        ServerHttpRequest request,
        ServerHttpResponse response,
        WebSocketHandler handler,
        Map<String, Object> attributes)
        throws IOException {
      if (!(request instanceof ServletServerHttpRequest servlet)) {
        return false;
      }
      ApiRequest raw = ApiRequest.of(servlet.getServletRequest());
      try {
        attributes.put(CALLER_ATTRIBUTE, httpAuthenticator.authenticateAndAdmit(raw));
        if (hasWatchParameters(raw)) {
          clearanceGuard.require(raw, Clearance.PUBLIC_READ);
          RequestTarget target = RequestTarget.parse(raw, route);
          if (target.parameter("duration") != null) {
            throw Problem.badArguments(
                "\"duration\" applies only to server-sent events; close the WebSocket instead");
          }
          // The client may write as soon as it has the response, before the socket subscribes.
          attributes.put(
              WATCH_ATTRIBUTE, RequestThread.await(streams.fixStart(WatchRequest.of(raw, target))));
        }
        String token = raw.getHeader("Quorate-Session");
        if (token != null) {
          RequestThread.await(sessionTokens.verify(token));
          attributes.put(TOKEN_ATTRIBUTE, token);
        }
        return true;
      } catch (RuntimeException e) {
        writeError(responder.errorResponse(raw, e), response);
        return false;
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

    private void writeError(Response error, ServerHttpResponse response) throws IOException {
      response.setStatusCode(HttpStatusCode.valueOf(error.status()));
      error.headers().forEach(response.getHeaders()::set);
      response.getHeaders().set("Content-Type", error.contentType());
      Response.Body body = error.body();
      if (body != null) {
        body.writeTo(response.getBody());
      }
    }

    @Override
    public void afterHandshake(
        ServerHttpRequest request,
        ServerHttpResponse response,
        WebSocketHandler handler,
        @Nullable Exception failure) {}
  }

  private final class SocketHandler extends AbstractWebSocketHandler {
    @Override
    public void afterConnectionEstablished(WebSocketSession session) {
      if (session instanceof NativeWebSocketSession nativeSession
          && nativeSession.getNativeSession() instanceof jakarta.websocket.Session tomcat) {
        Map<String, Object> properties = tomcat.getUserProperties();
        properties.put(Constants.BLOCKING_SEND_TIMEOUT_PROPERTY, SEND_TIMEOUT_MS);
        properties.put(Constants.SESSION_CLOSE_TIMEOUT_PROPERTY, CLOSE_TIMEOUT_MS);
      }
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
