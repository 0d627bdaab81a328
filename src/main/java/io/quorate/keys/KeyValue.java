package io.quorate.keys;

import io.quorate.tree.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * A key with its value at one revision; immutable. It holds the arrays themselves: two {@link
 * Bytes} would be a seventh of the heap that a small key takes.
 */
public final class KeyValue {
  private final byte[] key;
  private final byte[] value;
  private final long created;
  private final long modified;
  private final long version;
  private final long lease;

  public KeyValue(Bytes key, Bytes value, long created, long modified, long version, long lease) {
    this.key = key.shared();
    this.value = value.shared();
    this.created = created;
    this.modified = modified;
    this.version = version;
    this.lease = lease;
  }

  public Bytes key() {
    return Bytes.wrap(key);
  }

  public Bytes value() {
    return Bytes.wrap(value);
  }

  /** Revision of the put that made the key, after its last deletion. */
  public long created() {
    return created;
  }

  /** Revision of the newest put. */
  public long modified() {
    return modified;
  }

  /** Number of puts since the creation; 1 after the first. */
  public long version() {
    return version;
  }

  /** Number of the lease that the key ends with; 0 for none. */
  public long lease() {
    return lease;
  }

  /** Bytes of key and value. */
  long size() {
    return (long) key.length + value.length;
  }

  KeyValue withoutValue() {
    return new KeyValue(key(), Bytes.EMPTY, created, modified, version, lease);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyValue that
        && created == that.created
        && modified == that.modified
        && version == that.version
        && lease == that.lease
        && Arrays.equals(key, that.key)
        && Arrays.equals(value, that.value);
  }

  @Override
  public int hashCode() {
    return Objects.hash(key(), modified);
  }

  @Override
  public String toString() {
    return "KeyValue" + List.of(key(), value(), created, modified, version, lease);
  }
}
