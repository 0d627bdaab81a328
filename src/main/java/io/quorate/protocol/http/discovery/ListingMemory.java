package io.quorate.protocol.http.discovery;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.server.overload.ClientMemoryBudget;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Keeps the listings that are being built within the free client memory, because the number of
 * instances has no other limit. They are not charged to their clients: a charge of that size would
 * get small requests rejected. Thread-safe.
 */
final class ListingMemory {
  /** A smaller listing reserves nothing. */
  private static final long STEP_BYTES = 256 << 10;

  /** The objects of an instance, with the field names in its JSON. */
  private static final int INSTANCE_BYTES = 1_000;

  /** The objects of a metadata entry, with the prefix of its Prometheus label. */
  private static final int ENTRY_BYTES = 250;

  /** Jackson collects the JSON in chunks, and then copies them to one array. */
  private static final int JSON_COPIES = 2;

  private final ClientMemoryBudget budget;
  private final AtomicLong totalBytes = new AtomicLong();

  ListingMemory(ClientMemoryBudget budget) {
    this.budget = budget;
  }

  Reservation newReservation() {
    return new Reservation();
  }

  /** The memory of one listing. Not thread-safe. */
  final class Reservation implements AutoCloseable {
    private long neededBytes;
    private long reservedBytes;

    private Reservation() {}

    /** Returns a filter that also reserves memory for each instance that it accepts. */
    Predicate<ServiceInstance> reserving(Predicate<ServiceInstance> filter) {
      return instance -> {
        boolean isListed = filter.test(instance);
        if (isListed) {
          reserve(estimateBytes(instance));
        }
        return isListed;
      };
    }

    private void reserve(long bytes) {
      neededBytes += bytes;
      if (neededBytes - reservedBytes < STEP_BYTES) {
        return;
      }
      long total = totalBytes.addAndGet(neededBytes - reservedBytes);
      reservedBytes = neededBytes;
      long limitBytes = budget.memory().limitBytes();
      if (reservedBytes > limitBytes) {
        throw Problem.tooLarge(
            "the instances exceed this member's client memory; list fewer with"
                + " metadata=KEY=VALUE, or raise -Xmx");
      }
      if (total + budget.usedBytes() > limitBytes) {
        throw Problems.throttled("too many large responses are in progress");
      }
    }

    @Override
    public void close() {
      totalBytes.addAndGet(-reservedBytes);
      reservedBytes = 0;
    }
  }

  private static long estimateBytes(ServiceInstance instance) {
    long bytes = INSTANCE_BYTES + textBytes(instance.id());
    for (Map.Entry<String, String> entry : instance.metadata().entrySet()) {
      bytes += ENTRY_BYTES + textBytes(entry.getKey()) + textBytes(entry.getValue());
    }
    return bytes;
  }

  private static long textBytes(String text) {
    long jsonBytes = 0;
    for (int i = 0; i < text.length(); i++) {
      jsonBytes += maxJsonBytes(text.charAt(i));
    }
    return (long) Character.BYTES * text.length() + JSON_COPIES * jsonBytes;
  }

  /** Returns the size of a character as an escape sequence or in UTF-8. */
  private static int maxJsonBytes(char c) {
    if (c < ' ' || Character.isSurrogate(c)) {
      return 6;
    }
    return c > '~' || c == '"' || c == '\\' ? 3 : 1;
  }
}
