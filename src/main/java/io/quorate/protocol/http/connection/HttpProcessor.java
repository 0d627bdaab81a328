package io.quorate.protocol.http.connection;

import io.quorate.security.auth.ClientName;
import jakarta.servlet.http.HttpUpgradeHandler;
import jakarta.servlet.http.WebConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.catalina.connector.Request;
import org.apache.coyote.ActionCode;
import org.apache.coyote.UpgradeToken;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.buf.ByteChunk;
import org.apache.tomcat.util.buf.MessageBytes;
import org.apache.tomcat.util.http.MimeHeaders;
import org.apache.tomcat.util.net.AbstractEndpoint.Handler.SocketState;
import org.apache.tomcat.util.net.ApplicationBufferHandler;
import org.apache.tomcat.util.net.NioEndpoint;
import org.apache.tomcat.util.net.SocketBufferHandler;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * Tomcat's processor of HTTP/1.1 requests, extended to give up its connection to a {@link
 * DetachedResponse} or a {@link ParkedRequest}. It also closes a connection whose headers take too
 * long to arrive; Tomcat alone would wait forever for a client that trickles bytes (Slowloris).
 *
 * <p>Confined to the thread that holds the socket's lock.
 */
final class HttpProcessor extends Http11Processor {
  /** Request attribute that holds the request's processor. */
  private static final String ATTRIBUTE = "quorate.processor";

  /** Index of the processor in Tomcat's request notes, which persist across requests. */
  private static final int NOTE = 20;

  /** An upgrade is the only way to make Tomcat stop reading requests without ending the body. */
  private static final UpgradeToken DETACHED =
      new UpgradeToken(new NoUpgrade(), null, null, "detached");

  private final LimitedHttpProtocol protocol;
  private final TimeSlice timeSlice = new TimeSlice();

  /** The request line and headers of the current request, if it can be parked. */
  private byte @Nullable [] head;

  /** The parked request that is being parsed again. */
  private @Nullable ParkedRequest resumed;

  /** Full-size socket buffers for the next request. */
  private @Nullable SocketBufferHandler spareBuffers;

  /** The connection whose request headers are incomplete; null between requests. */
  private @Nullable SocketWrapperBase<?> incompleteHeadersSocket;

  /** When the first bytes of those headers arrived. */
  private long headersStartNanos;

  HttpProcessor(LimitedHttpProtocol protocol) {
    super(protocol, protocol.getAdapter());
    request.setNote(NOTE, this);
    this.protocol = protocol;
  }

  /** Returns null for a request of another protocol handler, such as HTTP/2. */
  static @Nullable HttpProcessor of(ApiRequest request) {
    return request.getAttribute(ATTRIBUTE) instanceof HttpProcessor processor ? processor : null;
  }

  /**
   * Called at the start of every request. Throttles the thread, since a client may pipeline many
   * requests.
   *
   * @return false if the client has disconnected, and the port is near its limit
   */
  static boolean onRequestStart(Request request) {
    if (!(request.getCoyoteRequest().getNote(NOTE) instanceof HttpProcessor processor)) {
      return true;
    }
    processor.timeSlice.throttle();
    request.setAttribute(ATTRIBUTE, processor);
    processor.head = ParkedRequest.encodeHead(request.getCoyoteRequest());
    if (String.valueOf(request.getRequestURI()).endsWith("/health/liveness")) {
      processor.budget().onLivenessProbe(ClientName.network(request.getPeerAddr()));
    }
    if (processor.resumed != null) {
      request.setAttribute(ParkedRequest.ATTRIBUTE, processor.resumed);
      processor.endResumption();
      return true;
    }
    HttpConnection connection = processor.connection();
    if (connection != null && connection.isReserve) {
      request.getResponse().setHeader("Connection", "close");
    }
    return !processor.budget().isNearLimit()
        || (connection != null && !connection.isDisconnected());
  }

  private void endResumption() {
    ParkedRequest ended = resumed;
    resumed = null;
    if (ended != null) {
      ended.onEnded();
    }
  }

