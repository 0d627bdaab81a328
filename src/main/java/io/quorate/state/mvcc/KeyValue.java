package io.quorate.state.mvcc;

import io.quorate.state.tree.Bytes;
import java.util.Arrays;
import java.util.List;

/**
 * One immutable version of a key: its value and etcd's metadata. All fields are packed into a
 * single {@link KeyRecord} array, which is all that {@link KeyMap} stores.
 *
 * <p>Versions of a key that keep a large value share it. Otherwise a put with etcd's {@code
 * ignore_value} would allocate megabytes for a few bytes of log.
 */
public sealed class KeyValue {
  /** A shared value is at least this much longer than {@link #MIN_SHARED_KEY_RATIO} keys. */
  private static final int MIN_SHARED_BYTES = 512;

  /** Sharing retains the key twice, which the heap estimate does not count. */
  private static final int MIN_SHARED_KEY_RATIO = 8;

  private final byte[] record;

  /**
   * The end offset of the value in {@link #valueRecord}; equal to its start offset if the value is
   * omitted.
   */
  private final int end;

  /**
   * A function over a slice of the backing array, for access without copying. Must not modify the
   * array.
   */
  @FunctionalInterface
  public interface SliceFunction<T> {
    T apply(byte[] array, int from, int length);
  }

  public KeyValue(
      Bytes key, Bytes value, long createRevision, long modRevision, long version, long lease) {
    this(KeyRecord.of(key, value, createRevision, modRevision - createRevision, version, lease));
  }

  private KeyValue(byte[] record) {
    this(record, record.length);
  }

  private KeyValue(byte[] record, int end) {
    this.record = record;
    this.end = end;
  }

  /** A version whose value is in the record of another version. */
  private static final class Shared extends KeyValue {
    private final byte[] valueRecord;

    Shared(byte[] record, byte[] valueRecord, int end) {
      super(record, end);
      this.valueRecord = valueRecord;
    }

    @Override
    byte[] valueRecord() {
      return valueRecord;
    }
  }

  /** Returns the record with the key and the numeric fields. */
  byte[] record() {
    return record;
  }

  byte[] valueRecord() {
    return record;
  }

  /** Returns the smallest object that represents this version: usually only its record. */
  Object pack() {
    return this instanceof Shared ? this : record;
  }

  /** The inverse of {@link #pack}. */
  static KeyValue unpack(Object packed) {
    return packed instanceof byte[] record ? new KeyValue(record) : (KeyValue) packed;
  }

  /** Returns another version of this key with the same value. */
  KeyValue withMetadata(long createRevision, long modRevision, long version, long lease) {
    if (!hasShareableValue()) {
      return new KeyValue(key(), value(), createRevision, modRevision, version, lease);
    }
    var header = new KeyValue(key(), Bytes.EMPTY, createRevision, modRevision, version, lease);
    return new Shared(header.record, valueRecord(), end);
  }

  boolean hasShareableValue() {
    return valueBytes()
        >= MIN_SHARED_BYTES + (long) MIN_SHARED_KEY_RATIO * KeyRecord.keyLength(record);
  }

  /** Returns a copy of the key. */
  public Bytes key() {
    return readKey(KeyValue::copy);
  }

  public <T> T readKey(SliceFunction<T> function) {
    return function.apply(record, KeyRecord.keyOffset(record), KeyRecord.keyLength(record));
  }

  /** Returns a copy of the value. */
  public Bytes value() {
    return readValue(KeyValue::copy);
  }

  public <T> T readValue(SliceFunction<T> function) {
    int offset = valueOffset();
    return function.apply(valueRecord(), offset, end - offset);
  }

  private int valueOffset() {
    return KeyRecord.valueOffset(valueRecord());
  }

  private static Bytes copy(byte[] array, int from, int length) {
    return Bytes.wrap(Arrays.copyOfRange(array, from, from + length));
  }

  /** Returns the revision of the put that last created the key. */
  public long createRevision() {
    return KeyRecord.numericField(record, 0);
  }

  /** Returns the revision of the last put. */
  public long modRevision() {
    return createRevision() + KeyRecord.numericField(record, 1);
  }

  /** Returns the number of puts since the key was created, starting at 1. */
  public long version() {
    return KeyRecord.numericField(record, 2);
  }

  /** Returns the ID of the attached lease; 0 for none. */
  public long lease() {
    return KeyRecord.numericField(record, 3);
  }

  public int valueBytes() {
    return end - valueOffset();
  }

  /** Returns the size of key plus value, in bytes. */
  public long size() {
    return (long) KeyRecord.keyLength(record) + valueBytes();
  }

  int compareKeys(KeyValue other) {
    return KeyRecord.compareKeys(record, other.record);
  }

  int compareKey(Bytes key) {
    int offset = KeyRecord.keyOffset(record);
    return Arrays.compareUnsigned(
        record, offset, offset + KeyRecord.keyLength(record), key.backingArray(), 0, key.size());
  }

  int compareValues(KeyValue other) {
    return compareValue(other.valueRecord(), other.valueOffset(), other.end);
  }

  int compareValue(Bytes value) {
    return compareValue(value.backingArray(), 0, value.size());
  }

  private int compareValue(byte[] other, int from, int to) {
    return Arrays.compareUnsigned(valueRecord(), valueOffset(), end, other, from, to);
  }

  KeyValue withoutValue() {
    return this instanceof Shared
        ? new Shared(record, valueRecord(), valueOffset())
        : new KeyValue(record, valueOffset());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyValue that
        && Arrays.equals(
            record,
            0,
            KeyRecord.valueOffset(record),
            that.record,
            0,
            KeyRecord.valueOffset(that.record))
        && compareValues(that) == 0;
  }

  @Override
  public int hashCode() {
    return 31 * key().hashCode() + Long.hashCode(modRevision());
  }

  @Override
  public String toString() {
    return "KeyValue"
        + List.of(key(), value(), createRevision(), modRevision(), version(), lease());
  }
}
