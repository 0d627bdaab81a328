package io.quorate.state.mvcc.rows;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.tree.Bytes;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the compacted rows of an etcd database contain beyond a {@link KeySpace}: the non-zero
 * indexes within their revisions, and the row of a revision bump. Both affect only the hash.
 * Immutable.
 */
public final class RowLayout {
  /** Numbers the compacted rows of each revision in key order. */
  public static final RowLayout NONE = new Builder().build();

  private final TreeMap<Version, Long> indexes;
  private final long bumpRevision;

  private record Version(long revision, Bytes key) {}

  private RowLayout(TreeMap<Version, Long> indexes, long bumpRevision) {
    this.indexes = indexes;
    this.bumpRevision = bumpRevision;
  }

  /** Returns the index of a key's row in a revision; 0 if none is recorded. */
  long indexOf(long revision, Bytes key) {
    return indexes.getOrDefault(new Version(revision, key), 0L);
  }

  /** Returns the revision of the latest {@linkplain Row#isRevisionBump bump}; 0 for none. */
  long bumpRevision() {
    return bumpRevision;
  }

  /**
   * Returns the layout after a compaction: adds the indexes of the history up to {@code
   * compactRevision}, and drops those of the rows that the compaction removes.
   *
   * @param keys the key space before the compaction; it must retain {@code compactRevision}
   */
  public RowLayout afterCompaction(KeySpace keys, long compactRevision) {
    var kept = new TreeMap<>(indexes);
    KeySpace.RevisionCursor history = keys.eventsFrom(keys.compactRevision() + 1);
    while (history.next() && history.revision() <= compactRevision) {
      List<KeyEvent> events = history.events();
      for (int i = 1; i < events.size(); i++) {
        kept.put(new Version(history.revision(), events.get(i).key()), (long) i);
      }
    }
    kept.keySet()
        .removeIf(
            row ->
                row.revision < compactRevision
                    && !EtcdHash.isLive(row.key, row.revision, keys, compactRevision));
    return new RowLayout(kept, bumpRevision);
  }

  public Bytes encoded() {
    ByteWriter out = new ByteWriter(16).writeVarint(bumpRevision).writeVarint(indexes.size());
    for (Map.Entry<Version, Long> entry : indexes.entrySet()) {
      out.writeVarint(entry.getKey().revision)
          .writeBlock(entry.getKey().key.backingArray())
          .writeVarint(entry.getValue());
    }
    return Bytes.wrap(out.toArray());
  }

  /** The inverse of {@link #encoded}. */
  public static RowLayout decode(Bytes encoded) throws MalformedException {
    ByteReader in = ByteReader.wrap(encoded.backingArray(), 0, encoded.size());
    var layout = new Builder();
    layout.bumpRevision = in.readVarint();
    for (int remaining = in.readCount(); remaining > 0; remaining--) {
      layout.indexes.put(new Version(in.readVarint(), Bytes.wrap(in.readBlock())), in.readVarint());
    }
    in.expectEnd();
    return layout.build();
  }

  /** Collects the layout from rows in ascending order. Single use; not thread-safe. */
  public static final class Builder {
    private final TreeMap<Version, Long> indexes =
        new TreeMap<>(Comparator.comparingLong(Version::revision).thenComparing(Version::key));
    private long bumpRevision;

    public void add(Row row) {
      if (row.isRevisionBump()) {
        bumpRevision = row.revision();
      } else if (row.index() != 0) {
        indexes.put(new Version(row.revision(), row.keyValue().key()), row.index());
      }
    }

    public RowLayout build() {
      return new RowLayout(indexes, bumpRevision);
    }
  }
}
