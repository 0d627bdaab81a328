package io.quorate.state.kept;

import io.quorate.state.history.ChangedBy;
import io.quorate.state.kept.KeptVersion.Kind;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Hash64;
import io.quorate.state.tree.HeapBytes;
import io.quorate.state.tree.RegionPadding;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZooVector;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Timeline}s of one namespace, by name: a znode's path in UTF-8, or a key. Immutable.
 */
public final class VersionStore<V> {
  /**
   * High estimate of the heap overhead of a timeline, and of a version. It decides which versions
   * are dropped, so a change needs a format level.
   */
  static final long OVERHEAD_BYTES = 300;

  private final ValueType<V> type;
  private final ZooVector<Bytes, Timeline<V>> timelines;
  private final long weightBytes;
  private final RegionPadding padding;
  private final long digest;
  private final Coverage coverage;
  private final OldVersionIndex oldVersions;

  /** When and by whom a change was made. See {@link KeptVersion}. */
  public record Stamp(long position, long zxid, long timeMs, @Nullable ChangedBy changedBy) {}

  /** The result of {@link #limitedTo}. A deletion and the version before it count as 1. */
  public record Limited<V>(VersionStore<V> store, int droppedCount) {}

  VersionStore(ValueType<V> type) {
    this(
        type,
        ZooVector.empty(Comparator.<Bytes>naturalOrder()),
        0,
        RegionPadding.NONE,
        0,
        Coverage.NONE,
        OldVersionIndex.EMPTY);
  }

  private VersionStore(
      ValueType<V> type,
      ZooVector<Bytes, Timeline<V>> timelines,
      long weightBytes,
      RegionPadding padding,
      long digest,
      Coverage coverage,
      OldVersionIndex oldVersions) {
    this.oldVersions = oldVersions;
    this.coverage = coverage;
    this.type = type;
    this.timelines = timelines;
    this.weightBytes = weightBytes;
    this.padding = padding;
    this.digest = digest;
  }

  public ZooVector<Bytes, Timeline<V>> timelines() {
    return timelines;
  }

  public @Nullable Timeline<V> get(Bytes name) {
    return timelines.get(name);
  }

  /** Visits the timelines whose name starts with {@code prefix}, in order. */
  public void forEach(Bytes prefix, BiConsumer<Bytes, Timeline<V>> visitor) {
    ZooVector.Cursor<Bytes, Timeline<V>> cursor = timelines.from(prefix);
    while (cursor.next() && cursor.key().startsWith(prefix)) {
      visitor.accept(cursor.key(), cursor.value());
    }
  }

  public long weightBytes() {
    return weightBytes;
  }

  /** Visits names with their estimated heap usage. See {@link ZooVector#sample}. */
  public void sample(int count, ObjLongConsumer<Bytes> visitor) {
    timelines.sample(
        count,
        (entry, weight) ->
            visitor.accept(entry.key(), weight * weightOf(entry.key(), entry.value())));
  }

  /**
   * Returns the size of all versions but the current ones, which {@code maxKeptBytes} limits.
   *
   * @param ranges of names; ascending and disjoint
   */
  public long keptBytes(List<KeyRange> ranges) {
    return oldVersions.summarize(ranges).sizeBytes();
  }

  public RegionPadding padding() {
    return padding;
  }

  long digest() {
    return digest + coverage.digest();
  }

  public Coverage coverage() {
    return coverage;
  }

  public VersionStore<V> withCoverage(Coverage other) {
    return new VersionStore<>(type, timelines, weightBytes, padding, digest, other, oldVersions);
  }

  /** Records that {@code name}, or any name below it, may have existed until {@code stamp}. */
  public VersionStore<V> withGap(Bytes name, Stamp stamp) {
    return withCoverage(coverage.withGap(gapOf(name, stamp.position, stamp.zxid, stamp.timeMs)));
  }

  private Coverage.Mark gapOf(Bytes name, long position, long zxid, long timeMs) {
    return new Coverage.Mark(type.prefixOf().apply(name), position, zxid, timeMs);
  }

  /**
   * Returns what {@code name} was at {@code position}.
   *
   * @param current its value now, if it exists
   */
  public Past<V> at(Bytes name, long position, @Nullable V current) {
    if (current != null && type.modified().applyAsLong(current) <= position) {
      return new Past.Present<>(current);
    }
    Timeline<V> timeline = timelines.get(name);
    KeptVersion<V> version = timeline == null ? null : timeline.at(position);
    if (version == null) {
      boolean isAbsent =
          timeline != null
              && position < timeline.firstCreated()
              && coverage.isCompleteAfter(type.prefixOf().apply(name), position);
      return isAbsent ? new Past.Absent<>() : new Past.Unknown<>();
    }
    V value = version.value();
    if (value != null) {
      return new Past.Present<>(value);
    }
    return version.isCurrent() ? new Past.Unknown<>() : new Past.Absent<>();
  }

