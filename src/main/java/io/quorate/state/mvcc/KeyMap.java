package io.quorate.state.mvcc;

import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZooVector;
import java.util.Comparator;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map of keys to values, sorted by unsigned bytes. Each entry is usually a single heap
 * object: its {@link KeyRecord} array serves as both key and value in a {@link ZooVector}. See
 * {@link KeyValue#pack}.
 */
public final class KeyMap {
  private static final Comparator<byte[]> BY_KEY = KeyRecord::compareKeys;

  static final KeyMap EMPTY = new KeyMap(ZooVector.empty(BY_KEY));

  private final ZooVector<byte[], Object> records;

  private KeyMap(ZooVector<byte[], Object> records) {
    this.records = records;
  }

  public int size() {
    return records.size();
  }

  public @Nullable KeyValue get(Bytes key) {
    Object packed = records.get(KeyRecord.searchKey(key));
    return packed == null ? null : KeyValue.unpack(packed);
  }

  KeyMap put(KeyValue key) {
    return new KeyMap(records.replace(key.record(), key.pack()));
  }

  KeyMap remove(KeyValue key) {
    return new KeyMap(records.remove(key.record()));
  }

  public KeyCursor cursor(KeyRange range) {
    ZooVector.Cursor<byte[], Object> cursor = records.from(KeyRecord.searchKey(range.from()));
    return () -> {
      KeyValue key = cursor.next() ? KeyValue.unpack(cursor.value()) : null;
      return key != null && range.isBeforeEnd(key) ? key : null;
    };
  }

  /** See {@link ZooVector#sample}. */
  public void sample(int count, ObjLongConsumer<KeyValue> visitor) {
    records.sample(
        count, (entry, weight) -> visitor.accept(KeyValue.unpack(entry.value()), weight));
  }

  public int count(KeyRange range) {
    return records.count(
        KeyRecord.searchKey(range.from()), range.end().map(KeyRecord::searchKey).orElse(null));
  }

  /**
   * Visits, in key order, the keys that differ from {@code older}. The value is null for a deleted
   * key.
   */
  public void diff(KeyMap older, BiConsumer<Bytes, @Nullable KeyValue> visitor) {
    records.diff(
        older.records,
        (key, before, after) ->
            visitor.accept(
                KeyValue.unpack(key).key(), after == null ? null : KeyValue.unpack(after)));
  }

  /** Like {@link #diff}, with the key before and after; null where it is absent. */
  public void diffVersions(
      KeyMap older, BiConsumer<@Nullable KeyValue, @Nullable KeyValue> visitor) {
    records.diff(
        older.records,
        (key, before, after) ->
            visitor.accept(
                before == null ? null : KeyValue.unpack(before),
                after == null ? null : KeyValue.unpack(after)));
  }

  /**
   * Bulk-loads keys in strictly ascending order. Not thread-safe; {@link #build} may be called only
   * once.
   */
  static final class Builder {
    private final ZooVector.Builder<byte[], Object> records = ZooVector.builder(BY_KEY);

    void append(KeyValue key) {
      records.append(key.record(), key.pack());
    }

    KeyMap build() {
      return new KeyMap(records.build());
    }
  }
}
