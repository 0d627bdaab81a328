package io.quorate.protocol.http.connection;

import io.quorate.protocol.http.connection.ConnectionBudget.Admission;
import io.quorate.security.logging.RejectionLog;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.Function;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.net.AbstractEndpoint;
import org.apache.tomcat.util.net.NioChannel;
import org.apache.tomcat.util.net.SocketEvent;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * Receives the socket events of a port ahead of Tomcat's handler, which allocates the buffers of a
 * request. A new request must first pass the {@link RequestScheduler} and fit in the {@link
 * ConnectionBudget}. Events of a {@link DetachedResponse} never reach Tomcat.
 *
 * <p>Thread-safe. Tomcat holds the socket's lock during {@link #process}.
 */
final class AdmissionHandler implements AbstractEndpoint.Handler<NioChannel> {
  private static final int BATCH_SIZE = 8 * Runtime.getRuntime().availableProcessors();

  private final AbstractEndpoint.Handler<NioChannel> tomcat;
  private final Function<SocketWrapperBase<NioChannel>, @Nullable HttpConnection> connections;
  private final Runnable overloadListener;
  private final RequestScheduler scheduler =
      new RequestScheduler(
          System::nanoTime,
          CarrierQueue::size,
          Thread.ofVirtual().name("quorate-requests")::start,
          BATCH_SIZE);
  private final RejectionLog rejectionLog = new RejectionLog();

  /** Connections that hold a request with incomplete headers, oldest first. Guarded by itself. */
  private final SequencedSet<SocketWrapperBase<NioChannel>> incomplete = new LinkedHashSet<>();

  /**
   * @param connections returns null for a closed socket
   */
  AdmissionHandler(
      AbstractEndpoint.Handler<NioChannel> tomcat,
      Function<SocketWrapperBase<NioChannel>, @Nullable HttpConnection> connections,
      Runnable overloadListener) {
    this.tomcat = tomcat;
    this.connections = connections;
    this.overloadListener = overloadListener;
  }

  @Override
  public SocketState process(SocketWrapperBase<NioChannel> socket, SocketEvent event) {
    HttpConnection connection = connections.apply(socket);
    if (connection == null) {
      return SocketState.CLOSED;
    }
    boolean isIdle = socket.getCurrentProcessor() == null;
    if (isIdle && event == SocketEvent.OPEN_WRITE) {
      return SocketState.OPEN; // left over from a blocking write
    }
    try {
      DetachedResponse detached = connection.detached;
      if (detached != null) {
        return event == SocketEvent.OPEN_READ ? detached.onReadable() : SocketState.CLOSED;
      }
      if (isIdle && event == SocketEvent.OPEN_READ && !admit(socket, connection)) {
        return SocketState.CLOSED;
      }
      return tomcat.process(socket, event);
    } catch (IOException disconnected) {
      return SocketState.CLOSED;
    } finally {
      // A connection keeps its processor while the headers are incomplete.
      boolean isIncomplete =
          socket.getCurrentProcessor() instanceof Http11Processor && !socket.isClosed();
      if (isIncomplete || !isIdle) {
        setIncomplete(socket, isIncomplete);
      }
      if (!isIncomplete) {
        connection.endRequest();
      }
    }
  }

  private void setIncomplete(SocketWrapperBase<NioChannel> socket, boolean isIncomplete) {
    synchronized (incomplete) {
      if (isIncomplete) {
        incomplete.add(socket);
      } else {
        incomplete.remove(socket);
      }
    }
  }

  /**
   * Frees the budget of one request, so that clients that send their headers slowly cannot lock out
   * the others. Returns false if there is no such client.
   */
  private boolean closeOldestIncomplete() {
    SocketWrapperBase<NioChannel> oldest;
    synchronized (incomplete) {
      if (incomplete.isEmpty()) {
        return false;
      }
      oldest = incomplete.removeFirst();
    }
    if (oldest.getLock().tryLock()) { // otherwise more of the request has just arrived
      try {
        if (oldest.getCurrentProcessor() instanceof Http11Processor) {
          oldest.close();
        }
      } finally {
        oldest.getLock().unlock();
      }
    }
    return true;
  }

  /** Waits until the request may start. Otherwise sends a rejection and returns false. */
  private boolean admit(SocketWrapperBase<NioChannel> socket, HttpConnection connection)
      throws IOException {

    if (scheduler.isCongested(connection.readyNanos)) {
      RequestPriority priority =
          connection.parked != null ? RequestPriority.RESUMPTION : priority(socket);
      RequestScheduler.Start start = scheduler.enqueue(connection.readyNanos, priority).join();
      if (start != RequestScheduler.Start.PROMPT) {
        overloadListener.run();
        if (priority != RequestPriority.HEARTBEAT && isDisconnected(socket)) {
          return false;
        }
      }
      if (start == RequestScheduler.Start.TIMED_OUT) {
        rejectionLog.log(
            "Rejected HTTP request, member is overloaded: client={}. Add CPUs or observers.",
            connection.client);
        return reject(socket, Rejection.OVERLOADED);
      }
    }
    Admission admission = connection.tryBeginRequest(RequestPriority.OTHER);
    while (admission == Admission.FULL && closeOldestIncomplete()) {
      admission = connection.tryBeginRequest(RequestPriority.OTHER);
    }
    if (admission != Admission.ADMITTED) {
      admission = connection.tryBeginRequest(priority(socket));
    }
    if (admission == Admission.ADMITTED) {
      return true;
    }
    if (admission == Admission.FULL) {
      overloadListener.run();
    }
    rejectionLog.log(
        "Rejected HTTP request, too many requests in flight: client={}, limit={}. To allow more,"
            + " raise the heap size.",
        connection.client,
        admission == Admission.FULL ? "total" : "fair share");
    return reject(socket, Rejection.TOO_MANY_REQUESTS);
  }

  /** Reads the start of the request into the socket's buffer, where Tomcat will find it. */
  private static RequestPriority priority(SocketWrapperBase<NioChannel> socket) throws IOException {
    socket.isReadyForRead();
    socket.getSocketBufferHandler().configureReadBufferForRead();
    return RequestPriority.of(socket.getSocketBufferHandler().getReadBuffer());
  }

  /** Reads past the buffered request. A request that fills the buffer hides the end of input. */
  private static boolean isDisconnected(SocketWrapperBase<NioChannel> socket) throws IOException {
    socket.getSocketBufferHandler().configureReadBufferForWrite();
    return socket.getSocket().read(socket.getSocketBufferHandler().getReadBuffer()) < 0;
  }

  private static boolean reject(SocketWrapperBase<NioChannel> socket, Rejection rejection)
      throws IOException {
    socket.write(false, rejection.bytes());
    socket.flush(false);
    return false;
  }

  @Override
  public Object getGlobal() {
    return tomcat.getGlobal();
  }

  @Override
  public void release(SocketWrapperBase<NioChannel> socket) {
    setIncomplete(socket, false);
    tomcat.release(socket);
  }

  @Override
  public void pause() {
    tomcat.pause();
  }

  @Override
  public void recycle() {
    tomcat.recycle();
  }
}
