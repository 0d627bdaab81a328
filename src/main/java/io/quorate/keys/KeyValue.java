package io.quorate.keys;

import io.quorate.tree.Bytes;

/**
 * A key with its value at one revision.
 *
 * @param created revision of the put that made the key, after its last deletion
 * @param modified revision of the newest put
 * @param version number of puts since the creation; 1 after the first
 * @param lease number of the lease that the key ends with; 0 for none
 */
public record KeyValue(
    Bytes key, Bytes value, long created, long modified, long version, long lease) {
  /** Bytes of key and value. */
  long size() {
    return key.size() + value.size();
  }

  KeyValue withoutValue() {
    return new KeyValue(key, Bytes.EMPTY, created, modified, version, lease);
  }
}
