package io.quorate.client.internal.transport;

import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;

/** Gives each name 2 IP addresses. Both are loopback, so only the {@code Host} header differs. */
public final class TwoIpAddresses implements NameService {
  public static ClusterTransport transport() {
    return new ClusterTransport(false, Map.of(), Optional.empty(), new TwoIpAddresses());
  }

  @Override
  public InetAddress[] lookUp(String host) {
    return new InetAddress[] {InetAddress.getLoopbackAddress(), InetAddress.getLoopbackAddress()};
  }
}