  /** Starts the timeline of an existing value, unless it has one or is ephemeral. */
  public VersionStore<V> track(Bytes name, V current, long zxid, long timeMs) {
    return timelines.get(name) != null || type.isEphemeral().test(current)
        ? this
        : with(name, startingWith(current, zxid, timeMs));
  }

  private Timeline<V> startingWith(V current, long zxid, long timeMs) {
    long modified = type.modified().applyAsLong(current);
    long created = type.created().applyAsLong(current);
    Kind kind = modified == created ? Kind.CREATED : Kind.CHANGED;
    return new Timeline<>(
        created, List.of(new KeptVersion<V>(modified, zxid, timeMs, null, kind, null)));
  }

  /**
   * Records a create or an update, and drops the versions beyond {@code limit}.
   *
   * @param before null for a create
   */
  public VersionStore<V> recordWrite(
      Bytes name, @Nullable V before, V after, Stamp stamp, int limit) {
    Timeline<V> timeline = endingIn(name, before);
    if (timeline == null && type.isEphemeral().test(after)) {
      return with(name, null);
    }
    if (timeline == null) {
      timeline =
          before == null
              ? new Timeline<>(stamp.position, List.of())
              : startingWith(before, stamp.zxid, stamp.timeMs);
    }
    boolean isNew = type.created().applyAsLong(after) == stamp.position;
    return with(
        name,
        timeline
            .append(version(stamp, isNew ? Kind.CREATED : Kind.CHANGED), before)
            .trimmedTo(limit));
  }

  /** Records the deletion of a value that has a timeline. */
  public VersionStore<V> recordDelete(Bytes name, V before, Stamp stamp) {
    Timeline<V> timeline = endingIn(name, before);
    return with(
        name, timeline == null ? null : timeline.append(version(stamp, Kind.DELETED), before));
  }

  private KeptVersion<V> version(Stamp stamp, Kind kind) {
    return new KeptVersion<>(stamp.position, stamp.zxid, stamp.timeMs, stamp.changedBy, kind, null);
  }

  /**
   * Returns the timeline if its last version is {@code current}. It is not after a mirror or a
   * migration has replaced the value from a snapshot.
   */
  private @Nullable Timeline<V> endingIn(Bytes name, @Nullable V current) {
    Timeline<V> timeline = timelines.get(name);
    if (timeline == null) {
      return null;
    }
    KeptVersion<V> last = timeline.versions().getLast();
    boolean matches =
        current == null
            ? last.kind() == Kind.DELETED
            : last.isCurrent() && last.position() == type.modified().applyAsLong(current);
    return matches ? timeline : null;
  }

  /** Keeps the newest {@code limit} versions of {@code name}; with 0, drops its timeline. */
  public VersionStore<V> trim(Bytes name, int limit) {
    Timeline<V> timeline = timelines.get(name);
    return timeline == null ? this : with(name, timeline.trimmedTo(limit));
  }

  /** Drops every version of {@code name} except the current one. */
  public VersionStore<V> purge(Bytes name) {
    Timeline<V> timeline = timelines.get(name);
    return timeline == null ? this : trim(name, timeline.versions().getLast().isCurrent() ? 1 : 0);
  }

  /**
   * Drops versions in the order in which they were replaced or deleted, until {@link #keptBytes} is
   * at most {@code maxBytes} or {@code maxCount} are dropped. Each takes O(log n).
   */
  public Limited<V> limitedTo(List<KeyRange> ranges, long maxBytes, int maxCount) {
    var firstKept = new TreeMap<Bytes, Integer>();
    OldVersionIndex remaining = oldVersions;
    int count = 0;
    for (OldVersionIndex.Summary sum = remaining.summarize(ranges);
        sum.sizeBytes() > maxBytes && count < maxCount;
        sum = remaining.summarize(ranges), count++) {
      OldVersionIndex.Entry oldest = Objects.requireNonNull(sum.oldest());
      Bytes name = oldest.name();
      List<KeptVersion<V>> versions = Objects.requireNonNull(timelines.get(name)).versions();
      int from = firstKept.getOrDefault(name, 0);
      // A timeline never starts with a deletion.
      int to = from + (versions.get(from + 1).kind() == Kind.DELETED ? 2 : 1);
      long leftBytes = oldest.sizeBytes() - keptBytes(name, versions.subList(from, to));
      remaining = remaining.with(name, indexEntry(name, leftBytes, versions, to));
      firstKept.put(name, to);
    }
    return new Limited<>(startingAt(firstKept), count);
  }

