package io.quorate.client.internal.transport;

import io.quorate.client.internal.support.DaemonThreads;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The connections to one address: a {@link CallSocket}, and a pool for HTTP. Chooses the envelope
 * of each request, and replaces connections that have gone silent. Thread-safe.
 *
 * <p>HTTP requests and upgrades start on the endpoint's own thread, because a DNS lookup ignores
 * interrupts and timeouts. A call on an open socket is written by its caller.
 */
final class Endpoint {
  private static final int NO_CONTENT = 204;
  private static final int UNAVAILABLE = 503;

  final ScheduledExecutorService executor = DaemonThreads.scheduler("quorate-endpoint");
  final Dialer dialer;

  private final boolean usesCallSocket;
  private final Map<String, String> clientHeaders;

  /** Written under the lock of this. */
  private volatile Optional<CallSocket> socket = Optional.empty();

  Endpoint(Dialer dialer, boolean usesCallSocket, Map<String, String> clientHeaders) {
    this.dialer = dialer;
    this.usesCallSocket = usesCallSocket;
    this.clientHeaders = clientHeaders;
  }

  /** Sends a request, or one that a connection has returned unsent. */
  void send(Exchange exchange) {
    if (exchange.response.isDone()) {
      return;
    }
    if (usesCallSocket && exchange.request.isCall() && socketFor(exchange).offer(exchange)) {
      return;
    }
    withRoute(route -> new HttpAttempt(this, route, exchange).start(), exchange::fail);
  }

  private CallSocket socketFor(Exchange exchange) {
    Optional<CallSocket> seen = socket;
    if (seen.isPresent() && !seen.get().needsSuccessor()) {
      return seen.get();
    }
    synchronized (this) {
      if (socket.isEmpty() || socket.get().needsSuccessor()) {
        boolean isDoubtful = socket.filter(CallSocket::isDoubtful).isPresent();
        socket = Optional.of(new CallSocket(this, upgradeHeaders(exchange.request), isDoubtful));
      }
      return socket.get();
    }
  }

  /** Returns the client's own headers, with the credentials of {@code request}. */
  private Map<String, String> upgradeHeaders(WireRequest request) {
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    headers.putAll(clientHeaders);
    headers.put(WireRequest.AUTHORIZATION, "");
    headers.replaceAll((name, value) -> request.headers().get(name));
    headers.values().removeIf(value -> value == null);
    return headers;
  }

  /**
   * Starts a stream or a WebSocket. Cancelling the returned future cancels that of {@code start}.
   */
  <T> CompletableFuture<T> open(Function<Route, CompletableFuture<T>> start) {
    var result = new CompletableFuture<T>();
    withRoute(
        route -> {
          CompletableFuture<T> started = start.apply(route);
          started.whenComplete(
              (value, failure) -> {
                if (failure == null) {
                  onOpened(route, value, result);
                  return;
                }
                if (Failures.isUnreachable(Failures.unwrap(failure))) {
                  dialer.skip(route);
                }
                result.completeExceptionally(failure);
              });
          result.whenComplete(
              (value, failure) -> {
                if (result.isCancelled()) {
                  started.cancel(true);
                }
              });
        },
        result::completeExceptionally);
    return result;
  }

  private <T> void onOpened(Route route, T opened, CompletableFuture<T> result) {
    Optional<IOException> misrouting =
        opened instanceof HttpResponse<?> response
            ? route.misroutingOf(response.statusCode(), HeaderLines.of(response.headers()))
            : Optional.empty();
    if (misrouting.isPresent()) {
      dialer.skip(route);
      result.completeExceptionally(misrouting.get());
    } else {
      result.complete(opened);
    }
  }

  /** Runs {@code action} on the endpoint's thread. */
  void withRoute(Consumer<Route> action, Consumer<Throwable> onFailure) {
    executor.execute(
        () -> {
          try {
            action.accept(dialer.route());
          } catch (IOException | RuntimeException | LinkageError e) { // also of a proxy selector
            onFailure.accept(e);
          }
        });
  }

  /**
   * Leaves the IP address. Tries the next one at once if it is unreachable, and otherwise fails.
   */
  void onFailure(Route route, Exchange exchange, Throwable failure) {
    boolean isUnreachable = !exchange.isSent() && Failures.isUnreachable(failure);
    dialer.skip(route);
    if (isUnreachable && exchange.unreachableCount.incrementAndGet() < route.ipAddressCount()) {
      send(exchange);
    } else {
      exchange.fail(failure);
    }
  }

  /**
   * Leaves the IP address of an unavailable member, and one at which a proxy does not recognize the
   * {@code Host} header. Returns whether a new connection may reach a better member.
   */
  boolean onResponse(Route route, WireResponse response) {
    dialer.resolver.onResponse();
    boolean isUnavailable = response.status() == UNAVAILABLE && !response.headers().isProxied();
    boolean isMisrouted =
        route.isSubstitute()
            && response.status() != NO_CONTENT
            && response.headers().isProxied()
            && !response.headers().isFromMember();
    if (isUnavailable || isMisrouted) {
      dialer.skip(route);
    }
    return isUnavailable;
  }

  /** Replaces all connections, because whatever has silenced one probably affects the others. */
  void onSilence(Route route) {
    dialer.skip(route);
    executor.execute(
        () -> {
          if (dialer.isCurrent(route)) {
            dialer.release();
          }
        });
    socket.filter(current -> current.usesPoolOf(route)).ifPresent(CallSocket::drain);
  }

  /** Gives later requests new connections. The present ones close when their requests end. */
  void release() {
    executor.execute(dialer::release);
    socket.ifPresent(CallSocket::drain);
  }
}
