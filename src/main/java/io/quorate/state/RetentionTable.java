package io.quorate.state;

import io.quorate.state.tree.ZooVector;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A table of the {@link IdempotencyCache}: entries by scope and name, in the order of their latest
 * insertion, with the usage of each scope. Immutable.
 *
 * <p>Its capacity is {@link ClusterSettings#maxKeys()} entries and {@link
 * ClusterSettings#maxKeyBytes()} of weight, which {@code IdempotencyAdmission} enforces. An entry
 * can be evicted once it has reached {@link ClusterSettings#keyMinAgeMs()}.
 */
public final class RetentionTable<E extends RetentionTable.Entry> {
  /** An immutable entry. */
  public interface Entry {
    String scope();

    /** Identifies the entry within its scope. */
    String name();

    /** The log time from which its age counts. */
    long timeMs();

    /** The size that counts towards the capacity. Apply depends on it. */
    long weightBytes();

    /** Estimates the heap of the entry and of its nodes in the table. */
    long heapBytes();
  }

  /** The number and total size of some entries. */
  private record Usage(int count, long weightBytes, long heapBytes) {
    static final Usage NONE = new Usage(0, 0, 0);

    static Usage of(Entry entry) {
      return new Usage(1, entry.weightBytes(), entry.heapBytes());
    }

    Usage plus(Usage other) {
      return new Usage(
          count + other.count, weightBytes + other.weightBytes, heapBytes + other.heapBytes);
    }

    Usage minus(Usage other) {
      return new Usage(
          count - other.count, weightBytes - other.weightBytes, heapBytes - other.heapBytes);
    }
  }

  private final long firstOrdinal;
  private final ZooVector<String, Long> ordinals;
  private final ZooVector<Long, E> byAge;
  private final ZooVector<String, Usage> byScope;
  private final Usage total;

  private RetentionTable(
      long firstOrdinal,
      ZooVector<String, Long> ordinals,
      ZooVector<Long, E> byAge,
      ZooVector<String, Usage> byScope,
      Usage total) {
    this.firstOrdinal = firstOrdinal;
    this.ordinals = ordinals;
    this.byAge = byAge;
    this.byScope = byScope;
    this.total = total;
  }

  /** Returns an empty table that numbers its entries from {@code firstOrdinal}. */
  static <E extends Entry> RetentionTable<E> empty(long firstOrdinal) {
    return new RetentionTable<>(
        firstOrdinal,
        ZooVector.empty(Comparator.<String>naturalOrder()),
        ZooVector.empty(Comparator.<Long>naturalOrder()),
        ZooVector.empty(Comparator.<String>naturalOrder()),
        Usage.NONE);
  }

  public int size() {
    return total.count;
  }

  public long weightBytes() {
    return total.weightBytes;
  }

  long heapBytes() {
    return total.heapBytes;
  }

  /** The entries by ordinal, oldest first. */
  public ZooVector<Long, E> byAge() {
    return byAge;
  }

  public Optional<E> find(String scope, String name) {
    return size() == 0
        ? Optional.empty()
        : Optional.ofNullable(ordinals.get(indexKey(scope, name))).map(byAge::get);
  }

  // Usage

  public int sizeOf(String scope) {
    return usage(scope).count;
  }

  public long weightBytesOf(String scope) {
    return usage(scope).weightBytes;
  }

  /** Returns the millionths of the capacity that entries below the minimum age take. A scan. */
  public long usagePerMillion(ClusterSettings settings, long nowMs) {
    int count = 0;
    long bytes = 0;
    for (ZooVector.Cursor<Long, E> entries = byAge.cursor(); entries.next(); ) {
      if (!isEvictable(entries.value(), settings, nowMs)) {
        count++;
        bytes += entries.value().weightBytes();
      }
    }
    return Math.max(
        1_000_000L * count / Math.max(1, settings.maxKeys()),
        1_000_000 * bytes / Math.max(1, settings.maxKeyBytes()));
  }

  // Eviction

  public boolean canEvict(ClusterSettings settings, long nowMs) {
    ZooVector.Entry<Long, E> oldest = byAge.first();
    return oldest != null && isEvictable(oldest.value(), settings, nowMs);
  }

  /** An entry dated in the future was added before log time moved back, so it may be of any age. */
  private static boolean isEvictable(Entry entry, ClusterSettings settings, long nowMs) {
    return nowMs - entry.timeMs() >= settings.keyMinAgeMs() || entry.timeMs() > nowMs;
  }

  /** Evicts the oldest entries until {@code hasSpace} holds, or the next is too young. */
  public RetentionTable<E> evictedUntil(
      Predicate<RetentionTable<E>> hasSpace, int maxCount, ClusterSettings settings, long nowMs) {
    RetentionTable<E> table = this;
    for (int i = 0; i < maxCount && !hasSpace.test(table) && table.canEvict(settings, nowMs); i++) {
      table = table.withoutOldest();
    }
    return table;
  }

  RetentionTable<E> withoutOldest() {
    ZooVector.Entry<Long, E> oldest = byAge.first();
    if (oldest == null) {
      return this;
    }
    E entry = oldest.value();
    Usage freed = Usage.of(entry);
    Usage remaining = usage(entry.scope()).minus(freed);
    return new RetentionTable<>(
        firstOrdinal,
        ordinals.remove(indexKey(entry.scope(), entry.name())),
        byAge.remove(oldest.key()),
        remaining.count == 0
            ? byScope.remove(entry.scope())
            : byScope.put(entry.scope(), remaining),
        total.minus(freed));
  }

  // Insertion

  /** Returns the ordinal that follows those of all entries. */
  long nextOrdinal() {
    ZooVector.Entry<Long, E> newest = byAge.last();
    return newest == null ? firstOrdinal : newest.key() + 1;
  }

  /** Replaces the entry of the same name, and keeps its position in the order of eviction. */
  RetentionTable<E> withReplaced(E entry) {
    Long ordinal = ordinals.get(indexKey(entry.scope(), entry.name()));
    return with(ordinal == null ? nextOrdinal() : ordinal, entry);
  }

  /** Puts an entry at an unused ordinal or at its own, and replaces any of the same name. */
  RetentionTable<E> with(long ordinal, E entry) {
    String indexKey = indexKey(entry.scope(), entry.name());
    Long previousOrdinal = ordinals.get(indexKey);
    E previous = previousOrdinal == null ? null : byAge.get(previousOrdinal);
    ZooVector<Long, E> others = previousOrdinal == null ? byAge : byAge.remove(previousOrdinal);
    Usage growth = previous == null ? Usage.of(entry) : Usage.of(entry).minus(Usage.of(previous));
    return new RetentionTable<>(
        firstOrdinal,
        ordinals.put(indexKey, ordinal),
        others.put(ordinal, entry),
        byScope.put(entry.scope(), usage(entry.scope()).plus(growth)),
        total.plus(growth));
  }

  private Usage usage(String scope) {
    Usage usage = byScope.get(scope);
    return usage == null ? Usage.NONE : usage;
  }

  static String indexKey(String scope, String name) {
    return scope + '\0' + name;
  }
}
