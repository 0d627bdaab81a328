package io.quorate.state.apply;

import io.quorate.state.FormatLevel;
import io.quorate.state.history.Change;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.kept.Coverage;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.Timeline;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.kept.VersionStore.Stamp;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Derives the {@link KeptVersions} after one command from those before it. Not thread-safe.
 *
 * <p>A znode or key has a timeline only while a rule with {@code keepVersions} applies to it. Every
 * other deletion in the scope of such a rule, and every dropped timeline, leaves a gap in the
 * {@link Coverage}. After each command, every scope is within its {@code maxKeptBytes}.
 */
final class VersionKeeper {
  /** The {@link WorkBudget} cost of changing a timeline. */
  private static final int UNITS_PER_TIMELINE = 4;

  /** The {@link WorkBudget} cost of dropping a version that exceeds {@code maxKeptBytes}. */
  private static final int UNITS_PER_DROP = 8;

  /** A nested scope is first, because the versions that it drops also leave the enclosing ones. */
  private static final Comparator<RuleSet> INNERMOST_FIRST =
      Comparator.comparing((RuleSet set) -> prefixOf(set.scope()))
          .reversed()
          .thenComparingLong(RuleSet::version);

  /** Its znodes are derived from the rest of the state. */
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");

  private final StateDraft draft;
  private final Rules rules;
  private VersionStore<Znode> znodes;
  private VersionStore<KeyValue> keys;

  /** The sets with {@code maxKeptBytes} in whose scope a change was recorded, by version. */
  private final Map<Long, RuleSet> changedLimits = new LinkedHashMap<>();

  /** Likewise, the sets whose quota may be the default of {@code maxKeptBytes}. */
  private final Map<Long, RuleSet> changedQuotas = new LinkedHashMap<>();

  /**
   * @param rules the rules after the command
   */
  VersionKeeper(StateDraft draft, Rules rules) {
    this.draft = draft;
    this.rules = rules;
    znodes = draft.kept.znodes();
    keys = draft.kept.keys();
  }

  KeptVersions result() {
    return draft.kept.withZnodes(znodes).withKeys(keys);
  }

  /** Records the changes of the tree. A change of only the ACL is not a new version. */
  void recordZnodes(List<Change> changes, Stamp stamp) {
    for (Change change : changes) {
      rules.forEachKeptLimit(change.path(), this::addChangedLimit);
      rules.forEachQuota(change.path(), this::addChangedQuota);
      Znode before = change.before();
      Znode after = change.after();
      if (after == null) {
        if (before != null) {
          boolean isValue =
              before.dataLength() > 0
                  && !before.isEphemeral()
                  && !change.path().isWithin(SYSTEM_PATH);
          znodes =
              recordDelete(
                  znodes,
                  KeptVersions.nameOf(change.path()),
                  before,
                  stamp,
                  isValue && rules.isInKeepingScope(change.path()));
        }
      } else if (before == null || before.version() != after.version()) {
        int limit = limitOf(change.path());
        if (limit > 0) {
          znodes =
              znodes.recordWrite(KeptVersions.nameOf(change.path()), before, after, stamp, limit);
        }
      }
    }
  }

  /** Records the revisions after {@code previous}. */
  void recordKeys(long previous, long zxid, long timeMs, @Nullable ChangedBy changedBy) {
    KeySpace current = draft.keys;
    if (current.revision() < previous || current.compactRevision() > previous + 1) {
      // Replaced from a snapshot: the changes are unknown.
      keys =
          withGap(
              KeptVersions.NONE.keys(),
              Bytes.EMPTY,
              new Stamp(current.revision(), zxid, timeMs, null));
      return;
    }
    KeySpace.RevisionCursor revisions = current.eventsFrom(previous + 1);
    while (revisions.next()) {
      var stamp = new Stamp(revisions.revision(), zxid, timeMs, changedBy);
      for (KeyEvent event : revisions.events()) {
        Bytes key = event.key();
        rules.forEachKeptLimit(key, this::addChangedLimit);
        rules.forEachQuota(key, this::addChangedQuota);
        if (event instanceof KeyEvent.Deleted deleted) {
          keys =
              recordDelete(
                  keys,
                  key,
                  deleted.before(),
                  stamp,
                  deleted.before().lease() == 0 && rules.isInKeepingScope(key));
        } else {
          int limit = limitOf(key);
          if (limit > 0) {
            keys =
                keys.recordWrite(
                    key, event.previous().orElse(null), event.keyValue(), stamp, limit);
          }
        }
      }
    }
  }

  private void addChangedLimit(RuleSet set) {
    changedLimits.put(set.version(), set);
  }

  private void addChangedQuota(RuleSet set) {
    if (draft.level >= FormatLevel.DEFAULT_KEPT_LIMIT && !RuleSet.limitsKeptBytes(set.rules())) {
      changedQuotas.put(set.version(), set);
    }
  }

