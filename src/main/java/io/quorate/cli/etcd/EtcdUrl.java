package io.quorate.cli.etcd;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A listen or peer URL of etcd. Not a {@link java.net.URI}, which rejects the underscores in
 * container names.
 *
 * @param host an IPv6 address keeps its brackets
 */
record EtcdUrl(boolean isTls, String host, int port) {
  private static final Pattern URL =
      Pattern.compile("(https?)://(\\[[0-9a-f:.]+]|[a-z0-9_.-]*):([0-9]{1,5})/?");

  static Optional<EtcdUrl> parse(String text) {
    Matcher parts = URL.matcher(text.strip().toLowerCase(Locale.ROOT));
    int port = parts.matches() ? Integer.parseInt(parts.group(3)) : 0;
    if (port < 1 || port > 65_535) {
      return Optional.empty();
    }
    String host = parts.group(2).isEmpty() ? "0.0.0.0" : parts.group(2);
    return Optional.of(new EtcdUrl(parts.group(1).equals("https"), host, port));
  }

  boolean isLoopback() {
    return host.equals("localhost") || host.equals("[::1]") || host.matches("127(\\.\\d+){3}");
  }

  boolean isWildcard() {
    return host.equals("0.0.0.0") || host.equals("[::]");
  }

  /** Whether a listener on this URL serves the clients of {@code other}. */
  boolean accepts(EtcdUrl other) {
    boolean isHostServed =
        isWildcard() || host.equals(other.host) || isLoopback() && other.isLoopback();
    return isHostServed && port == other.port && isTls == other.isTls;
  }

  /** Whether one process cannot bind both addresses. */
  boolean overlaps(EtcdUrl other) {
    return port == other.port && (host.equals(other.host) || isWildcard() || other.isWildcard());
  }

  String address() {
    return host + ":" + port;
  }

  @Override
  public String toString() {
    return (isTls ? "https://" : "http://") + address();
  }
}
