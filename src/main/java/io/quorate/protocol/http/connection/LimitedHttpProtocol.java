package io.quorate.protocol.http.connection;

import io.quorate.security.auth.ClientName;
import io.quorate.security.logging.RejectionLog;
import io.quorate.server.limit.ConnectionLimiter;
import io.quorate.server.limit.RateLimiter;
import io.quorate.storage.files.FileDescriptorBudget;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.SocketChannel;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.catalina.connector.Request;
import org.apache.coyote.Processor;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.net.AbstractEndpoint.Handler.SocketState;
import org.apache.tomcat.util.net.NioChannel;
import org.apache.tomcat.util.net.NioEndpoint;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * Tomcat's HTTP/1.1 protocol handler with connection limits. Even idle connections use heap, so
 * their number is capped to fit in 1/4 of the heap. One address may hold up to twice as many
 * connections as remain free, so that a few clients cannot starve the others. Tomcat instantiates
 * this class by name.
 */
public final class LimitedHttpProtocol extends Http11NioProtocol {
  /**
   * Measured heap usage of a connection that waits for a response or streams events: Tomcat's
   * buffers, the socket's buffers and the thread's stack.
   */
  private static final long CONNECTION_BYTES = 90 << 10;

  /** Measured heap usage of a TLS connection. */
  private static final long TLS_CONNECTION_BYTES = 150 << 10;

  /** Time to send the request line and headers, unless the keep-alive timeout is shorter. */
  private static final int MAX_HEADERS_TIMEOUT_SECONDS = 60;

  /** Request attribute that holds the request's {@link TimedProcessor}. */
  private static final String PROCESSOR_ATTRIBUTE = "quorate.processor";

  /**
   * Index of the {@link TimedProcessor} in Tomcat's request notes, which persist across requests.
   */
  private static final int PROCESSOR_NOTE = 20;

  /** Number of ports that share the connection budget. */
  private int ports = 1;

  public LimitedHttpProtocol() {
    super(new Endpoint());
  }

  /** Whether more than 75 % of the port's connection limit is in use. */
  public static boolean isNearLimit(HttpServletRequest request) {
    return nearLimitCheck(request).getAsBoolean();
  }

  /** Like {@link #isNearLimit(HttpServletRequest)}, but usable after the request has completed. */
  public static BooleanSupplier nearLimitCheck(HttpServletRequest request) {
    return request.getAttribute(PROCESSOR_ATTRIBUTE) instanceof TimedProcessor processor
        ? processor.protocol::isNearLimit
        : () -> false;
  }

  /**
   * Returns a check for whether the client has disconnected. Valid only while the request is in
   * flight.
   */
  public static BooleanSupplier disconnectCheck(HttpServletRequest request) {
    return request.getAttribute(PROCESSOR_ATTRIBUTE) instanceof TimedProcessor processor
        ? processor::isDisconnected
        : () -> false;
  }

  private boolean isNearLimit() {
    return ((Endpoint) getEndpoint()).isNearLimit();
  }

  /**
   * Called at the start of every request. Throttles the thread, since a client may pipeline many
   * requests.
   *
   * @return false if the port is near its connection limit and the client has disconnected
   */
  static boolean onRequestStart(Request request) {
    if (request.getCoyoteRequest().getNote(PROCESSOR_NOTE) instanceof TimedProcessor processor) {
      processor.timeSlice.throttle();
      request.setAttribute(PROCESSOR_ATTRIBUTE, processor);
      return !processor.protocol.isNearLimit() || !processor.isDisconnected();
    }
    return true;
  }

