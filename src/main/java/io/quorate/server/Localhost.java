package io.quorate.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dual-stack support for {@code localhost}. Many systems resolve it to {@code ::1} first, and
 * ZooKeeper's Java client picks an address at random, so a port bound to {@code 127.0.0.1} is also
 * bound to {@code ::1}.
 */
public final class Localhost {
  /**
   * The IPv4 loopback address. ACLs and limits also use it for clients that connect from {@code
   * ::1}.
   */
  public static final InetAddress IPV4 = address(127, 0, 0, 1);

  private static final InetAddress IPV6 = address(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);
  private static final Logger LOG = LoggerFactory.getLogger(Localhost.class);

  private Localhost() {}

  private static InetAddress address(int... octets) {
    byte[] bytes = new byte[octets.length];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) octets[i];
    }
    try {
      return InetAddress.getByAddress("localhost", bytes);
    } catch (UnknownHostException e) {
      throw new UncheckedIOException("an IP address must have 4 or 16 bytes", e);
    }
  }

  /** Whether a result of {@link InetAddress#getHostAddress} is {@code 127.0.0.1} or {@code ::1}. */
  public static boolean isAddress(String address) {
    return address.equals(IPV4.getHostAddress()) || address.equals(IPV6.getHostAddress());
  }

  /** Returns the address to bind in addition to {@code bindAddress}, if any. */
  public static Optional<InetAddress> additionalBindAddress(InetAddress bindAddress) {
    return bindAddress.equals(IPV4) && isIpv6Available() ? Optional.of(IPV6) : Optional.empty();
  }

  private static boolean isIpv6Available() {
    try {
      return !Boolean.getBoolean("java.net.preferIPv4Stack")
          && NetworkInterface.getByInetAddress(IPV6) != null;
    } catch (IOException e) {
      return false;
    }
  }

  /** Logs that a port could not be bound to {@code ::1}. */
  public static void warnIpv6BindFailed(int port, Throwable cause) {
    LOG.warn(
        "Listening on 127.0.0.1 but failed to bind ::1: port={}, cause={}. Clients that connect to"
            + " localhost may reach another process.",
        port,
        cause.getMessage());
  }

  /**
   * Returns the address that identifies a client: {@code ::1} maps to {@code 127.0.0.1} if the port
   * is bound to that address.
   *
   * @param bindAddress the configured address of the port
   */
  public static InetAddress clientAddress(InetAddress remote, String bindAddress) {
    return remote instanceof Inet6Address
            && remote.isLoopbackAddress()
            && IPV4.getHostAddress().equals(bindAddress)
        ? IPV4
        : remote;
  }

  /**
   * As {@link #clientAddress(InetAddress, String)}, for addresses in the format of {@link
   * InetAddress#getHostAddress}.
   */
  public static String clientAddress(String remote, String bindAddress) {
    return remote.equals(IPV6.getHostAddress()) && IPV4.getHostAddress().equals(bindAddress)
        ? bindAddress
        : remote;
  }
}
