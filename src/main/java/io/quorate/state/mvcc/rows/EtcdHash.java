package io.quorate.state.mvcc.rows;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.util.zip.CRC32C;

/**
 * Computes etcd's {@code HashKV}: a CRC-32C over the rows up to a revision. It covers keys and
 * their history, but neither leases nor users. Reads all keys and values, so it must not run on an
 * event loop.
 */
public final class EtcdHash {
  private static final byte[] BUCKET_NAME = "key".getBytes(US_ASCII);

  private EtcdHash() {}

  /** Returns whether {@code keys} has all the history that {@link #of} needs. */
  public static boolean isComputable(KeySpace keys, long revision, long compactRevision) {
    long oldest = Math.max(1, compactRevision);
    return RowCursor.compactRevisionOf(keys) <= oldest
        && oldest <= revision
        && revision <= keys.revision();
  }

  /**
   * Returns the hash at {@code revision} of an etcd with these keys.
   *
   * @param compactRevision that etcd's compact revision; 0 or -1 if it has never compacted
   * @throws IllegalArgumentException unless {@link #isComputable}
   */
  public static int of(KeySpace keys, long revision, long compactRevision, RowLayout layout) {
    if (!isComputable(keys, revision, compactRevision)) {
      throw new IllegalArgumentException(
          "revisions "
              + Math.max(1, compactRevision)
              + " to "
              + revision
              + " are not all retained");
    }
    // Of the compacted rows, etcd hashes those that are live at the revision. If no key is live,
    // it hashes all that it still stores.
    boolean hasLiveRows =
        layout.bumpRevision() != 0 || keys.cursorAt(revision, KeyRange.ALL).next() != null;
    long liveAt = hasLiveRows ? revision : compactRevision;
    var crc = new CRC32C();
    crc.update(BUCKET_NAME);
    var rows = new RowCursor(keys, layout);
    for (Row row = rows.next(); row != null && row.revision() <= revision; row = rows.next()) {
      // etcd indexes a bump as the empty key, which is never deleted.
      if (row.revision() > compactRevision
          || row.isRevisionBump()
          || isLive(row.keyValue().key(), row.revision(), keys, liveAt)) {
        crc.update(row.encodedKey().backingArray());
        crc.update(row.encodedValue().backingArray());
      }
    }
    return (int) crc.getValue();
  }

  /** Returns whether the put of {@code key} at {@code modRevision} is current at a revision. */
  static boolean isLive(Bytes key, long modRevision, KeySpace keys, long revision) {
    KeyValue live = keys.cursorAt(revision, KeyRange.of(key)).next();
    return live != null && live.modRevision() == modRevision;
  }
}
