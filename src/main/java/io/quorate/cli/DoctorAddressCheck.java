package io.quorate.cli;

import io.quorate.config.LoopbackAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.function.BiConsumer;
import tools.jackson.databind.JsonNode;

/** The check of {@code doctor} for an advertised client address at which nobody listens. */
final class DoctorAddressCheck {
  private static final int CONNECT_TIMEOUT_MS = 2_000;

  private DoctorAddressCheck() {}

  /**
   * @param member an element of the members in {@code GET /cluster}
   * @param isLocal whether the command reaches the cluster over loopback
   * @param reporter receives each finding and its remedy
   * @return false if this machine cannot resolve or reach an address, which clients may still do
   */
  static boolean run(JsonNode member, boolean isLocal, BiConsumer<String, String> reporter) {
    JsonNode addresses = member.path("addresses");
    for (String protocol : List.of("http", "zookeeper", "etcd")) {
      String address = addresses.path(protocol).asString("");
      if (!address.matches(".+:[1-9]\\d{0,4}")
          || !isMeantForThisMachine(address, addresses.path("replication").asString(""), isLocal)) {
        continue;
      }
      int colon = address.lastIndexOf(':');
      try (var socket = new Socket()) {
        socket.connect(
            new InetSocketAddress(
                address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
            CONNECT_TIMEOUT_MS);
      } catch (ConnectException refused) {
        reporter.accept(
            "member %s advertises the %s address %s, which refuses connections"
                .formatted(member.path("id"), protocol, address),
            "set quorate.advertise to the host at which clients reach it"
                + (protocol.equals("etcd") ? ", or quorate.etcd.advertise-urls to the URLs" : "")
                + ", and check quorate.listen");
      } catch (IOException unreachable) {
        return false;
      }
    }
    return true;
  }

  /**
   * A loopback address is valid only on the member's machine. A single member without a configured
   * address reports localhost, also if it is behind a port mapping.
   */
  private static boolean isMeantForThisMachine(
      String address, String replication, boolean isLocal) {
    if (!LoopbackAddress.matches(address)) {
      return true;
    }
    return isLocal
        && (replication.isEmpty()
            ? !address.startsWith("localhost:")
            : LoopbackAddress.matches(replication));
  }
}
