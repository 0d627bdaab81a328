package io.quorate.client.internal.transport;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;

/**
 * One {@code /calls} WebSocket, which opens with its first call and does not reconnect. A caller
 * writes its call itself, unless a frame is being sent: the next frame then has all queued calls.
 *
 * <p>Thread-safe. The WebSocket, the endpoint and the exchanges are called without the lock.
 * Timeouts count ticks of 1 s, so that a pause of this process does not look like silence.
 */
final class CallSocket implements WebSocket.Listener {
  private static final int PING_TICKS = 3;
  private static final int MAX_SILENT_TICKS = 8;
  private static final int MAX_IDLE_TICKS = 30;

  /** The time until the next upgrade, after one that a setting or a proxy has rejected. */
  private static final long REJECTED_RETRY_MS = 60_000;

  /** The same after a failure that may be temporary. */
  private static final long FAILED_RETRY_MS = 5_000;

  private final Endpoint endpoint;
  private final Map<String, String> upgradeHeaders;
  private final Optional<String> authorization;
  private final CompletableFuture<WebSocket> webSocket = new CompletableFuture<>();
  private final CompletableFuture<Future<?>> ticker = new CompletableFuture<>();

  /** Confined to the listener methods, which are called one at a time. */
  private final ByteArrayOutputStream partialFrame = new ByteArrayOutputStream();

  private volatile Optional<Route> route = Optional.empty();

  // Written under the lock of this.
  private volatile Phase phase = Phase.NEW;
  private volatile long retryAtNanos;
  private volatile boolean isDoubtful;
  private volatile int ageTicks;
  private volatile long frameCount;

  // Guarded by this.
  private final CallQueue calls = new CallQueue();
  private boolean isSending;
  private int silentTicks;
  private int idleTicks;

  /** A socket only moves to a later phase. */
  private enum Phase {
    NEW,
    /** Until the first pong, since a proxy may accept the upgrade and then drop the frames. */
    OPENING,
    OPEN,
    /** Accepts no calls, and closes after those in flight. */
    DRAINING,
    CLOSED
  }

  /**
   * @param isDoubtful whether the last upgrade failed, so that calls must not wait for this one
   */
  CallSocket(Endpoint endpoint, Map<String, String> upgradeHeaders, boolean isDoubtful) {
    this.endpoint = endpoint;
    this.upgradeHeaders = upgradeHeaders;
    this.authorization = Optional.ofNullable(upgradeHeaders.get(WireRequest.AUTHORIZATION));
    this.isDoubtful = isDoubtful;
    this.retryAtNanos = System.nanoTime();
  }

  boolean needsSuccessor() {
    return phase.compareTo(Phase.DRAINING) >= 0 && System.nanoTime() - retryAtNanos >= 0;
  }

  /** Whether calls bypass this socket, because its upgrade or the one before has not succeeded. */
  boolean isDoubtful() {
    return isDoubtful;
  }

  boolean usesPoolOf(Route other) {
    return route.filter(own -> own.client().equals(other.client())).isPresent();
  }

  /** Sends a call. Returns false if it must use HTTP. */
  boolean offer(Exchange exchange) {
    Optional<String> head = CallRecord.headOf(exchange.request, authorization);
    if (head.isEmpty()) {
      return false;
    }
    var call = new CallQueue.Entry(exchange, head.get());
    long framesBefore = frameCount;
    exchange.onAbandoned(cause -> onAbandoned(call, cause, framesBefore));
    boolean isAccepted;
    boolean isFirst;
    synchronized (this) {
      isFirst = phase == Phase.NEW;
      if (isFirst) {
        phase = Phase.OPENING;
        calls.ping();
      }
      isAccepted = phase.compareTo(Phase.OPEN) <= 0 && !isDoubtful && calls.add(call);
      idleTicks = 0;
    }
    if (isFirst) {
      open();
    }
    flush();
    return isAccepted;
  }

