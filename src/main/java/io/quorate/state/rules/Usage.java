package io.quorate.state.rules;

import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyMap;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import org.jspecify.annotations.Nullable;

/**
 * The amount of data that counts against a {@link Quota}, or a change of it.
 *
 * @param count the number of znodes or keys
 * @param bytes the size of the znodes' data, as in ZooKeeper, or of the keys and their values
 */
public record Usage(long count, long bytes) {
  public static final Usage ZERO = new Usage(0, 0);

  public static Usage of(@Nullable KeyValue key) {
    return key == null ? ZERO : new Usage(1, key.size());
  }

  /** Scans the znode at {@code root} and its descendants. */
  public static Usage ofSubtree(ZnodeTree tree, ZPath root) {
    Znode node = tree.find(root);
    if (node == null) {
      return ZERO;
    }
    long[] countAndBytes = {1, node.dataLength()};
    tree.forEachNodeBelow(
        root,
        descendant -> {
          countAndBytes[0]++;
          countAndBytes[1] += descendant.dataLength();
        });
    return new Usage(countAndBytes[0], countAndBytes[1]);
  }

  /** Scans the data that a rule's quota on {@code scope} covers. */
  public static Usage ofScope(RuleScope scope, ZnodeTree tree, KeyMap keys) {
    return switch (scope) {
      case RuleScope.Subtree(ZPath root) ->
          ofSubtree(tree, root).minus(root.isRoot() ? ofSubtree(tree, Quota.EXEMPT_SUBTREE) : ZERO);
      case RuleScope.KeyPrefix(Bytes prefix) -> ofKeys(keys.cursor(KeyRange.ofPrefix(prefix)));
    };
  }

  private static Usage ofKeys(KeyCursor cursor) {
    Usage sum = ZERO;
    for (KeyValue key = cursor.next(); key != null; key = cursor.next()) {
      sum = sum.plus(of(key));
    }
    return sum;
  }

  public Usage plus(Usage other) {
    return new Usage(count + other.count, bytes + other.bytes);
  }

  public Usage minus(Usage other) {
    return new Usage(count - other.count, bytes - other.bytes);
  }
}
