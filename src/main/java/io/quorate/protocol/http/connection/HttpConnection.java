package io.quorate.protocol.http.connection;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The state of one open connection, beside Tomcat's. Thread-safe. */
final class HttpConnection {
  /** The client's IPv4 address or IPv6 network. */
  final String client;

  /** When Tomcat's poller last found the connection ready. */
  volatile long readyNanos;

  /** The response that owns the connection; null while Tomcat does. */
  volatile @Nullable DetachedResponse detached;

  /** The request that the next socket event resumes. */
  volatile @Nullable ParkedRequest parked;

  private final ConnectionBudget budget;
  private final AtomicBoolean hasRequest = new AtomicBoolean();

  HttpConnection(String client, ConnectionBudget budget) {
    this.client = client;
    this.budget = budget;
    budget.addConnection(client);
  }

  ConnectionBudget.Admission tryBeginRequest(RequestPriority priority) {
    ConnectionBudget.Admission admission = budget.tryAddRequest(client, priority);
    hasRequest.set(admission == ConnectionBudget.Admission.ADMITTED);
    return admission;
  }

  /** Idempotent. */
  void endRequest() {
    if (hasRequest.getAndSet(false)) {
      budget.removeRequest(client);
    }
  }

  void onClosed() {
    endRequest();
    budget.removeConnection(client);
    ParkedRequest request = parked;
    if (request != null) {
      request.onEnded();
    }
    DetachedResponse response = detached;
    if (response != null) {
      response.onEndOfInput();
    }
  }
}