  /**
   * Restores {@code maxKeptBytes} after the recorded changes. Versions are dropped in the order in
   * which they were replaced or deleted, not written, so a value that was current for a year is
   * still available just after a bad change. The scopes were within their limits before, so the
   * work is proportional to the size of the values that were replaced or deleted.
   */
  void enforceLimits() {
    changedLimits.values().stream()
        .sorted(INNERMOST_FIRST)
        .forEachOrdered(set -> enforceLimit(set, Integer.MAX_VALUE));
    changedQuotas.values().stream().sorted(INNERMOST_FIRST).forEachOrdered(this::enforceDefault);
  }

  /**
   * Stops the growth beyond {@code maxBytes}, and leaves an earlier excess. A tenant may set its
   * own quota, so that must not shorten what an enclosing rule keeps.
   */
  private void enforceDefault(RuleSet set) {
    RuleScope scope = set.scope();
    if (keptBytes(scope) > set.quota().maxBytes() && !rules.keepsVersionsAbove(set)) {
      long bytesBefore = new VersionKeeper(draft, rules).keptBytes(scope);
      limit(scope, Math.max(bytesBefore, set.quota().maxBytes()), Integer.MAX_VALUE);
    }
  }

  /** Drops up to {@code maxCount} of the oldest versions, while they exceed the set's limit. */
  void enforceLimit(RuleSet set, int maxCount) {
    limit(set.scope(), set.maxKeptBytes(), maxCount);
  }

  private void limit(RuleScope scope, long maxBytes, int maxCount) {
    switch (scope) {
      case RuleScope.Subtree(ZPath root) ->
          znodes = charged(znodes.limitedTo(KeptVersions.rangesOf(root), maxBytes, maxCount));
      case RuleScope.KeyPrefix(Bytes prefix) ->
          keys = charged(keys.limitedTo(rangesOf(prefix), maxBytes, maxCount));
    }
  }

  private <V> VersionStore<V> charged(VersionStore.Limited<V> limited) {
    draft.budget.spend(1 + (long) limited.droppedCount() * UNITS_PER_DROP);
    return limited.store();
  }

  /** Returns the size that {@code maxKeptBytes} on {@code scope} limits. */
  long keptBytes(RuleScope scope) {
    return switch (scope) {
      case RuleScope.Subtree(ZPath root) -> znodes.keptBytes(KeptVersions.rangesOf(root));
      case RuleScope.KeyPrefix(Bytes prefix) -> keys.keptBytes(rangesOf(prefix));
    };
  }

  private static List<KeyRange> rangesOf(Bytes prefix) {
    return List.of(KeyRange.ofPrefix(prefix));
  }

  private static Bytes prefixOf(RuleScope scope) {
    return switch (scope) {
      case RuleScope.Subtree(ZPath root) -> KeptVersions.prefixOf(root);
      case RuleScope.KeyPrefix(Bytes prefix) -> prefix;
    };
  }

  /** Drops the versions of all znodes, because the tree was replaced at {@code zxid}. */
  void recordTreeReplacement(long zxid) {
    znodes = KeptVersions.NONE.znodes();
    if (rules.keepsVersions()) {
      znodes =
          withGap(
              znodes, KeptVersions.nameOf(ZPath.ROOT), new Stamp(zxid, zxid, draft.timeMs, null));
    }
  }

  /** Records a deletion in its timeline, or else as a gap if a restore would have to undo it. */
  private <V> VersionStore<V> recordDelete(
      VersionStore<V> store, Bytes name, V before, Stamp stamp, boolean isRestorable) {
    VersionStore<V> after = store.recordDelete(name, before, stamp);
    return after.get(name) == null && (isRestorable || store.get(name) != null)
        ? withGap(after, name, stamp)
        : after;
  }

  /** Returns {@code after}, with a gap if it has lost the timeline of {@code name}. */
  private <V> VersionStore<V> withGapIfDropped(
      VersionStore<V> after, Bytes name, Timeline<V> timeline) {
    KeptVersion<V> last = timeline.versions().getLast();
    return after.get(name) != null || last.position() == timeline.firstCreated()
        ? after
        : withGap(after, name, new Stamp(last.position(), last.zxid(), last.timeMs(), null));
  }

  private <V> VersionStore<V> withGap(VersionStore<V> store, Bytes name, Stamp stamp) {
    return draft.level < FormatLevel.KEPT_COVERAGE ? store : store.withGap(name, stamp);
  }

  /** Drops all but the current versions of the znode at {@code root} and its descendants. */
  void purge(ZPath root) {
    draft.kept.forEachWithin(
        root,
        (path, timeline) -> {
          Bytes name = KeptVersions.nameOf(path);
          znodes = withGapIfDropped(znodes.purge(name), name, timeline);
        });
  }

  void purge(KeyRange range) {
    var timelines = keys.timelines().from(range.from());
    while (timelines.next() && range.contains(timelines.key())) {
      keys = withGapIfDropped(keys.purge(timelines.key()), timelines.key(), timelines.value());
    }
  }

