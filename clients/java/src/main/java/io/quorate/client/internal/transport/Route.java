package io.quorate.client.internal.transport;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * The connection pool and the IP address that a {@link Dialer} has chosen for a request.
 *
 * @param base the member's URL, in which an IP address may replace the host name
 * @param position the number of IP addresses that the dialer had left before
 * @param ipAddressCount the number of the host's IP addresses
 * @param isSubstitute whether an IP address replaces a valid name, also in the {@code Host} header
 */
record Route(
    HttpClient client, String base, long position, int ipAddressCount, boolean isSubstitute) {
  static final Duration UPGRADE_TIMEOUT = Duration.ofSeconds(15);

  private static final int NOT_MODIFIED = 304;

  /**
   * Returns an error if a proxy has rejected or redirected the request, probably because it does
   * not recognize the substitute in the {@code Host} header.
   */
  Optional<IOException> misroutingOf(int status, HeaderLines headers) {
    boolean isRejection = status >= 300 && status < 500 && status != NOT_MODIFIED;
    return isSubstitute && isRejection && headers.isProxied() && !headers.isFromMember()
        ? Optional.of(new IOException("a proxy returned " + status + " for " + base))
        : Optional.empty();
  }

  <T> CompletableFuture<HttpResponse<T>> sendAsync(WireRequest request, BodyHandler<T> handler) {
    return sendAsync(request, BodyPublishers.noBody(), handler);
  }

  <T> CompletableFuture<HttpResponse<T>> sendAsync(
      WireRequest request, BodyPublisher body, BodyHandler<T> handler) {
    HttpRequest.Builder builder =
        HttpRequest.newBuilder(URI.create(base.concat(request.target())))
            .method(request.method(), body)
            .header("User-Agent", "quorate-java");
    setHeaders(request.headers(), builder::setHeader);
    return client.sendAsync(builder.build(), handler);
  }

  CompletableFuture<WebSocket> openSocket(
      String target, Map<String, String> headers, WebSocket.Listener listener) {
    WebSocket.Builder builder = client.newWebSocketBuilder().connectTimeout(UPGRADE_TIMEOUT);
    setHeaders(headers, builder::header);
    return builder.buildAsync(
        URI.create("ws" + base.substring("http".length()) + target), listener);
  }

  private static void setHeaders(Map<String, String> headers, BiConsumer<String, String> setter) {
    headers.forEach(
        (name, value) -> {
          if (!name.equalsIgnoreCase("Host") || allowsHostHeader()) {
            setter.accept(name, value);
          }
        });
  }

  /** Depends on the JDK's property {@code jdk.httpclient.allowRestrictedHeaders}. */
  private static boolean allowsHostHeader() {
    try {
      HttpRequest.newBuilder().header("Host", "localhost");
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}
