package io.quorate.protocol.http.connection;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.coyote.Request;
import org.apache.tomcat.util.http.MimeHeaders;
import org.apache.tomcat.util.net.SocketBufferHandler;
import org.apache.tomcat.util.net.SocketEvent;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * A request that waits without a thread or Tomcat's request buffers. Only its request line and
 * headers are kept. When it is woken, they are put back into the socket's input, so the response
 * passes through all filters like any other. Thread-safe.
 *
 * <p>Tomcat's poller does not watch the socket meanwhile, so {@link #wake} causes its only event. A
 * second source of events would disturb the connection's next request.
 *
 * <p>A disconnect is instead detected by one read per parked request and second.
 */
public final class ParkedRequest {
  /** The status under which the metrics count a request that was parked. It is never sent. */
  public static final int STATUS = 102;

  /** Limits the memory of a parked request, which is charged only for its connection. */
  private static final int MAX_HEAD_BYTES = 6 << 10;

  /** Holds the {@link ParkedRequest} that a request resumes. */
  static final String ATTRIBUTE = "quorate.resumed";

  /** The body has been read, so the resumed request has none. */
  private static final Set<String> BODY_HEADERS =
      Set.of("content-length", "transfer-encoding", "expect");

  private final SocketWrapperBase<?> socket;
  private final byte[] head;
  private final Object progress;
  private final AtomicBoolean isWoken = new AtomicBoolean();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final CompletableFuture<Boolean> abandoned = new CompletableFuture<>();

  /** See {@link RequestParking#shortWaitSeconds}. */
  volatile int shortWaitSeconds;

  /** Input that Tomcat has read beyond this request. Guarded by the socket's lock. */
  private byte[] pipelinedInput = {};

  /** Unwinds the handler of a request that has been parked. */
  public static final class ParkedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ParkedException() {
      super(null, null, false, false);
    }
  }

  /**
   * @param progress see {@link #progressOf}
   */
  ParkedRequest(SocketWrapperBase<?> socket, byte[] head, Object progress) {
    this.socket = socket;
    this.head = head;
    this.progress = progress;
  }

  /** Whether the request has already passed the rate limit and met its consistency level. */
  public static boolean isResumed(ApiRequest request) {
    return request.getAttribute(ATTRIBUTE) != null;
  }

  /** Returns what the handler of a resumed request has saved, or null for any other request. */
  public static @Nullable Object progressOf(ApiRequest request) {
    return request.getAttribute(ATTRIBUTE) instanceof ParkedRequest resumed
        ? resumed.progress
        : null;
  }

  /** Encodes a request before any valve has changed it. Returns null if it cannot be parked. */
  static byte @Nullable [] encodeHead(Request request) {
    MimeHeaders headers = request.getMimeHeaders();
    if (headers.getValue("Prefer") == null) {
      return null;
    }
    var head = new StringBuilder(request.getMethod()).append(' ').append(request.requestURI());
    if (!request.queryString().isNull()) {
      head.append('?').append(request.queryString());
    }
    head.append(' ').append(request.protocol()).append("\r\n");
    for (int i = 0; i < headers.size(); i++) {
      String name = headers.getName(i).toString();
      if (!BODY_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
        head.append(name).append(':').append(headers.getValue(i)).append("\r\n");
      }
    }
    head.append("\r\n");
    return head.length() > MAX_HEAD_BYTES
        ? null
        : head.toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Idempotent. */
  public void wake() {
    if (isWoken.compareAndSet(false, true)) {
      socket.processSocket(SocketEvent.OPEN_READ, true);
    }
  }

  boolean isRead() {
    return head[0] == 'G' || head[0] == 'H';
  }

  boolean isWoken() {
    return isWoken.get();
  }

  /** Calls {@code listener} once the resumed request has started, or its connection has closed. */
  public void whenEnded(Runnable listener) {
    ended.thenRun(listener);
  }

  void onEnded() {
    ended.complete(true);
  }

  /** Calls {@code listener}, which should end the wait, if the client disconnects. */
  public void whenAbandoned(Runnable listener) {
    abandoned.thenRun(listener);
  }

  void checkClient(HttpConnection connection) {
    if (socket.getLock().tryLock()) {
      try {
        if (!isWoken() && connection.isDisconnected()) {
          abandoned.complete(true);
        }
      } finally {
        socket.getLock().unlock();
      }
    }
  }

  void keepPipelinedInput(ByteBuffer input) {
    pipelinedInput = new byte[input.remaining()];
    input.get(pipelinedInput);
  }

  /** The caller must hold the socket's lock, and then parse the request. */
  void resume() {
    // Tomcat's unRead needs an empty buffer: it corrupts input that is longer than what it inserts.
    SocketBufferHandler buffers = socket.getSocketBufferHandler();
    buffers.configureReadBufferForRead();
    var unread = new byte[buffers.getReadBuffer().remaining()];
    buffers.getReadBuffer().get(unread);
    var input = new ByteArrayOutputStream();
    input.writeBytes(head);
    input.writeBytes(pipelinedInput);
    input.writeBytes(unread);
    if (input.size() > buffers.getReadBuffer().capacity()) {
      buffers.expand(input.size());
    }
    socket.unRead(ByteBuffer.wrap(input.toByteArray()));
  }
}