  /** Records that {@code scope} starts to keep versions. */
  void startCoverage(RuleScope scope, long zxid) {
    switch (scope) {
      case RuleScope.Subtree(ZPath root) ->
          znodes = withStart(znodes, KeptVersions.prefixOf(root), lastPossibleDeletion(root), zxid);
      case RuleScope.KeyPrefix(Bytes prefix) ->
          keys = withStart(keys, prefix, lastPossibleDeletion(prefix), zxid);
    }
  }

  private <V> VersionStore<V> withStart(
      VersionStore<V> store, Bytes prefix, long position, long zxid) {
    return store.withCoverage(
        store.coverage().withStart(new Coverage.Mark(prefix, position, zxid, draft.timeMs)));
  }

  /** Uses the pzxids, because a replay from the archive starts with an empty history. */
  private long lastPossibleDeletion(ZPath root) {
    Znode top = draft.tree.find(root);
    if (top == null) {
      return draft.zxid;
    }
    long[] last = {top.czxid()};
    BiConsumer<ZPath, Znode> visitor =
        (path, node) -> {
          if (node.childCreations() != node.numChildren()) {
            last[0] = Math.max(last[0], node.pzxid());
          }
        };
    visitor.accept(root, top);
    draft.tree.forEachBelow(root, visitor);
    return last[0];
  }

  private long lastPossibleDeletion(Bytes prefix) {
    draft.budget.spend(draft.keys.eventCount() / WorkBudget.VISITS_PER_UNIT);
    KeyRange range = KeyRange.ofPrefix(prefix);
    long last = Math.min(draft.keys.compactRevision(), draft.keys.revision());
    for (KeySpace.RevisionCursor revisions = draft.keys.eventsFrom(last); revisions.next(); ) {
      for (KeyEvent event : revisions.events()) {
        if (event instanceof KeyEvent.Deleted && range.contains(event.keyValue())) {
          last = revisions.revision();
        }
      }
    }
    return last;
  }

  /** Records that {@code scope} no longer keeps versions. */
  void endCoverage(RuleScope scope) {
    switch (scope) {
      case RuleScope.Subtree(ZPath root) ->
          znodes = znodes.withCoverage(znodes.coverage().withoutStart(KeptVersions.prefixOf(root)));
      case RuleScope.KeyPrefix(Bytes prefix) ->
          keys = keys.withCoverage(keys.coverage().withoutStart(prefix));
    }
  }

  /** Drops the versions in {@code scope} that the rules no longer require. */
  void trim(RuleScope scope) {
    switch (scope) {
      case RuleScope.Subtree(ZPath root) ->
          draft.kept.forEachWithin(
              root,
              (path, timeline) -> {
                Bytes name = KeptVersions.nameOf(path);
                znodes = withGapIfDropped(znodes.trim(name, limitOf(path)), name, timeline);
              });
      case RuleScope.KeyPrefix(Bytes prefix) ->
          draft
              .kept
              .keys()
              .forEach(
                  prefix,
                  (key, timeline) ->
                      keys = withGapIfDropped(keys.trim(key, limitOf(key)), key, timeline));
    }
  }

  /**
   * Makes the existing values in {@code scope} the first kept versions. Stops early if the work
   * budget is exceeded, which the caller must check.
   */
  void track(RuleScope scope, long zxid) {
    switch (scope) {
      case RuleScope.Subtree(ZPath root) -> {
        Znode top = draft.tree.find(root);
        if (top != null && track(root, top)) {
          draft.tree.tree().forEachBelow(root, null, this::track);
        }
      }
      case RuleScope.KeyPrefix(Bytes prefix) -> {
        KeyCursor cursor = draft.keys.keys().cursor(KeyRange.ofPrefix(prefix));
        for (KeyValue key = cursor.next(); key != null && hasBudget(); key = cursor.next()) {
          draft.budget.spend(1);
          if (limitOf(key.key()) > 0) {
            keys = keys.track(key.key(), key, zxid, draft.timeMs);
          }
        }
      }
    }
  }

  private boolean track(ZPath path, Znode node) {
    draft.budget.spend(1);
    if (limitOf(path) > 0) {
      znodes = znodes.track(KeptVersions.nameOf(path), node, node.mzxid(), node.mtime());
    }
    return hasBudget();
  }

  /** Unlike {@link WorkBudget#isExceeded}, does not depend on the other commands of the entry. */
  private boolean hasBudget() {
    return !draft.budget.exceedsEntryLimit();
  }

  private int limitOf(ZPath path) {
    return path.isWithin(SYSTEM_PATH)
        ? 0
        : charge(rules.keepVersions(path), rules.matchSteps(path));
  }

  private int limitOf(Bytes key) {
    return charge(rules.keepVersions(key), rules.matchSteps(key));
  }

  private int charge(int limit, long matchSteps) {
    draft.budget.spend(
        matchSteps / WorkBudget.MATCH_STEPS_PER_UNIT + (limit == 0 ? 0 : UNITS_PER_TIMELINE));
    return limit;
  }
}
