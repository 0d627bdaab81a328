package io.quorate.state.kept;

import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The last versions of every znode and key to which a rule with {@code keepVersions} applies, also
 * of deleted ones. Immutable.
 *
 * @param lastPurgeZxid the zxid of the latest purge, or 0. A purge rewrites the history, which
 *     invalidates everything that is cached from it.
 */
public record KeptVersions(
    VersionStore<Znode> znodes, VersionStore<KeyValue> keys, long lastPurgeZxid) {
  public static final KeptVersions NONE =
      new KeptVersions(new VersionStore<>(ValueType.ZNODE), new VersionStore<>(ValueType.KEY), 0);

  /** Returns the name of a znode in {@link #znodes}. */
  public static Bytes nameOf(ZPath path) {
    return Bytes.utf8(path.toString());
  }

  public KeptVersions withZnodes(VersionStore<Znode> other) {
    return other == znodes ? this : new KeptVersions(other, keys, lastPurgeZxid);
  }

  public KeptVersions withKeys(VersionStore<KeyValue> other) {
    return other == keys ? this : new KeptVersions(znodes, other, lastPurgeZxid);
  }

  public KeptVersions withoutZnodes() {
    return withZnodes(NONE.znodes);
  }

  public KeptVersions purgedAt(long zxid) {
    return new KeptVersions(znodes, keys, zxid);
  }

  /** Whether there is nothing to store in a checkpoint. */
  public boolean isUnused() {
    return lastPurgeZxid == 0 && znodes.timelines().isEmpty() && keys.timelines().isEmpty();
  }

  /** A high estimate of the heap usage. */
  public long weightBytes() {
    return znodes.weightBytes() + keys.weightBytes();
  }

  /** A hash for the consistency check; 0 if unused. */
  public long digest() {
    return znodes.digest() + 31 * keys.digest() + lastPurgeZxid;
  }

  /** Visits the timelines of {@code root} and its descendants, parents first. */
  public void forEachWithin(ZPath root, BiConsumer<ZPath, Timeline<Znode>> visitor) {
    Timeline<Znode> own = root.isRoot() ? null : znodes.get(nameOf(root));
    if (own != null) {
      visitor.accept(root, own);
    }
    znodes.forEach(
        Bytes.utf8(root.isRoot() ? "/" : root + "/"),
        (name, timeline) ->
            visitor.accept(
                ZPath.of(new String(name.backingArray(), StandardCharsets.UTF_8)), timeline));
  }

  /**
   * Returns the last ACL of the znode that was at {@code path} at {@code zxid}, if it has been
   * deleted since and its versions are kept; else null.
   */
  public @Nullable Acl lastAcl(ZPath path, long zxid) {
    Timeline<Znode> timeline = znodes.timelines().isEmpty() ? null : znodes.get(nameOf(path));
    if (timeline == null) {
      return null;
    }
    Znode last = null;
    for (KeptVersion<Znode> version : timeline.versions()) {
      if (version.position() > zxid && version.kind() != KeptVersion.Kind.CHANGED) {
        return last == null ? null : last.acl();
      }
      last = version.value();
    }
    return null;
  }
}