  @Override
  public void setMaxConnections(int requested) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    long limit =
        Math.min(
            connectionLimit(heapBytes, isSSLEnabled(), ports),
            FileDescriptorBudget.maxConnectionsPerProtocol() / ports);
    super.setMaxConnections((int) Math.min(requested, limit));
  }

  /**
   * Returns the connection limit of each of {@code ports} ports. Data may take another 1/2 of the
   * heap.
   */
  static long connectionLimit(long heapBytes, boolean tls, int ports) {
    return heapBytes / 4 / (tls ? TLS_CONNECTION_BYTES : CONNECTION_BYTES) / ports;
  }

  /**
   * Divides the connection budget among the member's HTTP ports.
   *
   * @param count the number of HTTP ports
   */
  public void setPortCount(int count) {
    ports = count;
    setMaxConnections(getMaxConnections());
  }

  /** Sets the per-client connection limiter, which is keyed by servlet connection ID. */
  public void setConnectionLimiter(ConnectionLimiter connectionLimiter) {
    ((Endpoint) getEndpoint()).connectionLimiter = connectionLimiter;
  }

  /** A keep-alive timeout of -1 is infinite. */
  long headersTimeoutMs() {
    long maxMs = TimeUnit.SECONDS.toMillis(MAX_HEADERS_TIMEOUT_SECONDS);
    return getKeepAliveTimeout() > 0 ? Math.min(getKeepAliveTimeout(), maxMs) : maxMs;
  }

  @Override
  protected Processor createProcessor() {
    return new TimedProcessor(this);
  }

  /**
   * Closes a connection whose request line and headers take too long to arrive. Tomcat alone would
   * wait forever for a client that trickles bytes (Slowloris).
   */
  private static final class TimedProcessor extends Http11Processor {
    private final LimitedHttpProtocol protocol;
    private final TimeSlice timeSlice = new TimeSlice();

    /** The connection whose request headers are incomplete; null between requests. */
    private @Nullable SocketWrapperBase<?> incompleteHeadersSocket;

    /** When the first bytes of those headers arrived. */
    private long headersStartNanos;

    TimedProcessor(LimitedHttpProtocol protocol) {
      super(protocol, protocol.getAdapter());
      request.setNote(PROCESSOR_NOTE, this);
      this.protocol = protocol;
    }

    @Override
    public SocketState service(SocketWrapperBase<?> socket) throws IOException {
      timeSlice.bindToCurrentThread();
      SocketState state = super.service(socket);
      if (state != SocketState.LONG || isAsync()) {
        incompleteHeadersSocket = null;
      } else if (incompleteHeadersSocket
          != socket) { // Tomcat reuses a processor across connections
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

    private boolean isDisconnected() {
      try {
        getSocketWrapper().isReadyForRead();
        return false;
      } catch (IOException e) {
        return true;
      }
    }
  }

  private static final class Endpoint extends NioEndpoint {
    private ConnectionLimiter connectionLimiter = RateLimiter.NONE.newConnectionLimiter();
    private final ConcurrentHashMap<String, Integer> countsByNetwork = new ConcurrentHashMap<>();
    private final RejectionLog rejectionLog = new RejectionLog();

    Endpoint() {
      connections = new Connections();
    }

    boolean isNearLimit() {
      return connections.size() > getMaxConnections() / 4 * 3;
    }

    /** Accepts a new connection, or closes it if it exceeds a limit. */
    @Override
    protected boolean setSocketOptions(SocketChannel socket) {
      String network = network(socket);
      if (network.isEmpty() || shouldReject(network)) {
        destroySocket(socket);
        return false;
      }
      return super.setSocketOptions(socket);
    }

    /**
     * Returns the client's IPv4 address or IPv6 network, since one host owns a whole IPv6 network.
     */
    private static String network(SocketChannel socket) {
      InetAddress address = socket.socket().getInetAddress();
      return address == null ? "" : ClientName.network(address.getHostAddress());
    }

    /** Whether a new connection from {@code network} exceeds a limit. Logs the reason if so. */
    private boolean shouldReject(String network) {
      // Source: Choudhury and Hahne, "Dynamic queue length thresholds", 1998.
      int free = getMaxConnections() - connections.size() - 1;
      int clientConnections = countsByNetwork.getOrDefault(network, 0);
      if (clientConnections > 0 && clientConnections >= 2 * free) {
        rejectionLog.log(
            "Rejected HTTP connection, client has used its share of the connection limit:"
                + " client={}, connections={}, limit={}. To allow more, raise the heap size, ulimit"
                + " -n and server.tomcat.max-connections.",
            network,
            clientConnections,
            getMaxConnections());
        return true;
      }
      if (!connectionLimiter.hasCapacityFor(network)) {
        rejectionLog.log(
            "Rejected HTTP connection, per-client connection limit reached: client={}. See"
                + " quorate.limits.connections.",
            network);
        return true;
      }
      return false;
    }

    private static String id(SocketWrapperBase<NioChannel> wrapper) {
      return wrapper
          .getServletConnection("http/1.1", "")
          .getConnectionId(); // the ID that requests report
    }

    /** Tomcat's map of open connections, extended to count them by client address. */
    private final class Connections
        extends ConcurrentHashMap<SocketChannel, SocketWrapperBase<NioChannel>> {
      private static final long serialVersionUID = 1L;

      @Override
      public SocketWrapperBase<NioChannel> put(
          SocketChannel socket, SocketWrapperBase<NioChannel> wrapper) {
        String network = network(socket);
        countsByNetwork.merge(network, 1, Integer::sum);
        connectionLimiter.register(id(wrapper), network);
        return super.put(socket, wrapper);
      }

      @Override
      public @Nullable SocketWrapperBase<NioChannel> remove(Object socket) {
        SocketWrapperBase<NioChannel> wrapper = super.remove(socket);
        if (wrapper != null && socket instanceof SocketChannel channel) {
          connectionLimiter.unregister(id(wrapper));
          countsByNetwork.computeIfPresent(
              network(channel), (network, count) -> count == 1 ? null : count - 1);
        }
        return wrapper;
      }
    }
  }
}
