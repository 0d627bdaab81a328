package io.quorate.client.internal.session;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The items of a client's workers, which it returns to their queues when it closes. An application
 * may pass on an item that it took itself, so that one stays leased. Thread-safe.
 */
public final class LeasedItems {
  private static final int MIN_PRUNE_SIZE = 16;

  // Guarded by this.
  private final Set<Entry> items = new HashSet<>();
  private int pruneSize = MIN_PRUNE_SIZE;

  public record Entry(LongSupplier remainingLeaseMs, Runnable returnOnClose) {}

  /** Also forgets expired leases, which a worker may have failed to settle. */
  public synchronized void add(Entry item) {
    if (items.size() >= pruneSize) {
      items.removeIf(each -> each.remainingLeaseMs().getAsLong() <= 0);
      pruneSize = Math.max(MIN_PRUNE_SIZE, 2 * items.size());
    }
    items.add(item);
  }

  public synchronized void remove(Entry item) {
    items.remove(item);
  }

  synchronized List<Entry> current() {
    return items.stream().filter(item -> item.remainingLeaseMs().getAsLong() > 0).toList();
  }
}
