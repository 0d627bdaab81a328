package io.quorate.state.history;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.HeapBytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZooVector;
import java.util.Comparator;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The last ACLs of deleted znodes, retained while the history can still expose their data. Znodes
 * with the open ACL are omitted. Immutable.
 */
final class Tombstones {
  static final Tombstones NONE =
      new Tombstones(
          ZooVector.empty(Comparator.<Key>naturalOrder()),
          ZooVector.empty(Comparator.<EventPosition>naturalOrder()),
          0,
          Acl.OPEN);

  /** Heap overhead of a tombstone, without its path and ACL. */
  private static final long TOMBSTONE_BYTES = 128;

  private final ZooVector<Key, Tombstone> byPath;
  private final ZooVector<EventPosition, ZPath> byAge;
  private final long heapBytes;

  /**
   * The ACL of the newest tombstone. Consecutive tombstones share an equal ACL, and count it once.
   */
  private final Acl newestAcl;

  private Tombstones(
      ZooVector<Key, Tombstone> byPath,
      ZooVector<EventPosition, ZPath> byAge,
      long heapBytes,
      Acl newestAcl) {
    this.byPath = byPath;
    this.byAge = byAge;
    this.heapBytes = heapBytes;
    this.newestAcl = newestAcl;
  }

  private record Key(ZPath path, EventPosition deletedAt) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      int byPath = path.compareTo(other.path);
      return byPath != 0 ? byPath : deletedAt.compareTo(other.deletedAt);
    }
  }

  private record Tombstone(long czxid, Acl acl, long heapBytes) {}

  /** Omits at most one ACL, whose first tombstone was dropped. */
  long heapBytes() {
    return heapBytes;
  }

  /** Adds tombstones for the znodes that {@code entry} deleted. */
  Tombstones with(HistoryEntry entry) {
    Tombstones updated = this;
    for (int i = 0; i < entry.changes().size(); i++) {
      Change change = entry.changes().get(i);
      if (change.before() != null && change.after() == null && change.before().acl() != Acl.OPEN) {
        updated =
            updated.with(change.path(), new EventPosition(entry.zxid(), 2 * i), change.before());
      }
    }
    return updated;
  }

  private Tombstones with(ZPath path, EventPosition deletedAt, Znode node) {
    boolean sharesAcl = newestAcl.equals(node.acl());
    Acl acl = sharesAcl ? newestAcl : node.acl();
    long bytes = TOMBSTONE_BYTES + HeapBytes.of(path) + (sharesAcl ? 0 : HeapBytes.of(acl));
    var tombstone = new Tombstone(node.czxid(), acl, bytes);
    return new Tombstones(
        byPath.put(new Key(path, deletedAt), tombstone),
        byAge.put(deletedAt, path),
        heapBytes + bytes,
        acl);
  }

  /** Drops the tombstones of znodes deleted at or before {@code zxid}. */
  Tombstones after(long zxid) {
    Tombstones remaining = this;
    for (var oldest = remaining.byAge.first();
        oldest != null && oldest.key().zxid() <= zxid;
        oldest = remaining.byAge.first()) {
      var key = new Key(oldest.value(), oldest.key());
      remaining =
          new Tombstones(
              remaining.byPath.remove(key),
              remaining.byAge.remove(oldest.key()),
              remaining.heapBytes - Objects.requireNonNull(byPath.get(key)).heapBytes,
              newestAcl);
    }
    return remaining;
  }

  /** Whether {@code test} accepts the last ACL of every znode that was deleted at {@code path}. */
  boolean allMatch(ZPath path, Predicate<Acl> test) {
    ZooVector.Cursor<Key, Tombstone> cursor = byPath.from(new Key(path, new EventPosition(0, 0)));
    while (cursor.next() && cursor.key().path.equals(path)) {
      if (!test.test(cursor.value().acl)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the last ACL of the znode that existed at {@code path} at {@code position} and was
   * deleted then or later; null if there was no such znode or its ACL was open.
   */
  @Nullable Acl find(ZPath path, EventPosition position) {
    ZooVector.Cursor<Key, Tombstone> cursor = byPath.from(new Key(path, position));
    return cursor.next()
            && cursor.key().path.equals(path)
            && cursor.value().czxid <= position.zxid()
        ? cursor.value().acl
        : null;
  }
}
