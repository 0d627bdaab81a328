package io.quorate.server.overload;

import io.quorate.server.overload.ClientMemory.Kind;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Divides the {@link ClientMemory} among the clients of a port. Thread-safe.
 *
 * <p>A client may hold at most twice the bytes that remain free, which is 2/3 of the limit if it is
 * the only user. So one client cannot starve the others, however many connections it opens. Source:
 * Choudhury and Hahne, "Dynamic queue length thresholds", 1998.
 */
public final class FairShares {
  private final ClientMemory memory;

  /** The usage of this port, by kind. */
  private final AtomicLongArray portBytes = new AtomicLongArray(Kind.values().length);

  /** Usage of each client that has open shares. */
  private final ConcurrentHashMap<String, ClientUsage> clients = new ConcurrentHashMap<>();

  /** The totals for all connections of one client. */
  private static final class ClientUsage {
    final AtomicLong bufferBytes = new AtomicLong();
    final AtomicLong connectionBytes = new AtomicLong();
    final AtomicLong watchBytes = new AtomicLong();

    /** Number of open shares. Changed only inside the map's {@code compute} methods. */
    int shareCount;
  }

  public FairShares(ClientMemory memory) {
    this.memory = memory;
  }

  /**
   * Returns whether a rejection means overload. Clients at their fair shares always leave something
   * free; it takes 8 of them to leave this little.
   */
  public static boolean isExhausted(long free, long used) {
    return free <= used / 16;
  }

  public ClientMemory memory() {
    return memory;
  }

  /**
   * Creates an empty share for one connection.
   *
   * @param client see {@link io.quorate.security.auth.ClientName}
   */
  public Share newShare(String client, Kind kind) {
    ClientUsage usage =
        clients.compute(
            client,
            (name, existing) -> {
              ClientUsage counted = existing == null ? new ClientUsage() : existing;
              counted.shareCount++;
              return counted;
            });
    AtomicLong clientBytes =
        switch (kind) {
          case CONNECTIONS -> usage.connectionBytes;
          case WATCHES -> usage.watchBytes;
          case REQUESTS, RESPONSES, EVENTS -> usage.bufferBytes;
        };
    return new Share(client, kind, clientBytes);
  }

  /** One connection's usage. {@link #close} releases whatever it still holds. Thread-safe. */
  public final class Share implements AutoCloseable {
    private final String client;
    private final Kind kind;
    private final AtomicLong clientBytes;
    private final AtomicLong shareBytes = new AtomicLong();
    private final AtomicBoolean closed = new AtomicBoolean();

    private Share(String client, Kind kind, AtomicLong clientBytes) {
      this.client = client;
      this.kind = kind;
      this.clientBytes = clientBytes;
    }

    /** Acquires the bytes if the share stays {@linkplain #isWithinLimit within its limit}. */
    public boolean tryAcquire(long bytes) {
      if (charge(bytes)) {
        release(bytes);
        return false;
      }
      return true;
    }

    /**
     * Charges bytes that are already allocated, even if they do not fit.
     *
     * @return whether the share is over its limit afterwards; see {@link #isWithinLimit}
     */
    public boolean charge(long bytes) {
      release(-bytes);
      return !isWithinLimit();
    }

    /**
     * Whether the client is within its fair share. The port's only user of a kind may take all that
     * is free, and one buffer of any size, so that other protocols cannot stop this one. The size
     * of a message is limited elsewhere.
     */
    public boolean isWithinLimit() {
      long freeBytes = memory.freeBytes(kind);
      return freeBytes >= 0 && clientBytes.get() / 2 <= freeBytes
          || portBytes.get(kind.ordinal()) <= shareBytes.get()
              && (kind.isBuffer() || freeBytes >= 0);
    }

    public void release(long bytes) {
      shareBytes.addAndGet(-bytes);
      subtract(bytes);
    }

    private void subtract(long bytes) {
      clientBytes.addAndGet(-bytes);
      portBytes.addAndGet(kind.ordinal(), -bytes);
      memory.add(kind, -bytes);
    }

    public long bytes() {
      return shareBytes.get();
    }

    @Override
    public void close() {
      subtract(shareBytes.getAndSet(0));
      if (closed.compareAndSet(false, true)) {
        clients.computeIfPresent(client, (key, usage) -> --usage.shareCount == 0 ? null : usage);
      }
    }
  }
}
