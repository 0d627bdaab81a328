package io.quorate.state.rules;

import io.quorate.state.mvcc.KeyMap;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.state.tree.ZooVector;
import java.util.Comparator;
import java.util.Objects;

/**
 * The {@link Usage} of every {@link RuleSet} that has a quota. Immutable. It is derived from the
 * data: {@code apply} updates it incrementally, and loading a state measures it.
 */
public final class QuotaUsage {
  public static final QuotaUsage NONE =
      new QuotaUsage(ZooVector.empty(Comparator.<Long>naturalOrder()));

  /** The key is {@link RuleSet#version}, which is unique. */
  private final ZooVector<Long, Usage> bySet;

  private QuotaUsage(ZooVector<Long, Usage> bySet) {
    this.bySet = bySet;
  }

  /** Scans the scope of every quota. */
  public static QuotaUsage measure(Rules rules, ZnodeTree tree, KeyMap keys) {
    QuotaUsage usage = NONE;
    for (RuleSet set : rules.withQuota()) {
      usage = usage.with(set, Usage.ofScope(set.scope(), tree, keys));
    }
    return usage;
  }

  public boolean isEmpty() {
    return bySet.isEmpty();
  }

  /** Returns the usage of {@code set}, which must have a quota and belong to the same state. */
  public Usage of(RuleSet set) {
    return Objects.requireNonNull(bySet.get(set.version()), "the rule set has no quota");
  }

  public QuotaUsage with(RuleSet set, Usage usage) {
    return new QuotaUsage(bySet.put(set.version(), usage));
  }

  public QuotaUsage without(RuleSet set) {
    return new QuotaUsage(bySet.remove(set.version()));
  }

  /** A hash for the consistency check; 0 if there is no quota. */
  public long digest() {
    long hash = 0;
    for (ZooVector.Cursor<Long, Usage> cursor = bySet.cursor(); cursor.next(); ) {
      hash = 1_000_003 * (1_000_003 * hash + cursor.value().count()) + cursor.value().bytes();
    }
    return hash;
  }
}
