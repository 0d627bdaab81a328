package io.quorate.migration.etcd.snapshot;

import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.rows.Row;
import io.quorate.state.mvcc.rows.RowLayout;
import io.quorate.state.tree.Bytes;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The first pass over the rows of a snapshot: checks that the history is complete and that each
 * version follows the previous one, and measures the data. Keeps the keys, but no values. Single
 * use; not thread-safe.
 */
final class RowValidator {
  private final long compactRevision;
  private final Map<Bytes, Version> latest = new HashMap<>();
  private final RowLayout.Builder layout = new RowLayout.Builder();
  private long revision;
  private long nextIndex;
  private long revisionBytes;
  private long maxRevisionBytes;
  private long dataBytes;
  private long currentBytes;
  private long keyCount;
  private long lastRepeatedKeyRevision;

  /** The last row of a key; {@code version} is 0 for a tombstone. */
  private record Version(long revision, long createRevision, long version, long bytes) {}

  RowValidator(long compactRevision) {
    this.compactRevision = compactRevision;
    revision = 1;
  }

  /** Checks the next row. */
  void accept(Row row) throws InvalidSnapshotException {
    boolean isHistory = row.revision() > compactRevision;
    if (row.revision() <= 1 || isHistory && row.isRevisionBump()) {
      throw inconsistent(row.revision(), "has an invalid row");
    }
    if (row.revision() != revision) {
      long expected = Math.max(revision, compactRevision) + 1;
      if (isHistory && row.revision() != expected) {
        throw inconsistent(expected, "is missing");
      }
      revision = row.revision();
      nextIndex = 0;
      revisionBytes = 0;
    }
    if (isHistory ? row.index() != nextIndex : row.index() < nextIndex) {
      throw inconsistent(revision, "is incomplete");
    }
    nextIndex = row.index() + 1;
    if (!isHistory) {
      layout.add(row);
    }
    if (!row.isRevisionBump()) {
      acceptChange(row, isHistory);
    }
  }

  private void acceptChange(Row row, boolean isHistory) throws InvalidSnapshotException {
    KeyValue key = row.keyValue();
    Version previous =
        latest.put(
            key.key(), new Version(revision, key.createRevision(), key.version(), key.size()));
    if (isHistory && !follows(row, previous)) {
      throw inconsistent(revision, "does not follow the previous version of its key");
    }
    if (previous != null && previous.version != 0) {
      keyCount--;
      currentBytes -= previous.bytes;
    }
    if (!row.isTombstone()) {
      keyCount++;
      currentBytes += key.size();
    }
    if (revision >= compactRevision) {
      if (previous != null && previous.revision == revision) {
        lastRepeatedKeyRevision = revision;
      }
      revisionBytes += key.size();
      maxRevisionBytes = Math.max(maxRevisionBytes, revisionBytes);
    }
    dataBytes += key.size();
  }

  private static boolean follows(Row row, @Nullable Version previous) {
    KeyValue key = row.keyValue();
    if (previous == null || previous.version == 0) {
      return key.version() == 1 && key.createRevision() == row.revision();
    }
    return row.isTombstone()
        || key.version() == previous.version + 1 && key.createRevision() == previous.createRevision;
  }

  private static InvalidSnapshotException inconsistent(long revision, String problem) {
    return new InvalidSnapshotException(
        ("the history in the etcd snapshot is corrupt: revision %d %s; take a new snapshot, and if"
                + " that fails too, compact etcd first")
            .formatted(revision, problem));
  }

  /** Returns the newest revision. A compaction can remove all rows of that revision. */
  long revision() {
    return Math.max(revision, compactRevision);
  }

  /**
   * Returns the last revision that changes one key twice, or 0. etcd lets a few such transactions
   * through its validation; Quorate's history cannot represent them.
   */
  long lastRepeatedKeyRevision() {
    return lastRepeatedKeyRevision;
  }

  RowLayout layout() {
    return layout.build();
  }

  long keyCount() {
    return keyCount;
  }

  long currentBytes() {
    return currentBytes;
  }

  long dataBytes() {
    return dataBytes;
  }

  long maxRevisionBytes() {
    return maxRevisionBytes;
  }
}
