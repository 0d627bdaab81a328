package io.quorate.server.overload;

import io.quorate.server.overload.ClientMemory.Kind;
import java.util.concurrent.ConcurrentHashMap;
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

  /** Clients that hold nothing have no entry. */
  private final ConcurrentHashMap<Holder, Long> heldBytes = new ConcurrentHashMap<>();

  /** The part of {@link #heldBytes} that was charged beyond the fair share. Released first. */
  private final ConcurrentHashMap<Holder, Long> excessBytes = new ConcurrentHashMap<>();

  /** A client has separate shares of the connections, of the watches, and of all buffers. */
  private record Holder(String client, Kind kind) {}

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

  static boolean isFair(long heldBytes, long freeBytes) {
    return freeBytes >= 0 && heldBytes / 2 <= freeBytes;
  }

  /** Returns the part of {@code limitBytes} that {@link #isFair} allows a single client. */
  static long soleShareOf(long limitBytes) {
    return limitBytes / 3 * 2;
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
    return new Share(client, kind);
  }

  long usedBytes() {
    long bytes = 0;
    for (int i = 0; i < portBytes.length(); i++) {
      bytes += portBytes.get(i);
    }
    return bytes;
  }

  /** One connection's usage. {@link #close} releases whatever it still holds. Thread-safe. */
  public class Share implements AutoCloseable {
    final Kind kind;
    private final Holder holder;
    private final AtomicLong shareBytes = new AtomicLong();

    Share(String client, Kind kind) {
      this.kind = kind;
      this.holder = new Holder(client, kind.isBuffer() ? Kind.REQUESTS : kind);
    }

    long clientBytes() {
      return heldBytes.getOrDefault(holder, 0L);
    }

    long clientExcessBytes() {
      return excessBytes.getOrDefault(holder, 0L);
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
      shareBytes.addAndGet(bytes);
      subtract(-bytes);
      return !isWithinLimit();
    }

    /**
     * Whether the client is within its fair share. The port's only user of a kind may take all that
     * is free, and one buffer of any size, so that other protocols cannot stop this one. The size
     * of a message is limited elsewhere.
     */
    public boolean isWithinLimit() {
      long freeBytes = memory.freeBytes(kind);
      return isFair(clientBytes(), freeBytes)
          || portBytes.get(kind.ordinal()) <= shareBytes.get()
              && (kind.isBuffer() || freeBytes >= 0);
    }

    /** Releases at most what the share holds, because a buffer may outlast {@link #close}. */
    public void release(long bytes) {
      subtract(Math.min(bytes, shareBytes.getAndUpdate(held -> Math.max(0, held - bytes))));
    }

    private void subtract(long bytes) {
      if (bytes == 0) {
        return;
      }
      heldBytes.merge(holder, -bytes, (held, added) -> held + added == 0 ? null : held + added);
      portBytes.addAndGet(kind.ordinal(), -bytes);
      memory.add(kind, -bytes);
      if (bytes > 0) {
        excessBytes.computeIfPresent(
            holder, (key, excess) -> excess > bytes ? excess - bytes : null);
      } else if (!isFair(clientBytes(), memory.freeBytes(kind))) {
        addExcess(-bytes);
      }
    }

    /** The excess never exceeds what is held: another thread may have closed the share by now. */
    private void addExcess(long bytes) {
      excessBytes.compute(
          holder,
          (key, excess) -> {
            long sum = excess == null ? bytes : excess + bytes;
            long stillHeld = Math.min(sum, heldBytes.getOrDefault(holder, 0L));
            return stillHeld > 0 ? stillHeld : null;
          });
    }

    /** Logs and counts a stream that ends because it got no memory. */
    public void onStarved() {
      memory.onStreamEnded(holder.client(), "waiting stream");
    }

    public long bytes() {
      return shareBytes.get();
    }

    @Override
    public void close() {
      subtract(shareBytes.getAndSet(0));
    }
  }
}
