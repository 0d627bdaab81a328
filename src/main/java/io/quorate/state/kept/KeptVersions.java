package io.quorate.state.kept;

import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last versions of every znode and key to which a rule with {@code keepVersions} applies, also
 * of deleted ones. Immutable.
 *
 * @param lastPurgeZxid the zxid of the latest purge, or 0. A purge rewrites the history, which
 *     invalidates everything that is cached from it.
 * @param purges the latest purges, oldest first, which standby clusters repeat
 * @param promotionZxid the zxid at which this cluster was last promoted from a standby, or 0
 */
public record KeptVersions(
    VersionStore<Znode> znodes,
    VersionStore<KeyValue> keys,
    long lastPurgeZxid,
    List<PurgeRecord> purges,
    long promotionZxid) {
  /** The number of purges that a standby can miss and still repeat. */
  public static final int MAX_PURGES = 1_000;

  /** The versions that a new {@code maxKeptBytes} may drop, which takes about 1 s. */
  public static final int MAX_DROPPED_VERSIONS = 131_072;

  /** A new {@code maxKeptBytes} may always drop this much. */
  public static final long SAFE_DROPPED_BYTES = MAX_DROPPED_VERSIONS * VersionStore.OVERHEAD_BYTES;

  public static final KeptVersions NONE =
      new KeptVersions(new VersionStore<>(ValueType.ZNODE), new VersionStore<>(ValueType.KEY), 0);

  public KeptVersions {
    purges = List.copyOf(purges);
  }

  public KeptVersions(VersionStore<Znode> znodes, VersionStore<KeyValue> keys, long lastPurgeZxid) {
    this(znodes, keys, lastPurgeZxid, List.of(), 0);
  }

  /** Returns the prefix of the names of the descendants of a znode. */
  public static Bytes prefixOf(ZPath path) {
    return Bytes.utf8(path.isRoot() ? "/" : path + "/");
  }

  /** Returns the names of a znode and its descendants, in ascending order. */
  public static List<KeyRange> rangesOf(ZPath root) {
    KeyRange descendants = KeyRange.ofPrefix(prefixOf(root));
    return root.isRoot() ? List.of(descendants) : List.of(KeyRange.of(nameOf(root)), descendants);
  }

  /** The inverse of {@link #nameOf}. */
  public static ZPath pathOf(Bytes name) {
    return ZPath.of(new String(name.backingArray(), StandardCharsets.UTF_8));
  }

  /** Returns the name of a znode in {@link #znodes}. */
  public static Bytes nameOf(ZPath path) {
    return Bytes.utf8(path.toString());
  }

  public KeptVersions withZnodes(VersionStore<Znode> other) {
    return other == znodes
        ? this
        : new KeptVersions(other, keys, lastPurgeZxid, purges, promotionZxid);
  }

  public KeptVersions withKeys(VersionStore<KeyValue> other) {
    return other == keys
        ? this
        : new KeptVersions(znodes, other, lastPurgeZxid, purges, promotionZxid);
  }

  public KeptVersions purgedAt(long zxid) {
    return new KeptVersions(znodes, keys, zxid, purges, promotionZxid);
  }

  public KeptVersions withPurge(PurgeRecord purge) {
    List<PurgeRecord> latest =
        Stream.concat(purges.stream().skip(purges.size() < MAX_PURGES ? 0 : 1), Stream.of(purge))
            .toList();
    return new KeptVersions(znodes, keys, lastPurgeZxid, latest, promotionZxid);
  }

  public KeptVersions promotedAt(long zxid) {
    return new KeptVersions(znodes, keys, lastPurgeZxid, purges, zxid);
  }

  /** Whether one of the fields that format level 6 added is in use. */
  public boolean usesLevel6() {
    return promotionZxid != 0
        || !purges.isEmpty()
        || !znodes.coverage().equals(Coverage.NONE)
        || !keys.coverage().equals(Coverage.NONE);
  }

  /** Whether there is nothing to store in a checkpoint. */
  public boolean isUnused() {
    return lastPurgeZxid == 0
        && !usesLevel6()
        && znodes.timelines().isEmpty()
        && keys.timelines().isEmpty();
  }

  /** A high estimate of the heap usage. */
  public long weightBytes() {
    return znodes.weightBytes() + keys.weightBytes();
  }

  /** A hash for the consistency check; 0 if unused. */
  public long digest() {
    return znodes.digest()
        + 31 * keys.digest()
        + lastPurgeZxid
        + promotionZxid
        + purges.stream().mapToLong(PurgeRecord::zxid).sum();
  }

  /** Visits the timelines of {@code root} and its descendants, parents first. */
  public void forEachWithin(ZPath root, BiConsumer<ZPath, Timeline<Znode>> visitor) {
    Timeline<Znode> own = root.isRoot() ? null : znodes.get(nameOf(root));
    if (own != null) {
      visitor.accept(root, own);
    }
    znodes.forEach(prefixOf(root), (name, timeline) -> visitor.accept(pathOf(name), timeline));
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

  /** Whether the last ACL before each kept deletion at {@code path} passes {@code test}. */
  public boolean allLastAclsMatch(ZPath path, Predicate<Acl> test) {
    Timeline<Znode> timeline = znodes().get(nameOf(path));
    List<KeptVersion<Znode>> versions = timeline == null ? List.of() : timeline.versions();
    for (int i = 1; i < versions.size(); i++) {
      if (versions.get(i).kind() == KeptVersion.Kind.DELETED
          && versions.get(i - 1).value() instanceof Znode last
          && !test.test(last.acl())) {
        return false;
      }
    }
    return true;
  }

  /** Returns the number of values of znodes that these versions have, and {@code later} lacks. */
  public long countDroppedIn(KeptVersions later) {
    long[] dropped = {0};
    znodes()
        .forEach(
            Bytes.utf8("/"),
            (name, timeline) ->
                dropped[0] += countValues(timeline) - countValues(later.znodes().get(name)));
    return dropped[0];
  }

  private static long countValues(@Nullable Timeline<Znode> timeline) {
    return timeline == null
        ? 0
        : timeline.versions().stream().filter(version -> version.value() != null).count();
  }
}
