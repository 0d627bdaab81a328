package io.quorate.migration.mirror;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The znode operations of one transaction, and the tree that they will produce. Not thread-safe.
 */
final class TreeEdits {
  private final State state;
  private final List<Command.Op> ops = new ArrayList<>();

  /** The znodes that exist after the operations, as far as they have been looked up. */
  private final NavigableMap<String, Znode> drafts = new TreeMap<>();

  private final Set<ZPath> deletedSubtrees = new HashSet<>();

  /** The non-zero amounts by which sequence counters change after the other operations. */
  private final NavigableMap<String, Integer> counterCorrections = new TreeMap<>();

  TreeEdits(State state) {
    this.state = state;
  }

  int count() {
    return ops.size() + counterCorrections.size();
  }

  List<Command.Op> operations() {
    var all = new ArrayList<>(ops);
    counterCorrections.forEach((path, by) -> all.add(new Command.Advance(ZPath.of(path), by)));
    return all;
  }

  /** Returns a znode after the operations. Its zxids, times, versions and child count are stale. */
  @Nullable Znode find(ZPath path) {
    Znode draft = drafts.get(path.toString());
    if (draft != null) {
      return draft;
    }
    for (ZPath ancestor = path; !ancestor.isRoot(); ancestor = ancestor.parent()) {
      if (deletedSubtrees.contains(ancestor)) {
        return null;
      }
    }
    return state.find(path);
  }

  private Znode existing(ZPath path) {
    return Objects.requireNonNull(find(path));
  }

  /** Creates a znode, and leaves its parent's sequence counter unchanged. */
  void create(ZPath path, @Nullable Bytes data, @Nullable String type, Acl acl, Lifetime lifetime) {
    ops.add(
        new Command.Create(
            path.parent(),
            path.name(),
            Command.Naming.EXACT,
            data,
            type,
            acl,
            lifetime,
            Command.Parents.REQUIRED));
    drafts.put(path.toString(), Znode.create(data, type, acl, lifetime, 0, 0));
    correctCounter(path.parent(), -1);
  }

  boolean hasData(ZPath path, @Nullable Bytes data, @Nullable String type) {
    Znode node = existing(path);
    return ZnodeAttribute.VALUE.isEqual(node, node.withData(data, type, 0, 0));
  }

  void setData(ZPath path, @Nullable Bytes data, @Nullable String type) {
    ops.add(new Command.SetData(path, data, type, Precondition.NONE));
    drafts.put(path.toString(), existing(path).withData(data, type, 0, 0));
  }

  void setAcl(ZPath path, Acl acl) {
    Znode node = existing(path);
    Znode changed = node.withAcl(acl);
    if (!ZnodeAttribute.ACL.isEqual(node, changed)) {
      ops.add(new Command.SetAcl(path, acl, Precondition.NONE));
      drafts.put(path.toString(), changed);
    }
  }

  void setLifetime(ZPath path, Lifetime lifetime) {
    Znode node = existing(path);
    Znode changed = node.withLifetime(lifetime);
    if (!ZnodeAttribute.LIFETIME.isEqual(node, changed)) {
      ops.add(new Command.SetLifetime(path, lifetime));
      drafts.put(path.toString(), changed);
    }
  }

  /** Sets the counter that numbers a znode's sequential children. */
  void setCounter(ZPath path, int childCreations) {
    Znode node = existing(path);
    if (node.childCreations() != childCreations) {
      correctCounter(path, childCreations - node.childCreations());
      redraft(path, node, childCreations);
    }
  }

  private void correctCounter(ZPath path, int amount) {
    counterCorrections.merge(path.toString(), amount, (a, b) -> a + b == 0 ? null : a + b);
  }

  private void redraft(ZPath path, Znode node, int childCreations) {
    drafts.put(
        path.toString(),
        Znode.restore(
            node.data().orElse(null),
            node.contentType().orElse(null),
            node.acl(),
            node.lifetime(),
            node.stat(),
            childCreations));
  }

  /** Deletes a subtree, if it exists. */
  void delete(ZPath path) {
    if (find(path) != null) {
      ops.add(new Command.DeleteTree(path, Precondition.NONE));
      deletedSubtrees.add(path);
      for (NavigableMap<String, ?> byPath : List.of(drafts, counterCorrections)) {
        byPath.remove(path.toString());
        byPath.subMap(path + "/", path + "0").clear(); // "0" sorts right after "/"
      }
    }
  }

  /**
   * Deletes a subtree from its leaves up, because one command can delete only so many znodes.
   *
   * @return false if the transaction reached {@code maxCount} operations first
   */
  boolean prune(ZPath path, int maxCount) {
    if (find(path) == null) {
      return true;
    }
    state.tree().forEachChild(path, null, (child, node) -> prune(child, maxCount));
    if (count() >= maxCount) {
      return false;
    }
    delete(path);
    return true;
  }
}