  private void open() {
    ticker.complete(endpoint.executor.scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS));
    endpoint.withRoute(this::upgrade, failure -> close(unsent -> unsent.fail(failure), failure));
  }

  private void upgrade(Route chosen) {
    route = Optional.of(chosen);
    if (phase == Phase.OPENING) {
      chosen
          .openSocket("/calls", upgradeHeaders, this)
          .whenComplete(
              (opened, failure) -> {
                if (failure != null) {
                  onBroken(Failures.unwrap(failure));
                }
              });
    }
  }

  @Override
  public void onOpen(WebSocket opened) {
    opened.request(Long.MAX_VALUE);
    webSocket.complete(opened);
    flush();
  }

  /** Sends frames until nothing is queued, or until the WebSocket is busy. */
  private void flush() {
    while (webSocket.isDone()) {
      Optional<ByteBuffer> frame;
      synchronized (this) {
        frame = isSending ? Optional.empty() : calls.nextFrame(phase == Phase.OPEN);
        isSending |= frame.isPresent();
      }
      if (frame.isEmpty()) {
        return;
      }
      CompletableFuture<WebSocket> sent = webSocket.join().sendBinary(frame.get(), true);
      if (!sent.isDone() || sent.isCompletedExceptionally()) {
        sent.whenComplete((unused, failure) -> onSent(Optional.ofNullable(failure)));
        return;
      }
      synchronized (this) {
        isSending = false;
      }
    }
  }

  private void onSent(Optional<Throwable> failure) {
    if (failure.isPresent()) {
      onBroken(Failures.unwrap(failure.get()));
      return;
    }
    synchronized (this) {
      isSending = false;
    }
    flush();
  }

  @Override
  public CompletionStage<?> onBinary(WebSocket socket, ByteBuffer fragment, boolean isLast) {
    synchronized (this) {
      silentTicks = 0;
      frameCount++;
      if (phase == Phase.OPENING) {
        phase = Phase.OPEN;
        isDoubtful = false;
      }
    }
    if (isLast && partialFrame.size() == 0) {
      onFrame(fragment);
      return null;
    }
    var bytes = new byte[fragment.remaining()];
    fragment.get(bytes);
    partialFrame.writeBytes(bytes);
    if (isLast) {
      onFrame(ByteBuffer.wrap(partialFrame.toByteArray()));
      partialFrame.reset();
    }
    return null;
  }

  private void onFrame(ByteBuffer frame) {
    while (frame.hasRemaining()) {
      CallRecord received = CallRecord.read(frame);
      Optional<CallQueue.Entry> ended;
      synchronized (this) {
        ended = calls.onRecord(received);
      }
      if (ended.isPresent()) {
        onResponse(ended.get().exchange, ended.get().toResponse(received));
      }
    }
    flush();
    closeIfDrained();
  }

  private void onResponse(Exchange exchange, WireResponse response) {
    // Behind a load balancer, only a new connection can reach another member.
    if (endpoint.onResponse(route.orElseThrow(), response) && ageTicks > 0) {
      stopAccepting();
    }
    exchange.complete(response);
  }

  private void onAbandoned(CallQueue.Entry call, Exchange.Abandonment cause, long framesBefore) {
    boolean wasInFlight;
    synchronized (this) {
      wasInFlight = calls.cancel(call);
    }
    flush();
    if (wasInFlight && cause == Exchange.Abandonment.TIMEOUT && frameCount == framesBefore) {
      onSilence(); // the retry must not wait for a ping
    }
    closeIfDrained();
  }

  private void onSilence() {
    endpoint.onSilence(route.orElseThrow());
    drain();
  }

  private void tick() {
    Runnable action;
    synchronized (this) {
      ageTicks++;
      action = phase == Phase.OPENING ? checkUpgrade() : checkLiveness();
    }
    action.run();
  }

  private Runnable checkUpgrade() {
    if (ageTicks > Route.UPGRADE_TIMEOUT.toSeconds()) {
      return () -> onBroken(new IOException("the upgrade timed out"));
    }
    isDoubtful |= ageTicks > endpoint.dialer.connectTimeout().toSeconds();
    List<Exchange> diverted = isDoubtful ? calls.removeUnsent() : List.of();
    return () -> diverted.forEach(endpoint::send);
  }

  private Runnable checkLiveness() {
    if (calls.isEmpty()) {
      return ++idleTicks > MAX_IDLE_TICKS ? this::drain : () -> {};
    }
    if (++silentTicks == PING_TICKS) {
      calls.ping();
    }
    if (silentTicks < MAX_SILENT_TICKS) {
      return this::flush;
    }
    return () -> {
      endpoint.onSilence(route.orElseThrow());
      close(endpoint::send, new IOException("no response to a ping"));
    };
  }

  /** Closes the socket after the calls in flight. Unsent calls go to its successor. */
  void drain() {
    stopAccepting();
    closeIfDrained();
  }

  private void stopAccepting() {
    List<Exchange> unsent;
    synchronized (this) {
      phase = phase == Phase.CLOSED ? phase : Phase.DRAINING;
      unsent = calls.removeUnsent();
    }
    unsent.forEach(endpoint::send);
  }

  private void closeIfDrained() {
    if (phase != Phase.DRAINING) {
      return;
    }
    synchronized (this) {
      if (calls.isResponseAwaited()) {
        return;
      }
    }
    close(endpoint::send, new IOException("the socket was replaced"));
  }

  @Override
  public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
    onBroken(new IOException("the connection was closed"));
    return null;
  }

  @Override
  public void onError(WebSocket socket, Throwable failure) {
    onBroken(Failures.unwrap(failure));
  }

  private void onBroken(Throwable failure) {
    boolean affectsHttp = Failures.isUnreachable(failure) || failure instanceof SSLException;
    boolean isOpening;
    synchronized (this) {
      isOpening = phase == Phase.OPENING;
      if (isOpening && !affectsHttp) {
        isDoubtful = true;
        retryAtNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(retryDelayMs(failure));
      }
    }
    close(
        isOpening && affectsHttp
            ? unsent -> endpoint.onFailure(route.orElseThrow(), unsent, failure)
            : endpoint::send,
        failure);
  }

  private static long retryDelayMs(Throwable failure) {
    if (failure instanceof WebSocketHandshakeException rejection) {
      int status = rejection.getResponse().statusCode();
      return status == 401 || status == 429 || status >= 500 ? FAILED_RETRY_MS : REJECTED_RETRY_MS;
    }
    return FAILED_RETRY_MS;
  }

  /** Fails the calls in flight, and passes each unsent one to {@code onUnsent}. */
  private void close(Consumer<Exchange> onUnsent, Throwable failure) {
    List<Exchange> unsent;
    List<Exchange> inFlight;
    synchronized (this) {
      if (phase == Phase.CLOSED) {
        return;
      }
      phase = Phase.CLOSED;
      unsent = calls.removeUnsent();
      inFlight = calls.removeInFlight();
    }
    ticker.thenAccept(task -> task.cancel(false));
    webSocket.thenAccept(
        opened -> {
          opened.sendClose(WebSocket.NORMAL_CLOSURE, "");
          opened.abort();
        });
    // Without its cause, which could pass for an alert of the handshake.
    inFlight.forEach(exchange -> exchange.fail(new IOException(Failures.reason(failure))));
    unsent.forEach(onUnsent);
  }
}
