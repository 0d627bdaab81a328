package io.quorate.state.tree;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;

/** Packs the operations of a large change into transactions, for the members and the CLI. */
public final class TransactionBatches {
  /** Limits on operations and bytes per batch: 1/2 of what a cluster accepts by default. */
  private static final int MAX_OPERATIONS = 5_000;

  private static final int MAX_BYTES = 2 << 20;

  private TransactionBatches() {}

  /**
   * Returns batches that stay within the limits, unless joined operations do not.
   *
   * @param areJoined whether an operation and the next one must be in one transaction
   */
  public static <T> List<List<T>> split(
      List<T> all, ToLongFunction<T> sizeBytes, BiPredicate<T, T> areJoined) {
    var batches = new ArrayList<List<T>>();
    int batchStart = 0;
    int groupStart = 0;
    long batchBytes = 0;
    long groupBytes = 0;
    for (int i = 0; i < all.size(); i++) {
      groupBytes += sizeBytes.applyAsLong(all.get(i));
      if (i + 1 < all.size() && areJoined.test(all.get(i), all.get(i + 1))) {
        continue;
      }
      boolean fits = i - batchStart < MAX_OPERATIONS && batchBytes + groupBytes <= MAX_BYTES;
      if (!fits && groupStart > batchStart) {
        batches.add(all.subList(batchStart, groupStart));
        batchStart = groupStart;
        batchBytes = 0;
      }
      batchBytes += groupBytes;
      groupBytes = 0;
      groupStart = i + 1;
    }
    if (batchStart < all.size()) {
      batches.add(all.subList(batchStart, all.size()));
    }
    return batches;
  }
}
