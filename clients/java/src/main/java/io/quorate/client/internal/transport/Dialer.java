package io.quorate.client.internal.transport;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * Owns the {@link HttpClient} of one address, and chooses among the IP addresses of its host.
 * Confined to the thread of its {@link Endpoint}, except where noted.
 *
 * <p>{@code HttpClient} connects only to a name's first IP address. The others replace the name in
 * the URL, and the name remains the TLS server name, against which the certificate is verified.
 */
final class Dialer {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  final HostResolver resolver;

  private final Address address;
  private final Supplier<Optional<SSLContext>> tls;

  /** Selects an IP address, modulo their number. */
  private final AtomicLong position = new AtomicLong();

  private Optional<HttpClient> client = Optional.empty();

  /**
   * @param tls returns empty for the JVM's default context
   */
  Dialer(Address address, Supplier<Optional<SSLContext>> tls, NameService nameService) {
    this.address = address;
    this.tls = tls;
    this.resolver = new HostResolver(address, nameService);
  }

  /** Includes the TLS handshake. */
  Duration connectTimeout() {
    return address.isHttps() ? CONNECT_TIMEOUT.multipliedBy(2) : CONNECT_TIMEOUT;
  }

  /** Resolves the host for each request, because a container may restart with a new IP address. */
  Route route() throws IOException {
    boolean isValidName = address.uri("").getHost() != null;
    if (!isValidName && address.isHttps()) {
      throw new ConnectException(
          "a host name with an underscore cannot be verified against a certificate, so use a"
              + " network alias without one, or an IP address: "
              + address.host());
    }
    // An OutOfMemoryError on its I/O thread terminates an HttpClient.
    if (client.isEmpty() || client.get().isTerminated()) {
      client = Optional.of(newClient());
    }
    long current = position.get();
    if (isValidName && isProxied(client.get())) {
      return new Route(client.get(), address.base(), current, 1, false);
    }
    HostResolver.Resolution resolution = resolver.resolve();
    List<InetAddress> all = resolution.addresses();
    int index = (int) (current % all.size());
    boolean isSubstitute = isValidName && (index > 0 || resolution.isStale());
    String base = isSubstitute || !isValidName ? address.baseAt(all.get(index)) : address.base();
    return new Route(client.get(), base, current, all.size(), isSubstitute);
  }

  /** Moves on to the next IP address, unless another request already has. Thread-safe. */
  void skip(Route route) {
    skip(route.position());
  }

  private void skip(long failed) {
    position.compareAndSet(failed, failed + 1);
  }

  /** Returns an action that skips the IP address that is now current. Thread-safe. */
  Runnable skipAction() {
    long current = position.get();
    return () -> skip(current);
  }

  boolean isCurrent(Route route) {
    return client.isPresent() && client.get().equals(route.client());
  }

  /** Gives later requests new connections. The present ones close when their requests end. */
  void release() {
    client.ifPresent(HttpClient::shutdown);
    client = Optional.empty();
  }

  /** Like {@code HttpClient}, considers only the first proxy, and only an HTTP proxy. */
  private boolean isProxied(HttpClient http) {
    List<Proxy> proxies = http.proxy().orElseThrow().select(address.uri("/"));
    return !proxies.isEmpty() && proxies.getFirst().type() == Proxy.Type.HTTP;
  }

  private HttpClient newClient() throws IOException {
    ProxySelector proxies =
        Objects.requireNonNullElse(ProxySelector.getDefault(), HttpClient.Builder.NO_PROXY);
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(connectTimeout())
            .executor(Runnable::run) // the I/O thread wakes a caller directly
            .proxy(new HostProxySelector(proxies, address));
    if (!address.isHttps()) {
      return builder.sslContext(new UnusedTlsContext()).sslParameters(new SSLParameters()).build();
    }
    SSLContext context = tlsContext();
    SSLParameters parameters = context.getDefaultSSLParameters();
    if (!address.hasIpAddress()) {
      String name = address.host().replaceFirst("\\.$", "");
      parameters.setServerNames(List.of(new SNIHostName(name)));
      context = new HostTlsContext(context, name);
    }
    return builder.sslContext(context).sslParameters(parameters).build();
  }

  private SSLContext tlsContext() throws IOException {
    Optional<SSLContext> configured = tls.get();
    try {
      return configured.isPresent() ? configured.get() : SSLContext.getDefault();
    } catch (NoSuchAlgorithmException e) {
      throw new IOException("the JVM's default TLS context cannot be loaded", e);
    }
  }
}
