package io.quorate.state.tree;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A reference-counted intern table of the distinct ACLs in a tree. Znodes with equal ACLs share one
 * instance, whose heap size is counted once. {@link Acl#OPEN} is not tracked. Immutable.
 */
final class SharedAcls {
  private static final Comparator<Key> ORDER =
      (a, b) ->
          a.hash == b.hash ? compare(a.acl.entries(), b.acl.entries()) : a.hash < b.hash ? -1 : 1;

  static final SharedAcls NONE = new SharedAcls(ZooVector.empty(ORDER), 0);

  private final ZooVector<Key, Shared> entries;
  private final long bytes;

  private SharedAcls(ZooVector<Key, Shared> all, long bytes) {
    this.entries = all;
    this.bytes = bytes;
  }

  private record Key(long hash, Acl acl) {
    static Key of(Acl acl) {
      HashStream64 hash = Hashing.xxh3_64().hashStream();
      for (Acl.Entry entry : acl.entries()) {
        hash.putInt(entry.perms()).putString(entry.scheme()).putString(entry.id());
      }
      return new Key(hash.getAsLong(), acl);
    }
  }

  private record Shared(Acl acl, int refCount) {}

  private static int compare(List<Acl.Entry> a, List<Acl.Entry> b) {
    int order = Integer.compare(a.size(), b.size());
    for (int i = 0; order == 0 && a != b && i < a.size(); i++) {
      order = Integer.compare(a.get(i).perms(), b.get(i).perms());
      order = order != 0 ? order : a.get(i).scheme().compareTo(b.get(i).scheme());
      order = order != 0 ? order : a.get(i).id().compareTo(b.get(i).id());
    }
    return order;
  }

  /** Returns an upper estimate of the heap used by the ACLs. */
  long bytes() {
    return bytes;
  }

  /** Returns the instance shared by znodes with an equal ACL, or {@code acl} if there is none. */
  Acl intern(Acl acl) {
    if (acl == Acl.OPEN || entries.isEmpty()) {
      return acl;
    }
    Shared shared = entries.get(Key.of(acl));
    return shared == null ? acl : shared.acl;
  }

  boolean hasAny(Predicate<Acl.Entry> predicate) {
    var cursor = entries.cursor();
    while (cursor.next()) {
      if (cursor.key().acl.entries().stream().anyMatch(predicate)) {
        return true;
      }
    }
    return false;
  }

  private SharedAcls with(Acl acl, int delta) {
    Key key = Key.of(acl);
    @Nullable Shared before = entries.get(key);
    int refCount = delta + (before == null ? 0 : before.refCount);
    if (refCount == 0) {
      return before == null ? this : new SharedAcls(entries.remove(key), bytes - HeapBytes.of(acl));
    }
    Shared after = new Shared(before == null ? acl : before.acl, refCount);
    return new SharedAcls(
        entries.put(key, after), before == null ? bytes + HeapBytes.of(acl) : bytes);
  }

  /**
   * Accumulates reference count changes, coalescing consecutive znodes with the same ACL, which is
   * the common case. Not thread-safe.
   */
  static final class RefCounter {
    private SharedAcls table;
    private Acl acl = Acl.OPEN;
    private int delta;

    RefCounter(SharedAcls initial) {
      table = initial;
    }

    void add(Acl nextAcl, int count) {
      if (nextAcl != acl) {
        flush();
        acl = nextAcl;
      }
      delta += count;
    }

    SharedAcls flush() {
      if (acl != Acl.OPEN && delta != 0) {
        table = table.with(acl, delta);
      }
      delta = 0;
      return table;
    }
  }
}
