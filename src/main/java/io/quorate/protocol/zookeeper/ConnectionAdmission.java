package io.quorate.protocol.zookeeper;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of connections per address, in total, and awaiting a handshake. Thread-safe.
 *
 * <p>A flood of idle connections cannot lock clients out: beyond {@code maxAwaitingHandshake}, the
 * connection that has waited longest is closed, whereas a real client sends its handshake promptly.
 *
 * @param <C> the connection type
 */
final class ConnectionAdmission<C> {
  private final int maxPerAddress;
  private final int maxTotal;
  private final int maxAwaitingHandshake;
  private final Consumer<C> disconnect;

  // Guarded by this.
  private final Map<Object, Integer> countByAddress = new HashMap<>();
  private final LinkedHashSet<C> awaitingHandshake = new LinkedHashSet<>();
  private int total;

  /**
   * Creates the limiter.
   *
   * @param maxPerAddress 0 for no limit
   * @param disconnect closes a connection; called on another connection's thread
   */
  ConnectionAdmission(
      int maxPerAddress, int maxTotal, int maxAwaitingHandshake, Consumer<C> disconnect) {
    this.maxPerAddress = maxPerAddress;
    this.maxTotal = maxTotal;
    this.maxAwaitingHandshake = maxAwaitingHandshake;
    this.disconnect = disconnect;
  }

  /**
   * Admits a connection if the limits allow. If so, the caller must call {@link #release} when it
   * closes.
   */
  boolean tryAdmit(C connection, InetAddress remoteAddress) {
    C oldest = null;
    synchronized (this) {
      Object address = addressKey(remoteAddress);
      int addressCount = countByAddress.getOrDefault(address, 0);
      if (total >= maxTotal || maxPerAddress > 0 && addressCount >= maxPerAddress) {
        return false;
      }
      total++;
      countByAddress.put(address, addressCount + 1);
      awaitingHandshake.add(connection);
      if (awaitingHandshake.size() > maxAwaitingHandshake) {
        oldest = awaitingHandshake.removeFirst();
      }
    }
    if (oldest != null) {
      disconnect.accept(oldest);
    }
    return true;
  }

  synchronized boolean isFull() {
    return total >= maxTotal;
  }

  /** Records that the client has sent its handshake or a four-letter word. */
  synchronized void onHandshake(C connection) {
    awaitingHandshake.remove(connection);
  }

  synchronized void release(C connection, InetAddress remoteAddress) {
    total--;
    awaitingHandshake.remove(connection);
    countByAddress.computeIfPresent(
        addressKey(remoteAddress), (address, count) -> count == 1 ? null : count - 1);
  }

  /**
   * Returns the key for the per-address limit: an IPv4 address, or the IPv6 /64 prefix that one
   * subscriber controls.
   */
  private static Object addressKey(InetAddress address) {
    return address instanceof Inet6Address
        ? new Prefix(Arrays.copyOf(address.getAddress(), 8))
        : address;
  }

  private record Prefix(byte[] bytes) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Prefix prefix && Arrays.equals(bytes, prefix.bytes);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(bytes);
    }
  }
}