  /** Shortens each timeline once. Those that become empty leave 1 gap, at their common prefix. */
  private VersionStore<V> startingAt(Map<Bytes, Integer> firstKept) {
    VersionStore<V> store = this;
    Coverage.Mark gap = null;
    for (Map.Entry<Bytes, Integer> first : firstKept.entrySet()) {
      Bytes name = first.getKey();
      Timeline<V> timeline = Objects.requireNonNull(timelines.get(name));
      List<KeptVersion<V>> rest =
          timeline.versions().subList(first.getValue(), timeline.versions().size());
      store = store.with(name, new Timeline<>(timeline.firstCreated(), rest));
      if (rest.isEmpty()) {
        KeptVersion<V> deletion = timeline.versions().getLast();
        Coverage.Mark own = gapOf(name, deletion.position(), deletion.zxid(), deletion.timeMs());
        gap = gap == null ? own : gap.merge(own);
      }
    }
    return gap == null ? store : store.withCoverage(coverage.withGap(gap));
  }

  /** Replaces the timeline of {@code name}, or removes it if {@code timeline} is null or empty. */
  public VersionStore<V> with(Bytes name, @Nullable Timeline<V> timeline) {
    Timeline<V> before = timelines.get(name);
    Timeline<V> after = timeline == null || timeline.versions().isEmpty() ? null : timeline;
    if (before == after) {
      return this;
    }
    long weightBefore = weightOf(name, before);
    long weightAfter = weightOf(name, after);
    List<KeptVersion<V>> versions = after == null ? List.of() : after.versions();
    ZooVector<Bytes, Timeline<V>> changed =
        after == null ? timelines.remove(name) : timelines.put(name, after);
    // The index shares the name's array with the map, because the weight counts it once.
    Bytes shared = after == null ? name : Objects.requireNonNull(changed.floor(name)).key();
    return new VersionStore<>(
        type,
        changed,
        weightBytes - weightBefore + weightAfter,
        padding.minus(paddingOf(before)).plus(paddingOf(after)),
        digest - hashOf(name, before, weightBefore) + hashOf(name, after, weightAfter),
        coverage,
        oldVersions.with(name, indexEntry(shared, keptBytes(name, versions), versions, 0)));
  }

  /** Describes the versions from index {@code first} on; null if none of them is old. */
  private OldVersionIndex.@Nullable Entry indexEntry(
      Bytes name, long keptBytes, List<KeptVersion<V>> versions, int first) {
    return first + 1 < versions.size()
        ? new OldVersionIndex.Entry(name, keptBytes, versions.get(first + 1).position())
        : null;
  }

  /** Includes names and overhead, so that empty values and long names cannot evade a limit. */
  private long keptBytes(Bytes name, List<KeptVersion<V>> versions) {
    long bytes = 0;
    for (KeptVersion<V> version : versions) {
      V value = version.value();
      if (!version.isCurrent()) {
        bytes += OVERHEAD_BYTES + name.size();
        bytes += value == null ? 0 : type.sizeBytes().applyAsLong(value);
      }
    }
    return bytes;
  }

  private long weightOf(Bytes name, @Nullable Timeline<V> timeline) {
    if (timeline == null) {
      return 0;
    }
    long weight = OVERHEAD_BYTES + name.size();
    for (KeptVersion<V> version : timeline.versions()) {
      V value = version.value();
      weight += OVERHEAD_BYTES + (value == null ? 0 : type.sizeBytes().applyAsLong(value));
    }
    return weight;
  }

  private RegionPadding paddingOf(@Nullable Timeline<V> timeline) {
    RegionPadding sum = RegionPadding.NONE;
    if (timeline != null) {
      for (KeptVersion<V> version : timeline.versions()) {
        V value = version.value();
        sum = sum.plus(RegionPadding.of(value == null ? 0 : type.sizeBytes().applyAsLong(value)));
        if (value instanceof Znode node && node.acl().entries().size() > 1) {
          // The version may be the only user of its ACL. The weight covers one entry.
          sum = sum.plus(RegionPadding.ofOverhead(HeapBytes.of(node.acl())));
        }
      }
    }
    return sum;
  }

  /** Covers positions, times and sizes. The values were checked while they were current. */
  private long hashOf(Bytes name, @Nullable Timeline<V> timeline, long weight) {
    if (timeline == null) {
      return 0;
    }
    long hash = Hash64.of(Hash64.of(name), timeline.firstCreated(), weight);
    for (KeptVersion<V> version : timeline.versions()) {
      hash = Hash64.of(hash, version.position(), version.timeMs());
    }
    return hash;
  }
}
