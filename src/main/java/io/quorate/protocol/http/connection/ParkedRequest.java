package io.quorate.protocol.http.connection;

import jakarta.servlet.http.HttpServletRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.coyote.Request;
import org.apache.tomcat.util.http.MimeHeaders;
import org.apache.tomcat.util.net.NioEndpoint.NioSocketWrapper;
import org.apache.tomcat.util.net.SocketEvent;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * A long poll that waits without a thread or Tomcat's request buffers. Only its request line and
 * headers are kept. When it is woken, they are put back into the socket's input, so the request
 * passes through all filters and its handler again. Input from the client, or a disconnect, also
 * ends the wait. Thread-safe.
 */
public final class ParkedRequest {
  /** The status under which the metrics count a request that was parked. It is never sent. */
  public static final int STATUS = 102;

  /** The request must fit in a socket's read buffer, beside input that follows it. */
  private static final int MAX_HEAD_BYTES = 6 << 10;

  /** Holds the {@link ParkedRequest} that a request resumes. */
  static final String ATTRIBUTE = "quorate.resumed";

  private final SocketWrapperBase<?> socket;
  private final byte[] head;
  private final long deadlineNanos;
  private final Runnable endListener;
  private volatile boolean isWoken;
  private volatile boolean isResumed;

  /** Unwinds the handler of a request that has been parked. */
  public static final class ParkedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ParkedException() {
      super(null, null, false, false);
    }
  }

  /**
   * @param endListener see {@link #onEnded}
   */
  ParkedRequest(
      SocketWrapperBase<?> socket, byte[] head, long deadlineNanos, Runnable endListener) {
    this.socket = socket;
    this.head = head;
    this.deadlineNanos = deadlineNanos;
    this.endListener = endListener;
  }

  /** Whether the request has already passed the rate limit and met its consistency level. */
  public static boolean isResumed(HttpServletRequest request) {
    return request.getAttribute(ATTRIBUTE) != null;
  }

  /** Encodes a long poll before any valve has changed it. Returns null if it cannot be parked. */
  static byte @Nullable [] encodeHead(Request request) {
    MimeHeaders headers = request.getMimeHeaders();
    if (headers.getValue("Prefer") == null
        || !"GET".equals(request.getMethod())
        || request.getContentLengthLong() > 0
        || headers.getValue("Transfer-Encoding") != null
        || headers.getValue("Expect") != null) {
      return null;
    }
    var head = new StringBuilder("GET ").append(request.requestURI());
    if (!request.queryString().isNull()) {
      head.append('?').append(request.queryString());
    }
    head.append(' ').append(request.protocol()).append("\r\n");
    for (int i = 0; i < headers.size(); i++) {
      head.append(headers.getName(i)).append(':').append(headers.getValue(i)).append("\r\n");
    }
    head.append("\r\n");
    return head.length() > MAX_HEAD_BYTES
        ? null
        : head.toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Returns the time until which the resumed request may wait again. */
  long deadlineNanos() {
    return isWoken ? deadlineNanos : System.nanoTime();
  }

  /** Idempotent. */
  synchronized void wake() {
    if (!isWoken && !isResumed) {
      isWoken = true;
      socket.processSocket(SocketEvent.OPEN_READ, true);
    }
  }

  /** The caller must hold the socket's lock, and then parse the request. */
  void resume() {
    isResumed = true;
    if (socket instanceof NioSocketWrapper nio) {
      nio.updateLastRead(); // the wait must not count as idle time
    }
    socket.unRead(ByteBuffer.wrap(head));
  }

  /** Called once the resumed request has started, or its connection has closed. */
  void onEnded() {
    endListener.run();
  }
}
