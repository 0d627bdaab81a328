package io.quorate.query;

import io.quorate.query.Relation.Comparison;
import io.quorate.query.Relation.Filter;
import io.quorate.query.value.SqlType;
import io.quorate.query.value.SqlValues;
import io.quorate.state.State;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An access path for the znode tree, derived from a predicate. It consists of point lookups, child
 * scans and path prefix scans, and avoids a full scan.
 */
final class PathRanges {
  /** The columns of {@link ZnodeRow} that support an index lookup. */
  enum Index {
    PATH,
    PARENT,
    OWNER
  }

  private final State state;
  private final Set<ZPath> znodes = new LinkedHashSet<>();
  private final Set<ZPath> parents = new LinkedHashSet<>();
  private final List<String> prefixes = new ArrayList<>();

  private boolean isFullScan;

  private PathRanges(State state) {
    this.state = state;
  }

  /** Returns the most selective access path among {@code filters}, or else a full scan. */
  static PathRanges of(List<Filter> filters, State state, IndexResolver resolver) {
    PathRanges best = null;
    for (Filter filter : filters) {
      PathRanges ranges = of(filter, state, resolver);
      if (ranges != null && (best == null || ranges.isMoreSelectiveThan(best))) {
        best = ranges;
      }
    }
    return best == null ? fullScan(state) : best;
  }

  private static PathRanges fullScan(State state) {
    var all = new PathRanges(state);
    all.isFullScan = true;
    all.znodes.add(ZPath.ROOT);
    return all;
  }

  interface IndexResolver {
    @Nullable Index indexOf(int column);
  }

  private static @Nullable PathRanges of(Filter filter, State state, IndexResolver resolver) {
    var ranges = new PathRanges(state);
    for (Comparison comparison : filter.anyOf()) {
      Index index = resolver.indexOf(comparison.column());
      if (index == null || !ranges.add(index, comparison)) {
        return null;
      }
    }
    return ranges;
  }

  private boolean add(Index index, Comparison comparison) {
    Object value = comparison.value().evaluate();
    if (comparison.operator().equals("like")) {
      String pattern = SqlValues.toText(value);
      if (index != Index.PATH) {
        return false;
      }
      // Every path starts with "/", so that prefix selects nothing more narrowly than a full scan.
      String prefix = pattern == null ? "" : new LikePattern(pattern, null, false).literalPrefix();
      if (prefix.length() < 2 && pattern != null) {
        return false;
      }
      if (pattern != null) {
        if (prefixes.stream().noneMatch(prefix::startsWith)) { // each subtree is scanned only once
          prefixes.removeIf(other -> other.startsWith(prefix));
          prefixes.add(prefix);
        }
      }
      return true;
    }
    if (!comparison.operator().equals("=")) {
      return false;
    }
    if (index == Index.OWNER) {
      if (SqlValues.convert(value, SqlType.BIGINT) instanceof Long session) {
        znodes.addAll(state.ephemeralsOf(session));
      }
      return true;
    }
    ZPath path = parsePath(value);
    if (path != null) {
      (index == Index.PATH ? znodes : parents).add(path);
    }
    return true;
  }

  private static @Nullable ZPath parsePath(@Nullable Object value) {
    try {
      return value instanceof String text ? ZPath.of(text) : null;
    } catch (IllegalPathException e) {
      return null; // an invalid path matches no znode
    }
  }

  private boolean isMoreSelectiveThan(PathRanges other) {
    if (prefixes.isEmpty() != other.prefixes.isEmpty()) {
      return prefixes.isEmpty();
    }
    if (parents.isEmpty() != other.parents.isEmpty()) {
      return parents.isEmpty();
    }
    return shortestPrefixLength() > other.shortestPrefixLength();
  }

  private int shortestPrefixLength() {
    return prefixes.stream().mapToInt(String::length).min().orElse(0);
  }

  /** Visits each znode once, even if several ranges contain it. */
  boolean forEach(ZnodeTree.Visitor visitor) {
    var shouldContinue =
        new Object() {
          boolean value = true;
        };
    for (ZPath path : znodes) {
      Znode node = state.find(path);
      if (node != null && !visitor.visit(path, node)) {
        return false;
      }
    }
    if (isFullScan) {
      state
          .tree()
          .forEachBelow(
              ZPath.ROOT, null, (path, node) -> shouldContinue.value = visitor.visit(path, node));
      return shouldContinue.value;
    }
    for (ZPath parent : parents) {
      state
          .tree()
          .forEachChild(
              parent,
              null,
              (path, node) -> {
                shouldContinue.value = znodes.contains(path) || visitor.visit(path, node);
                return shouldContinue.value;
              });
      if (!shouldContinue.value) {
        return false;
      }
    }
    for (int i = 0; i < prefixes.size(); i++) {
      List<String> earlierPrefixes = prefixes.subList(0, i);
      state
          .tree()
          .forEachStartingWith(
              prefixes.get(i),
              (path, node) -> {
                boolean isSeen =
                    earlierPrefixes.stream().anyMatch(path.toString()::startsWith)
                        || !znodes.isEmpty() && znodes.contains(path)
                        || !parents.isEmpty() && parents.contains(path.parent());
                shouldContinue.value = isSeen || visitor.visit(path, node);
                return shouldContinue.value;
              });
      if (!shouldContinue.value) {
        return false;
      }
    }
    return true;
  }
}
