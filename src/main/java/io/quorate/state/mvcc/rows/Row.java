package io.quorate.state.mvcc.rows;

import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ProtobufMessage;
import io.quorate.state.bytes.ProtobufWriter;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.nio.ByteBuffer;

/**
 * One row of etcd's bucket {@code key}: a put or a delete.
 *
 * @param index the position of the change within its revision, etcd's sub-revision
 * @param keyValue of a tombstone, only the key is stored
 */
public record Row(long revision, long index, boolean isTombstone, KeyValue keyValue) {
  private static final int POSITION_BYTES = 2 * Long.BYTES + 1;
  private static final byte SEPARATOR = '_';
  private static final byte TOMBSTONE_MARK = 't';

  /** Returns the row that {@code etcdutl snapshot restore --bump-revision} adds. */
  static Row revisionBump(long revision) {
    return new Row(revision, 0, false, new KeyValue(Bytes.EMPTY, Bytes.EMPTY, 0, 0, 0, 0));
  }

  /** Returns whether this row is no change of a key, but only raises the revision. */
  public boolean isRevisionBump() {
    return !isTombstone && keyValue.size() == 0 && keyValue.version() == 0;
  }

  /** The inverse of {@link #encodedKey} and {@link #encodedValue}. */
  public static Row decode(Bytes encodedKey, Bytes encodedValue) throws MalformedException {
    ByteBuffer position = encodedKey.buffer();
    boolean isTombstone =
        encodedKey.size() == POSITION_BYTES + 1 && position.get(POSITION_BYTES) == TOMBSTONE_MARK;
    long revision = decodeRevision(isTombstone ? position.limit(POSITION_BYTES) : position);
    long index = position.getLong(Long.BYTES + 1);
    if (encodedValue.size() == 0 && !isTombstone && index == 0) {
      return revisionBump(revision);
    }
    ProtobufMessage fields = ProtobufMessage.parse(encodedValue, "key-value pair");
    Bytes key = fields.bytes(1);
    long created = fields.number(2);
    long version = fields.number(4);
    boolean isValidPut =
        fields.number(3) == revision && created > 0 && created <= revision && version > 0;
    if (index < 0 || key.size() == 0 || !(isTombstone || isValidPut)) {
      throw new MalformedException("invalid key-value pair at revision " + revision);
    }
    return new Row(
        revision,
        index,
        isTombstone,
        isTombstone
            ? new KeyValue(key, Bytes.EMPTY, 0, 0, 0, 0)
            : new KeyValue(key, fields.bytes(5), created, revision, version, fields.number(6)));
  }

  /** Reads the revision from a row's position, or from a compaction mark, which has that format. */
  public static long decodeRevision(ByteBuffer position) throws MalformedException {
    if (position.limit() != POSITION_BYTES
        || position.get(Long.BYTES) != SEPARATOR
        || position.getLong(0) < 0) {
      throw new MalformedException("invalid revision encoding");
    }
    return position.getLong(0);
  }

  /** The inverse of {@link #decodeRevision}. */
  public static Bytes encodeRevision(long revision) {
    return revisionBump(revision).encodedKey();
  }

  /** Returns the key of the row in the bucket: its position, which sorts by revision and index. */
  public Bytes encodedKey() {
    ByteBuffer out = ByteBuffer.allocate(POSITION_BYTES + (isTombstone ? 1 : 0));
    out.putLong(revision).put(SEPARATOR).putLong(index);
    return Bytes.wrap((isTombstone ? out.put(TOMBSTONE_MARK) : out).array());
  }

  /** Returns the value of the row in the bucket, an {@code mvccpb.KeyValue} message. */
  public Bytes encodedValue() {
    if (isTombstone) {
      return new ProtobufWriter().bytes(1, keyValue.key()).toBytes();
    }
    return new ProtobufWriter()
        .bytes(1, keyValue.key())
        .number(2, keyValue.createRevision())
        .number(3, keyValue.modRevision())
        .number(4, keyValue.version())
        .bytes(5, keyValue.value())
        .number(6, keyValue.lease())
        .toBytes();
  }
}