  @Override
  public SocketState service(SocketWrapperBase<?> socket) throws IOException {
    timeSlice.bindToCurrentThread();
    if (socket.getSocketBufferHandler() instanceof ShrinkableBuffers buffers) {
      buffers.grow(spareBuffers);
      spareBuffers = null;
    }
    HttpConnection connection = protocol.connectionOf(socket);
    if (connection == null) {
      return SocketState.CLOSED;
    }
    resumed = connection.parked == null ? null : connection.unpark();
    SocketState state;
    try {
      if (resumed != null) {
        resumed.resume();
      }
      if (socket instanceof NioEndpoint.NioSocketWrapper nio) {
        nio.updateLastRead(); // Tomcat does not, for input that was read ahead or parked
      }
      connection.isInService = true;
      state = super.service(socket);
    } finally {
      connection.isInService = false;
      endResumption(); // if the request never started
    }
    if (state == SocketState.UPGRADING && DETACHED.equals(getUpgradeToken())) {
      state = releaseDetached(socket, connection);
    }
    boolean isIdle =
        state == SocketState.UPGRADING
            ? isWebSocket() && !connection.carriesCalls && getLeftoverInput() == null
            : state != SocketState.LONG;
    if (isIdle && socket.getSocketBufferHandler() instanceof ShrinkableBuffers buffers) {
      spareBuffers = buffers.shrink();
    }
    if (state != SocketState.LONG) {
      // Tomcat leaves a reference to this processor in the connection, which would keep all its
      // buffers alive after the processor has been discarded.
      socket.setAppReadBufHandler(ApplicationBufferHandler.EMPTY);
    }
    if (state != SocketState.LONG || isAsync()) {
      incompleteHeadersSocket = null;
    } else if (incompleteHeadersSocket != socket) { // Tomcat reuses a processor across connections
      incompleteHeadersSocket = socket;
      headersStartNanos = System.nanoTime();
      socket.setReadTimeout(protocol.headersTimeoutMs());
    } else if (System.nanoTime() - headersStartNanos
        > TimeUnit.MILLISECONDS.toNanos(protocol.headersTimeoutMs())) {
      incompleteHeadersSocket = null;
      return SocketState.CLOSED;
    }
    return state;
  }

  /**
   * Accepts underscores in the host, which Docker's names have and Tomcat rejects. Tomcat validates
   * the rest.
   */
  @Override
  protected void parseHost(@Nullable MessageBytes header) {
    if (header == null || !hasUnderscore(header.getByteChunk())) {
      super.parseHost(header);
      return;
    }
    String authority = header.toString();
    byte[] substitute = authority.replace('_', 'x').getBytes(StandardCharsets.ISO_8859_1);
    MessageBytes parsed = MessageBytes.newInstance();
    parsed.setBytes(substitute, 0, substitute.length);
    super.parseHost(parsed);
    MessageBytes name = request.serverName();
    if (!name.isNull()) {
      name.setString(authority.substring(0, name.getLength()));
    }
  }

  private static boolean hasUnderscore(ByteChunk text) {
    return ByteChunk.findByte(text.getBuffer(), text.getStart(), text.getEnd(), (byte) '_') >= 0;
  }

  Optional<DetachedResponse> detachResponse() {
    HttpConnection connection = connection();
    MimeHeaders headers = response.getMimeHeaders();
    if (connection == null
        || headers.getHeader("Content-Encoding") != null
        || !(getSocketWrapper() instanceof NioEndpoint.NioSocketWrapper socket)) {
      return Optional.empty();
    }
    boolean isChunked = headers.getHeader("Transfer-Encoding") != null;
    boolean isReusable = isChunked && !"close".equals(headers.getHeader("Connection"));
    var detached =
        new DetachedResponse(
            socket, connection, isChunked, isReusable, protocol.getKeepAliveTimeout());
    connection.detached = detached;
    action(ActionCode.UPGRADE, DETACHED);
    return Optional.of(detached);
  }

  boolean canPark() {
    return head != null;
  }

  @Nullable ParkedRequest park(Object progress) {
    HttpConnection connection = connection();
    ParkedRequest parked =
        connection == null || head == null ? null : connection.park(head, progress);
    if (parked != null) {
      response.setStatus(ParkedRequest.STATUS);
      response.setCommitted(true); // so that Tomcat sends no headers
      action(ActionCode.UPGRADE, DETACHED);
    }
    return parked;
  }

  /**
   * After {@code OPEN}, Tomcat recycles this processor and watches the socket. After {@code
   * SUSPENDED} it does neither, and the {@link AdmissionHandler} recycles the processor.
   */
  private SocketState releaseDetached(SocketWrapperBase<?> socket, HttpConnection connection) {
    ByteBuffer leftover = getLeftoverInput();
    ParkedRequest parked = connection.parked;
    if (parked != null) {
      if (leftover != null) {
        parked.keepPipelinedInput(leftover);
      }
      return SocketState.SUSPENDED;
    }
    DetachedResponse detached = connection.detached;
    if (detached != null && leftover != null) {
      detached.onPipelinedInput();
    }
    socket.setReadTimeout(-1);
    return SocketState.OPEN;
  }

  private boolean isWebSocket() {
    return isUpgrade() && "websocket".equalsIgnoreCase(getUpgradeToken().protocol());
  }

  /** Returns null once the connection is closed. */
  @Nullable HttpConnection connection() {
    return protocol.connectionOf(getSocketWrapper());
  }

  LimitedHttpProtocol port() {
    return protocol;
  }

  ConnectionBudget budget() {
    return protocol.budget();
  }

  /** Tomcat destroys this handler if the connection fails while its response is being detached. */
  private static final class NoUpgrade implements HttpUpgradeHandler {
    @Override
    public void init(WebConnection connection) {}

    @Override
    public void destroy() {}
  }
}
