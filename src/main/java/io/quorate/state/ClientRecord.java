package io.quorate.state;

import io.quorate.state.Submission.IdempotencyKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The results of one client's writes that have a {@link SequencedKey} and are not acknowledged.
 * Immutable.
 *
 * <p>A number is <em>open</em> if it is in {@code openNumbers} or above all of them, and otherwise
 * acknowledged. An acknowledged number never opens again, and only open numbers have results.
 *
 * @param timeMs the log time of the latest result
 * @param openNumbers descending; the first is the highest number that the record has seen
 */
public record ClientRecord(
    String scope, String clientId, long timeMs, List<Long> openNumbers, List<Result> results)
    implements RetentionTable.Entry {

  public ClientRecord {
    openNumbers = List.copyOf(openNumbers);
    results = List.copyOf(results);
  }

  /**
   * The result of the write with this number, or of one of its steps. It keeps the sizes of {@code
   * cached}, because each write of the client sums those of all results.
   */
  public record Result(long number, CachedResult cached, long weightBytes, long heapBytes) {
    public Result(long number, CachedResult cached) {
      this(number, cached, cached.weightBytes(), cached.heapBytes());
    }
  }

  /** Returns the record of an unknown client, which may begin at any number. */
  static ClientRecord startingAt(String scope, SequencedKey key, long nowMs) {
    return new ClientRecord(scope, key.clientId(), nowMs, key.openNumbers(), List.of());
  }

  @Override
  public String name() {
    return clientId;
  }

  Optional<CachedResult> find(IdempotencyKey key) {
    for (Result result : results) {
      if (result.cached.key().key().equals(key.key())) {
        return Optional.of(result.cached);
      }
    }
    return Optional.empty();
  }

  /** Whether the key's number is acknowledged, or was used by a fork or clone of the client. */
  boolean isStale(SequencedKey key) {
    return !isOpen(key.number()) || isUsedByOtherKey(key);
  }

  private boolean isOpen(long number) {
    return number > highestNumber() || contains(openNumbers, number);
  }

  /** A binary search without boxing. */
  private static boolean contains(List<Long> descending, long number) {
    int from = 0;
    int to = descending.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      long found = descending.get(middle);
      if (found == number) {
        return true;
      }
      if (found > number) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return false;
  }

  private long highestNumber() {
    return openNumbers.getFirst();
  }

  private boolean isUsedByOtherKey(SequencedKey key) {
    for (Result result : results) {
      if (result.number == key.number() && !result.cached.key().key().startsWith(key.text())) {
        return true;
      }
    }
    return false;
  }

  /** Whether the client has acknowledged any write. */
  public boolean hasAcknowledged() {
    return highestNumber() > openNumbers.size();
  }

  /** Returns this record without the numbers and results that {@code key} acknowledges. */
  public ClientRecord acknowledgedBy(SequencedKey key) {
    if (key.number() <= highestNumber()) {
      return this; // a later key has acknowledged at least as much
    }
    // A clone may list a number as open that the original has acknowledged.
    var stillOpen = new ArrayList<Long>(key.openNumbers().size());
    for (Long number : key.openNumbers()) {
      if (isOpen(number)) {
        stillOpen.add(number);
      }
    }
    var unacknowledged = new ArrayList<Result>(results.size());
    for (Result result : results) {
      if (contains(stillOpen, result.number)) {
        unacknowledged.add(result);
      }
    }
    return new ClientRecord(scope, clientId, timeMs, stillOpen, unacknowledged);
  }

  ClientRecord withResult(long number, CachedResult cached) {
    var extended = new ArrayList<Result>(results.size() + 1);
    extended.addAll(results);
    extended.add(new Result(number, cached));
    return new ClientRecord(scope, clientId, cached.timeMs(), openNumbers, extended);
  }

  @Override
  public long weightBytes() {
    long bytes = 32;
    for (Result result : results) {
      bytes += result.weightBytes;
    }
    return bytes;
  }

  @Override
  public long heapBytes() {
    long bytes = 500 + 2L * scope.length() + 32L * openNumbers.size();
    for (Result result : results) {
      bytes += result.heapBytes;
    }
    return bytes;
  }
}
