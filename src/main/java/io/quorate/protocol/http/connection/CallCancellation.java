package io.quorate.protocol.http.connection;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Signals that a call on {@code /calls} was cancelled or has lost its socket. Handlers treat that
 * like a client that has disconnected. Thread-safe.
 */
public final class CallCancellation {
  private static final String ATTRIBUTE = CallCancellation.class.getName();

  private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();

  private CallCancellation() {}

  /** Marks {@code request} as a call. */
  public static CallCancellation attachTo(ApiRequest request) {
    var cancellation = new CallCancellation();
    request.setAttribute(ATTRIBUTE, cancellation);
    return cancellation;
  }

  /** Returns null unless the request is a call. */
  public static @Nullable CallCancellation of(ApiRequest request) {
    return request.getAttribute(ATTRIBUTE) instanceof CallCancellation found ? found : null;
  }

  public void cancel() {
    cancelled.complete(true);
  }

  public boolean isCancelled() {
    return cancelled.isDone();
  }

  /** The listener may run on the socket's reader, so it must not block. */
  void whenCancelled(Runnable listener) {
    cancelled.thenRun(listener);
  }
}
