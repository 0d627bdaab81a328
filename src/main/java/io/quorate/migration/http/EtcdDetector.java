package io.quorate.migration.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.config.Authority;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.Arrays;

/** Recognizes etcd's addresses in a request that asks for a migration from ZooKeeper. */
final class EtcdDetector {
  private static final int TIMEOUT_MS = 500;
  private static final int MAX_PROBES = 3;
  private static final int MAX_RESPONSE_BYTES = 1_024;

  private EtcdDetector() {}

  /** Returns whether the addresses are URLs, or one of the first serves etcd's {@code /version}. */
  static boolean isEtcd(String addresses) {
    return addresses.contains("://")
        || Arrays.stream(addresses.split(","))
            .limit(MAX_PROBES)
            .anyMatch(EtcdDetector::servesEtcdVersion);
  }

  private static boolean servesEtcdVersion(String address) {
    try (var socket = new Socket()) {
      Authority server = Authority.of(URI.create("//" + address.strip())).orElse(null);
      if (server == null || server.port() < 0) {
        return false;
      }
      socket.connect(new InetSocketAddress(server.host(), server.port()), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      socket
          .getOutputStream()
          .write(
              "GET /version HTTP/1.1\r\nHost: etcd\r\nConnection: close\r\n\r\n"
                  .getBytes(ISO_8859_1));
      byte[] response = socket.getInputStream().readNBytes(MAX_RESPONSE_BYTES);
      return new String(response, ISO_8859_1).contains("\"etcdserver\"");
    } catch (IOException | IllegalArgumentException e) {
      return false; // the migration reports an address that it cannot use
    }
  }
}
