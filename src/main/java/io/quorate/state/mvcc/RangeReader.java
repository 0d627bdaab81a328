package io.quorate.state.mvcc;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** Executes {@link RangeQuery range queries} against the keys of one revision. */
record RangeReader(HistoricalKeyView keys) {
  /** Cost ratio: counting this many keys takes as long as scanning 1 key. */
  private static final int KEYS_COUNTED_PER_SCAN = 16;

  TxnResult.RangeResult execute(RangeQuery query) {
    if (query.content() == RangeQuery.Content.COUNT) {
      return new TxnResult.RangeResult(List.of(), TxnResult.More.NO, count(query.range()));
    }
    if (query.range().isSingleKey()) {
      KeyValue key = keys.get(query.range().from());
      return toResult(key == null ? List.of() : List.of(key), key == null ? 0 : 1, query);
    }
    if (!isPlainScan(query) || query.limit() <= 0) {
      List<KeyValue> all = readAll(query.range());
      return toResult(all, all.size(), query);
    }
    List<KeyValue> found = scan(query.range(), query.limit());
    return toResult(
        found, found.size() <= query.limit() ? found.size() : count(query.range()), query);
  }

  /** Estimates the cost of a query as the number of keys and index entries to scan. */
  long estimateCost(RangeQuery query) {
    if (query.range().isSingleKey()) {
      return 1;
    }
    long keyCount = keys.latest().count(query.range());
    long indexEntries = keys.index().count(query.range());
    long countCost = keyCount / KEYS_COUNTED_PER_SCAN + 1 + indexEntries;
    if (query.content() == RangeQuery.Content.COUNT) {
      return countCost;
    }
    long maxKeys = isPlainScan(query) && query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    return Math.min(maxKeys, keyCount)
        + countCost
        + keys.maxRewinds(Math.min(maxKeys, keyCount + indexEntries));
  }

  private static boolean isPlainScan(RangeQuery query) {
    return query.sorting().equals(RangeQuery.Sorting.BY_KEY)
        && query.filter().equals(RangeQuery.RevisionFilter.NONE);
  }

  /** Applies the query's filter, sort order, limit and projection to the keys that were read. */
  private static TxnResult.RangeResult toResult(
      List<KeyValue> found, long count, RangeQuery query) {
    List<KeyValue> result = found;
    if (!query.filter().equals(RangeQuery.RevisionFilter.NONE)) {
      result = result.stream().filter(query.filter()::matches).toList();
    }
    if (!query.sorting().equals(RangeQuery.Sorting.BY_KEY)) {
      result = result.stream().sorted(comparator(query.sorting())).toList();
    }
    boolean isTruncated = query.limit() > 0 && result.size() > query.limit();
    if (isTruncated) {
      result = List.copyOf(result.subList(0, (int) query.limit()));
    }
    if (query.content() == RangeQuery.Content.KEYS) {
      result = view(result, KeyValue::withoutValue);
    }
    return new TxnResult.RangeResult(
        result, isTruncated ? TxnResult.More.YES : TxnResult.More.NO, count);
  }

  private static Comparator<KeyValue> comparator(RangeQuery.Sorting sorting) {
    Comparator<KeyValue> ascending =
        switch (sorting.target()) {
          case KEY -> KeyValue::compareKeys;
          case VERSION -> Comparator.comparingLong(KeyValue::version);
          case CREATED -> Comparator.comparingLong(KeyValue::createRevision);
          case MODIFIED -> Comparator.comparingLong(KeyValue::modRevision);
          case VALUE -> KeyValue::compareValues;
        };
    return sorting.order() == RangeQuery.SortOrder.ASCENDING ? ascending : ascending.reversed();
  }

  long count(KeyRange range) {
    return keys.count(range);
  }

  /** Returns all keys of a range. */
  List<KeyValue> readAll(KeyRange range) {
    if (range.isSingleKey()) {
      KeyValue key = keys.get(range.from());
      return key == null ? List.of() : List.of(key);
    }
    return scan(range, Long.MAX_VALUE);
  }

  /**
   * Returns up to {@code limit + 1} keys. The list holds only a reference per key and creates each
   * {@link KeyValue} on access.
   */
  private List<KeyValue> scan(KeyRange range, long limit) {
    var records = new ArrayList<Object>();
    KeyCursor cursor = keys.cursor(range);
    KeyValue key;
    while (records.size() <= limit && (key = cursor.next()) != null) {
      records.add(key.pack());
    }
    return view(records, KeyValue::unpack);
  }

  private static <T> List<KeyValue> view(List<T> items, Function<T, KeyValue> function) {
    return new AbstractList<>() {
      @Override
      public KeyValue get(int index) {
        return function.apply(items.get(index));
      }

      @Override
      public int size() {
        return items.size();
      }
    };
  }
}
