package io.quorate.protocol.http.connection;

import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.tomcat.util.net.NioEndpoint.NioSocketWrapper;
import org.apache.tomcat.util.net.SocketWrapperBase;

/**
 * Ends the requests whose body has stopped arriving, when others need their buffers. That includes
 * rejected requests, whose body Tomcat still reads. Thread-safe.
 */
final class StalledUploads {
  private static final long MAX_STALL_MS = 1_000;
  private static final long SCAN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Map<SocketWrapperBase<?>, HttpConnection> connections;
  private final AtomicLong lastScanNanos = new AtomicLong(System.nanoTime());

  /**
   * @param connections a live view of the port's connections
   */
  StalledUploads(Map<SocketWrapperBase<?>, HttpConnection> connections) {
    this.connections = connections;
  }

  /** The buffers are free shortly afterwards, once the requests' threads have run. */
  void disconnect() {
    long lastNanos = lastScanNanos.get();
    long nowNanos = System.nanoTime();
    if (nowNanos - lastNanos < SCAN_INTERVAL_NANOS
        || !lastScanNanos.compareAndSet(lastNanos, nowNanos)) {
      return;
    }
    connections.forEach(
        (socket, connection) -> {
          if (socket instanceof NioSocketWrapper nio && isStalled(nio, connection)) {
            shutDown(nio);
          }
        });
  }

  /** During a request, Tomcat's poller watches a socket only while a read is blocked. */
  private static boolean isStalled(NioSocketWrapper socket, HttpConnection connection) {
    return connection.isInService
        && socket.interestOpsHas(SelectionKey.OP_READ)
        && connection.isInService // or the poller waits for the next request
        && System.currentTimeMillis() - socket.getLastRead() > MAX_STALL_MS;
  }

  /** Closing the socket would not wake the blocked thread. */
  private static void shutDown(NioSocketWrapper socket) {
    SocketChannel channel = socket.getSocket().getIOChannel();
    try {
      if (channel != null && !socket.isClosed()) {
        channel.shutdownOutput().shutdownInput();
      }
    } catch (IOException closed) {
      // The request ends in any case.
    }
  }
}
