package io.quorate.client.internal.transport;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * One attempt in flight. It records whether the request has left, so that a failure is a {@link
 * NotSentException} only if the request was not sent and never will be. Thread-safe.
 *
 * <p>An exchange has no timer: its owner calls {@link #timeOut}, as {@link #await} does.
 */
public final class Exchange {
  final WireRequest request;
  final long timeoutMs;

  /** Completes on an I/O thread, which a dependent action must not block. */
  final CompletableFuture<WireResponse> response = new CompletableFuture<>();

  /** Receives, on an I/O thread, a call's response that has crossed its cancellation. */
  public final CompletableFuture<WireResponse> lateResponse = new CompletableFuture<>();

  /** The number of the host's IP addresses that were unreachable. */
  final AtomicInteger unreachableCount = new AtomicInteger();

  private final AtomicReference<State> state = new AtomicReference<>(State.UNSENT);
  private volatile Consumer<Abandonment> abandonListener = cause -> {};
  private volatile long lastProgressNanos = System.nanoTime();

  /** {@link #UNSENT} moves to one of the others, which are final. */
  private enum State {
    UNSENT,
    SENT,
    WITHDRAWN
  }

  enum Abandonment {
    TIMEOUT,
    CANCELLATION
  }

  /**
   * @param timeoutMs the timeout until the last byte of the response, unless the request {@link
   *     WireRequest#hasIdleTimeout has an idle timeout}
   */
  Exchange(WireRequest request, long timeoutMs) {
    this.request = request;
    this.timeoutMs = timeoutMs;
  }

  /**
   * Blocks until the response arrives. An interrupt cancels the exchange.
   *
   * @throws NotSentException if the request cannot have reached the member
   */
  public WireResponse await() throws IOException, InterruptedException {
    while (true) {
      try {
        return response.get(remainingNanos(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException e) {
        throw (IOException) e.getCause();
      } catch (TimeoutException e) {
        if (remainingNanos() <= 0) {
          timeOut();
        }
      } catch (InterruptedException e) {
        cancel();
        response.thenAccept(lateResponse::complete);
        throw e;
      }
    }
  }

  private long remainingNanos() {
    return TimeUnit.MILLISECONDS.toNanos(timeoutMs) - (System.nanoTime() - lastProgressNanos);
  }

  void timeOut() {
    if (fail(new SocketTimeoutException("no response within " + timeoutMs + " ms"))) {
      abandonListener.accept(Abandonment.TIMEOUT);
    }
  }

  void cancel() {
    if (fail(new IOException("the request was aborted"))) {
      abandonListener.accept(Abandonment.CANCELLATION);
    }
  }

  /** Sets the action that stops the request in its present envelope. */
  void onAbandoned(Consumer<Abandonment> listener) {
    abandonListener = listener;
  }

  /** Must precede the request's first byte. Returns false if the request must not be sent. */
  boolean markSent() {
    return state.compareAndExchange(State.UNSENT, State.SENT) != State.WITHDRAWN;
  }

  public boolean isSent() {
    return state.get() == State.SENT;
  }

  void onProgress() {
    if (request.hasIdleTimeout()) {
      lastProgressNanos = System.nanoTime();
    }
  }

  /** Returns false if the exchange had already ended. */
  boolean complete(WireResponse received) {
    boolean isInTime = response.complete(received);
    if (!isInTime) {
      lateResponse.complete(received);
    }
    return isInTime;
  }

  /** Fails a request that a proxy has not forwarded. */
  void failAtProxy(IOException failure) {
    response.completeExceptionally(new NotSentException(failure));
  }

  /** Returns false if the exchange had already ended. */
  boolean fail(Throwable failure) {
    state.compareAndSet(State.UNSENT, State.WITHDRAWN);
    if (!isSent() || Failures.isHandshakeAlert(failure)) {
      return response.completeExceptionally(new NotSentException(failure));
    }
    return response.completeExceptionally(
        failure instanceof IOException ? failure : new IOException(failure));
  }
}
