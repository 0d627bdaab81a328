package io.quorate.client.internal.retry;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;

/**
 * Issues sequenced idempotency keys, {@code qseq1.CLIENT.NUMBER.OPEN.RANDOM}, as specified in
 * {@code clients/RULES.md}. A key lists the writes of its client ID that are still in flight, and
 * so lets the members forget the results of all others (Raft thesis, section 6.3). Thread-safe.
 */
public final class IdempotencyKeys {
  static final int MAX_IN_FLIGHT = 16;

  private static final long MAX_NUMBER = 0xffff_ffff_ffffL;
  private static final long MAX_DISTANCE = 0xffff_ffffL;
  private static final int CLIENT_ID_BYTES = 12;
  private static final int RANDOM_BYTES = 8;

  /** Reads the operating system's source, so that clones of a process get different values. */
  private static final SecureRandom RANDOM = new SecureRandom();

  private final long maxNumber;
  private final long maxDistance;

  /** The client IDs that issue keys. A retired one is replaced in its slot. Guarded by this. */
  private final List<ClientId> slots = new ArrayList<>();

  /** The slots whose client ID has {@link #MAX_IN_FLIGHT} writes in flight. Guarded by this. */
  private final BitSet fullSlots = new BitSet();

  /** The key of a write in flight. Its caller must {@link #finish} or {@link #replace} it once. */
  record Key(String header, ClientId clientId, long number) {}

  public IdempotencyKeys() {
    this(MAX_NUMBER, MAX_DISTANCE);
  }

  /** Lowers the limits of a key's numbers. For tests. */
  IdempotencyKeys(long maxNumber, long maxDistance) {
    this.maxNumber = maxNumber;
    this.maxDistance = maxDistance;
  }

  /** Returns the key of a new write. */
  Key begin() {
    String random = randomHex(RANDOM_BYTES);
    synchronized (this) {
      int slot = fullSlots.nextClearBit(0);
      if (slot == slots.size()) {
        slots.add(new ClientId(slot));
      } else if (slots.get(slot).exceeds(maxNumber, maxDistance)) {
        slots.set(slot, new ClientId(slot));
      }
      return issue(slot, random);
    }
  }

  /** Retires the client ID of a key that got {@code KEYSTALE}. */
  synchronized void retire(Key stale) {
    int slot = stale.clientId().slot;
    slots.set(slot, new ClientId(slot));
    fullSlots.clear(slot);
  }

  /** Retires the client ID of a stale key, and returns the first key of a new client ID. */
  synchronized Key replace(Key stale) {
    retire(stale);
    return issue(stale.clientId().slot, randomHex(RANDOM_BYTES));
  }

  /** Records that the write will not be sent again. */
  synchronized void finish(Key key) {
    ClientId clientId = key.clientId();
    clientId.finish(key.number());
    if (slots.get(clientId.slot).equals(clientId)) {
      fullSlots.clear(clientId.slot);
    }
  }

  private Key issue(int slot, String random) {
    ClientId clientId = slots.get(slot);
    Key key = clientId.issue(random);
    fullSlots.set(slot, clientId.inFlightCount == MAX_IN_FLIGHT);
    return key;
  }

  private static String randomHex(int byteCount) {
    var bytes = new byte[byteCount];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** A client ID and its writes in flight. Guarded by the {@link IdempotencyKeys} that owns it. */
  static final class ClientId {
    private final int slot;
    private final String prefix = "qseq1." + randomHex(CLIENT_ID_BYTES) + ".";

    /** The first {@link #inFlightCount} elements are the numbers in flight, ascending. */
    private final long[] inFlight = new long[MAX_IN_FLIGHT];

    private int inFlightCount;
    private long nextNumber = 1;

    private ClientId(int slot) {
      this.slot = slot;
    }

    private boolean exceeds(long maxNumber, long maxDistance) {
      return nextNumber > maxNumber
          || (inFlightCount > 0 && nextNumber - inFlight[0] > maxDistance);
    }

    private Key issue(String random) {
      long number = nextNumber++;
      var header = new StringBuilder(96).append(prefix).append(Long.toHexString(number));
      header.append('.');
      for (int i = inFlightCount - 1; i >= 0; i--) {
        header.append(Long.toHexString(number - inFlight[i])).append(i > 0 ? "-" : "");
      }
      inFlight[inFlightCount++] = number;
      return new Key(header.append('.').append(random).toString(), this, number);
    }

    private void finish(long number) {
      int index = 0;
      while (inFlight[index] != number) {
        index++;
      }
      inFlightCount--;
      System.arraycopy(inFlight, index + 1, inFlight, index, inFlightCount - index);
    }
  }
}
