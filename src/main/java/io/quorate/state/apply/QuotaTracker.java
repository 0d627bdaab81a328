package io.quorate.state.apply;

import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.mvcc.KeyMap;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.QuotaUsage;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.ZPath;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how one command changes the usage of the rules' quotas. Not thread-safe.
 *
 * <p>Only the net effect counts, so a move within a full scope succeeds. A command violates a quota
 * if it raises the count or the size, and leaves that above its limit.
 */
final class QuotaTracker {
  private final Rules rules;
  private final QuotaUsage base;

  /** The scopes that the command has changed, by {@link RuleSet#version}. */
  private final Map<Long, ChangedScope> changed = new LinkedHashMap<>();

  private KeyMap trackedKeys;
  private int operationIndex;

  /** A violated quota, and the operation of a transaction since which it has been violated. */
  record Excess(int operationIndex, Rejected rejection) {}

  QuotaTracker(StateDraft draft) {
    rules = draft.rules;
    base = draft.quotaUsage;
    trackedKeys = draft.keys.keys();
  }

  void beginOperation(int index) {
    operationIndex = index;
  }

  void trackZnode(ZPath path, Usage change) {
    rules.forEachQuota(path, set -> scopeOf(set).add(change, path));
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
      return isCountViolated() || after.bytes() > before.bytes() && quota.isSizeExceededBy(after);
    }

    private boolean isCountViolated() {
      return after.count() > before.count() && quota.isCountExceededBy(after);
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
