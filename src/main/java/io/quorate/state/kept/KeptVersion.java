package io.quorate.state.kept;

import io.quorate.state.history.ChangedBy;
import org.jspecify.annotations.Nullable;

/**
 * One version of a znode or key, or its deletion.
 *
 * @param position the zxid of a znode's change, or the revision of a key's
 * @param zxid with {@code timeMs}, when the change was made. For a key that was written before its
 *     rule, when the rule was set.
 * @param changedBy null if the value was written before its rule
 * @param value the znode or key just before it was replaced, so with its last ACL. Null for a
 *     deletion, and for the current version, whose value is in the tree or key space.
 */
public record KeptVersion<V>(
    long position,
    long zxid,
    long timeMs,
    @Nullable ChangedBy changedBy,
    Kind kind,
    @Nullable V value) {

  /** The kind of change that produced a version. */
  public enum Kind {
    CREATED,
    CHANGED,
    DELETED
  }

  public boolean isCurrent() {
    return value == null && kind != Kind.DELETED;
  }

  KeptVersion<V> withValue(V replaced) {
    return new KeptVersion<>(position, zxid, timeMs, changedBy, kind, replaced);
  }
}
