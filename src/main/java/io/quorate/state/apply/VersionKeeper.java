package io.quorate.state.apply;

import io.quorate.state.history.Change;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.kept.VersionStore.Stamp;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Derives the {@link KeptVersions} after one command from those before it. Not thread-safe.
 *
 * <p>A znode or key has a timeline only while a rule with {@code keepVersions} applies to it.
 */
final class VersionKeeper {
  /** The {@link WorkBudget} cost of changing a timeline. */
  private static final int UNITS_PER_TIMELINE = 4;

  /** Its znodes are derived from the rest of the state. */
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");

  private final StateDraft draft;
  private final Rules rules;
  private VersionStore<Znode> znodes;
  private VersionStore<KeyValue> keys;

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
      Znode before = change.before();
      Znode after = change.after();
      if (after == null) {
        if (before != null) {
          znodes = znodes.recordDelete(KeptVersions.nameOf(change.path()), before, stamp);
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
      keys = KeptVersions.NONE.keys(); // replaced from a snapshot: the changes are unknown
      return;
    }
    KeySpace.RevisionCursor revisions = current.eventsFrom(previous + 1);
    while (revisions.next()) {
      var stamp = new Stamp(revisions.revision(), zxid, timeMs, changedBy);
      for (KeyEvent event : revisions.events()) {
        Bytes key = event.key();
        if (event instanceof KeyEvent.Deleted deleted) {
          keys = keys.recordDelete(key, deleted.before(), stamp);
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

  /** Drops the versions in {@code scope} that the rules no longer require. */
  void trim(RuleScope scope) {
    switch (scope) {
      case RuleScope.Subtree(ZPath root) ->
          draft.kept.forEachWithin(
              root,
              (path, timeline) -> znodes = znodes.trim(KeptVersions.nameOf(path), limitOf(path)));
      case RuleScope.KeyPrefix(Bytes prefix) ->
          draft.kept.keys().forEach(prefix, (key, timeline) -> keys = keys.trim(key, limitOf(key)));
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
