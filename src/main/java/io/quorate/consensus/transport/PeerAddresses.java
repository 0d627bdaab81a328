package io.quorate.consensus.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.Optional;

/** Parses replication addresses of the form {@code host:port}. */
public final class PeerAddresses {
  private PeerAddresses() {}

  /**
   * Parses and resolves an address.
   *
   * @throws IllegalArgumentException if it is not of the form {@code host:port}
   */
  static InetSocketAddress parse(String address) {
    return new InetSocketAddress(hostOf(address), portOf(address));
  }

  /** Returns the resolved address if it belongs to this host and its port is free. */
  public static Optional<InetSocketAddress> ifBindable(String address) {
    InetSocketAddress resolved = parse(address);
    try (var socket = new ServerSocket()) {
      socket.bind(resolved);
      return Optional.of(resolved);
    } catch (IOException unavailable) {
      return Optional.empty();
    }
  }

  static String hostOf(String address) {
    int colon = address.lastIndexOf(':');
    if (colon < 1) {
      throw new IllegalArgumentException(
          "A replication address must be host:port, but is " + address);
    }
    String host = address.substring(0, colon);
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }

  private static int portOf(String address) {
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  /**
   * Returns whether the host is a loopback address. A name that does not resolve counts as remote.
   */
  public static boolean isLoopback(String address) {
    try {
      return InetAddress.getByName(hostOf(address)).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }
}
