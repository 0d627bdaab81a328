package io.quorate.server.overload;

import io.quorate.server.overload.ClientMemory.Kind;

/**
 * The {@link FairShares} of HTTP and etcd clients, with reserves for urgent requests, for small
 * clients and for the delivery of events. A client is an identity, or else an address, so it may be
 * a whole fleet.
 *
 * <p>Each request, connection or stream has an {@link Account}, reserves bytes before allocating
 * them, and releases them when they become garbage. If a reservation fails, the caller rejects the
 * request (HTTP 429), postpones reading, or drops data that it can fetch again. Thread-safe.
 */
public final class ClientMemoryBudget {
  /** A stream whose client reads nothing for this long is closed if others need its memory. */
  public static final int MAX_STALL_SECONDS = 10;

  /** A stream that has waited this long for memory ends with an error. */
  public static final int MAX_DELIVERY_DELAY_SECONDS = 30;

  /** A small client holds at most this part of the heap: 16 KB of 512 MB. */
  private static final int SMALL_CLIENT_DIVISOR = 32_768;

  /** A client that holds at most this part of the heap may exceed its share once. */
  private static final int LOW_USAGE_DIVISOR = 256;

  private final ClientMemory memory;
  private final FairShares shares;

  public ClientMemoryBudget(ClientMemory memory) {
    this.memory = memory;
    this.shares = new FairShares(memory);
  }

  public static ClientMemoryBudget ofHeap(long heapBytes) {
    return new ClientMemoryBudget(new ClientMemory(heapBytes));
  }

  public ClientMemory memory() {
    return memory;
  }

  /** Opens an account for {@code client}. An account uses no budget until it reserves bytes. */
  public Account open(String client, Kind kind) {
    return new Account(client, kind);
  }

  /** Returns the bytes that all accounts have reserved. */
  public long usedBytes() {
    return shares.usedBytes();
  }

  /** The bytes reserved for one request, connection or stream. */
  public final class Account extends FairShares.Share {
    private Account(String client, Kind kind) {
      shares.super(client, kind);
    }

    /** Reserves bytes for an {@link RequestClass#ORDINARY} request. */
    public boolean tryReserve(long bytes) {
      return tryReserve(bytes, RequestClass.ORDINARY);
    }

    /**
     * Reserves {@code bytes}, all or nothing. The only reservation may exceed the total limit,
     * because the size of a single request is limited elsewhere.
     */
    public boolean tryReserve(long bytes, RequestClass requestClass) {
      synchronized (shares) {
        if ((usedBytes() == 0 && requestClass != RequestClass.DELIVERY)
            || fits(bytes, requestClass)) {
          charge(bytes);
          return true;
        }
      }
      return reject(requestClass);
    }

    /** Returns whether {@code bytes} more would currently be within the client's fair share. */
    public boolean hasCapacityFor(long bytes) {
      return FairShares.isFair(clientBytes() + bytes, memory.freeBytes(kind) - bytes);
    }

    /**
     * Returns the most that an ordinary request could add to this account if the member had no
     * other request, connection or watch. Waiting cannot make a larger reservation succeed.
     */
    public long idleCapacityBytes() {
      long limitBytes = memory.idlePayloadLimitBytes();
      return (isLowUsage(bytes()) ? limitBytes : FairShares.soleShareOf(limitBytes)) - bytes();
    }

    /** Returns whether an open stream may send its next messages. */
    public boolean canDeliver(long bytes) {
      return fits(bytes, RequestClass.DELIVERY) || reject(RequestClass.DELIVERY);
    }

    private boolean fits(long bytes, RequestClass requestClass) {
      long heldBytes = clientBytes();
      boolean isSmall = heldBytes + bytes <= memory.heapBytes() / SMALL_CLIENT_DIVISOR;
      // Other clients shrink a share after it was used. That must not stop events and heartbeats.
      long countedBytes = requestClass.isUrgent() ? clientExcessBytes() : heldBytes;
      boolean isLow = isLowUsage(countedBytes);
      long freeBytes =
          kind.isBuffer() ? memory.freePayloadBytes(requestClass, isSmall) : memory.freeBytes(kind);
      return FairShares.isFair(isLow ? 0 : heldBytes + bytes, freeBytes - bytes)
          && (requestClass != RequestClass.DELIVERY || memory.hasCapacityForDelivery());
    }

    private boolean isLowUsage(long heldBytes) {
      return heldBytes <= memory.heapBytes() / LOW_USAGE_DIVISOR;
    }

    /**
     * Returns false. Has stalled streams closed if a stream waits, or if events hold much memory.
     */
    private boolean reject(RequestClass requestClass) {
      if (requestClass == RequestClass.DELIVERY
          || (kind.isBuffer() && memory.usedBytes(Kind.EVENTS) > memory.payloadLimitBytes() / 16)) {
        memory.reclaim();
      }
      return false;
    }
  }
}
