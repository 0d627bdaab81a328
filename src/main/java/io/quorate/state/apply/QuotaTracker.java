package io.quorate.state.apply;

import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.mvcc.KeyMap;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.QuotaUsage;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how one command changes the usage of the rules' quotas. Not thread-safe.
 *
 * <p>Only the net effect counts, so a move within a full scope succeeds. A command violates a quota
 * if it raises the count or the size, and leaves that above its limit.
 *
 * <p>From {@link FormatLevel#QUOTA_RESERVE}, a failover must succeed at a full quota. Temporary
 * data then has a reserve above the limit, which no other data can use up, and empty containers
 * have another. Permanent data never grows beyond the limit, not even if it replaces either of
 * them.
 */
final class QuotaTracker {
  private final Rules rules;
  private final QuotaUsage base;
  private final boolean hasReserve;

  /** The scopes that the command has changed, by {@link RuleSet#version}. */
  private final Map<Long, ChangedScope> changed = new LinkedHashMap<>();

  private KeyMap trackedKeys;
  private int operationIndex;

  /** A violated quota, and the operation of a transaction since which it has been violated. */
  record Excess(int operationIndex, Rejected rejection) {}

  QuotaTracker(StateDraft draft) {
    rules = draft.rules;
    base = draft.quotaUsage;
    hasReserve = draft.level >= FormatLevel.QUOTA_RESERVE;
    trackedKeys = draft.keys.keys();
  }

  void beginOperation(int index) {
    operationIndex = index;
  }

  void trackZnode(ZPath path, Usage change) {
    rules.forEachQuota(path, set -> scopeOf(set).add(change, path));
  }

  /**
   * Keeps the quotas that cover {@code source} from rejecting the command. It moves items out of
   * there, and may add only an item folder.
   */
  void exemptScopesOf(ZPath source) {
    rules.forEachQuota(source, set -> scopeOf(set).isExempt = true);
  }

  /** Tracks the differences between {@code keys} and those of the previous call. */
  void trackKeys(KeyMap keys) {
    if (rules.hasKeyQuotas()) {
      keys.diffVersions(trackedKeys, this::trackKey);
      trackedKeys = keys;
    }
  }

  private void trackKey(@Nullable KeyValue before, @Nullable KeyValue after) {
    Usage change = Usage.of(after).minus(Usage.of(before));
    if (!change.equals(Usage.ZERO)) {
      KeyValue key = Objects.requireNonNull(after == null ? before : after);
      rules.forEachQuota(key.key(), set -> scopeOf(set).add(change, null));
    }
  }

  private ChangedScope scopeOf(RuleSet set) {
    return changed.computeIfAbsent(set.version(), version -> new ChangedScope(set));
  }

  /** Returns a quota that the changes so far violate, or null. */
  @Nullable Excess findExcess() {
    for (ChangedScope scope : changed.values()) {
      if (scope.isViolated()) {
        return scope.excess();
      }
    }
    return null;
  }

  /** Whether a changed scope is above a limit, so that any further change may violate it. */
  boolean isAboveLimit() {
    for (ChangedScope scope : changed.values()) {
      if (scope.quota.isCountExceededBy(scope.after) || scope.quota.isSizeExceededBy(scope.after)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the empty container at {@code path} can become persistent within its quotas. */
  boolean hasCapacityToPersist(ZPath path) {
    var scopes = new ArrayList<ChangedScope>();
    rules.forEachQuota(path, set -> scopes.add(scopeOf(set)));
    return !hasReserve
        || scopes.stream().allMatch(scope -> !scope.quota.isCountExceededBy(scope.after));
  }

  /** Must follow all other changes of the draft, so that no change of its keys is missed. */
  void commitTo(StateDraft draft) {
    trackKeys(draft.keys.keys());
    for (ChangedScope scope : changed.values()) {
      draft.quotaUsage = draft.quotaUsage.with(scope.set, scope.after);
    }
  }

  private final class ChangedScope {
    private final RuleSet set;
    private final Quota quota;
    private final Usage before;
    private Usage after;
    private boolean isExempt;

    // The latest change before which the quota was not violated.
    private int causeIndex;
    private @Nullable ZPath causePath;

    ChangedScope(RuleSet set) {
      this.set = set;
      quota = set.quota();
      before = base.of(set);
      after = before;
    }

    void add(Usage change, @Nullable ZPath path) {
      if (!isViolated()) {
        causeIndex = operationIndex;
        causePath = path;
      }
      after = after.plus(change);
    }

    boolean isViolated() {
      return !isExempt && (isCountViolated() || isSizeViolated());
    }

    private boolean isCountViolated() {
      return violatesLimit(Usage::count, Usage::permanentCount, quota.maxCount())
          || (hasReserve && (exceedsCountReserve() || exceedsContainerReserve()));
    }

    private boolean isSizeViolated() {
      return violatesLimit(Usage::bytes, Usage::permanentBytes, quota.maxBytes())
          || (hasReserve && exceedsSizeReserve());
    }

    private boolean violatesLimit(
        ToLongFunction<Usage> totalOf, ToLongFunction<Usage> permanentOf, long limit) {
      boolean growsAboveLimit = grows(totalOf) && totalOf.applyAsLong(after) > limit;
      if (!hasReserve) {
        return growsAboveLimit;
      }
      return grows(permanentOf) && (growsAboveLimit || permanentOf.applyAsLong(after) > limit);
    }

    /** Containers and item folders may be above the limit themselves, so they are left out. */
    private boolean exceedsCountReserve() {
      long count = after.count() - after.containerCount() - after.itemFolderCount();
      long used = Math.min(after.temporaryCount(), count - quota.maxCount());
      return grows(Usage::temporaryCount) && used > quota.reserveCount();
    }

    private boolean exceedsSizeReserve() {
      long used = Math.min(after.temporaryBytes(), after.bytes() - quota.maxBytes());
      return grows(Usage::temporaryBytes) && used > quota.reserveBytes();
    }

    /**
     * A queue's znode looks like any other container, so each item folder offsets one. Containers
     * that are created alone leave a second reserve to those that come with a lock node.
     */
    private boolean exceedsContainerReserve() {
      long excess = Math.max(0, after.count() - quota.maxCount());
      long used = Math.min(after.containerCount(), excess) - after.itemFolderCount();
      long reserve = grows(Usage::temporaryCount) ? 2 * quota.reserveCount() : quota.reserveCount();
      return grows(Usage::containerCount) && used > reserve;
    }

    private boolean grows(ToLongFunction<Usage> amountOf) {
      return amountOf.applyAsLong(after) > amountOf.applyAsLong(before);
    }

    /** Omits the usage, because the author may have access to only a part of the scope. */
    Excess excess() {
      String limit =
          isCountViolated() ? "maxCount " + quota.maxCount() : "maxBytes " + quota.maxBytes();
      String detail =
          Quota.RULE_REJECTION_PREFIX
              + set.scope()
              + " has "
              + limit
              + "; delete data there, or raise the limit";
      return new Excess(causeIndex, Rejected.of(ErrorCode.QUOTAEXCEEDED, causePath, detail));
    }
  }
}
