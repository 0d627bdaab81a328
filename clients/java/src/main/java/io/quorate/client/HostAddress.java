package io.quorate.client;

import io.quorate.client.internal.retry.ConnectionTracker;
import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.support.Json;
import io.quorate.client.internal.transport.Failures;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;

/**
 * Finds the address at which other hosts reach this one. It is the one that a member sees, also
 * behind NAT, unless that is recognizably a proxy's.
 */
final class HostAddress {
  /** Any port selects the same route. */
  private static final int PORT = 9;

  private HostAddress() {}

  static String find(ClusterClient cluster) {
    Response identity =
        cluster.execute(
            Request.of("GET", "/identity")
                .with("consistency", "local")
                .accept(ErrorCode.NOAUTH, ErrorCode.AUTHFAILED));
    Optional<String> seen = seenByMember(identity);
    ConnectionTracker tracker = cluster.connectionTracker();
    String member = tracker.addresses().get(tracker.currentMember()).base();
    try {
      Optional<InetAddress> own = seen.flatMap(HostAddress::ifOwn);
      if (own.isPresent() && !own.get().isLoopbackAddress()) {
        return seen.orElseThrow();
      }
      String host = URI.create(member).toURL().getHost();
      boolean isProxied = identity.headers().firstValue("Quorate-Warning").isPresent();
      if (seen.isPresent() && !isProxied && !isProxyAddress(seen.get(), host)) {
        tracker.log(
            Level.WARNING,
            "The member sees an address that is not this host's; using it, as for NAT: address=%s; if it is a load balancer's, specify the address"
                .formatted(seen.get()));
        return seen.get();
      }
      // A loopback address may also be that of a proxy on the member's host.
      InetAddress local = sourceFor(InetAddress.getByName(host));
      String address = local.getHostAddress().replaceFirst("%.*", "");
      if ((own.isPresent() || seen.isEmpty()) && local.isLoopbackAddress()) {
        String loopback = seen.orElse(address);
        tracker.log(
            Level.WARNING,
            "Publishing a loopback address, which only this host can reach: address=%s; for clients on other hosts, specify the address"
                .formatted(loopback));
        return loopback;
      }
      seen.ifPresent(
          other ->
              tracker.log(
                  Level.WARNING,
                  "The member sees a proxy; using this host's own address: address=%s, seen=%s; if clients cannot reach it, specify the address"
                      .formatted(address, other)));
      return address;
    } catch (IOException e) {
      throw Errors.notApplied(
          ErrorCode.CONNECTIONLOSS,
          "cannot find this host's address on the route to %s: %s; specify the address"
              .formatted(member, Failures.reason(e)));
    }
  }

  /** Whether {@code seen} is on the member's loopback, or is an address of the dialed host. */
  static boolean isProxyAddress(String seen, String dialedHost) {
    try {
      InetAddress address = InetAddress.getByName(seen);
      return address.isLoopbackAddress()
          || List.of(InetAddress.getAllByName(dialedHost)).contains(address);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static Optional<String> seenByMember(Response response) {
    return response.isSuccess()
        ? Json.strings(response.field("identities")).stream()
            .filter(identity -> identity.startsWith("ip:"))
            .map(identity -> identity.substring("ip:".length()))
            .findFirst()
        : Optional.empty();
  }

  private static Optional<InetAddress> ifOwn(String ip) {
    try {
      InetAddress address = InetAddress.getByName(ip);
      return Optional.of(sourceFor(address)).filter(address::equals);
    } catch (IOException e) {
      return Optional.empty(); // This host has no route to it.
    }
  }

  /** Connecting a UDP socket selects a route and sends nothing. */
  private static InetAddress sourceFor(InetAddress destination) throws SocketException {
    try (var socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(destination, PORT));
      return socket.getLocalAddress();
    }
  }
}
