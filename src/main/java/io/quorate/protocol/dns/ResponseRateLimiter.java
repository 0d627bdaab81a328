package io.quorate.protocol.dns;

import io.quorate.server.Clock;
import java.net.InetAddress;
import java.util.Arrays;

/**
 * Limits the UDP response bytes per network, and thus the traffic that forged queries can direct at
 * a victim. Networks are hashed to a fixed number of counters, so forged sources take no memory.
 * Not thread-safe.
 */
final class ResponseRateLimiter {
  static final int MAX_BYTES_PER_SECOND = 1 << 20;

  private final int[] sentBytes = new int[1024];
  private final Clock clock;
  private long currentSecond;

  ResponseRateLimiter(Clock clock) {
    this.clock = clock;
  }

  boolean hasCapacityFor(InetAddress client) {
    long second = clock.monotonicMs() / 1000;
    if (second != currentSecond) {
      currentSecond = second;
      Arrays.fill(sentBytes, 0);
    }
    return sentBytes[indexOf(client)] < MAX_BYTES_PER_SECOND;
  }

  void charge(InetAddress client, int bytes) {
    sentBytes[indexOf(client)] += bytes;
  }

  /** A network is a /24 in IPv4 and a /56 in IPv6. */
  private int indexOf(InetAddress client) {
    byte[] address = client.getAddress();
    byte[] network = Arrays.copyOf(address, address.length == 4 ? 3 : 7);
    return Math.floorMod(Arrays.hashCode(network), sentBytes.length);
  }
}
