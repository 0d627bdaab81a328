package io.quorate.state.tree;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A mutable write buffer over a {@link ZnodeTree}. Lookups check the pending changes first, then
 * the tree. {@link #tree} applies the changes in one batch, so that a znode that changed many
 * times, such as the parent of many new znodes, is written only once.
 *
 * <p>Performs no validation: the state machine checks versions, permissions and limits. Not
 * thread-safe.
 */
public final class TreeDraft {
  /** Up to this many pending changes are searched linearly instead of through {@link #byPath}. */
  private static final int MAX_LINEAR_SEARCH = 4;

  /**
   * Size of the position cache. A command typically reads a znode and its parent, then updates
   * both.
   */
  private static final int POSITION_CACHE_SIZE = 4;

  private final ArrayList<Change> changes = new ArrayList<>();
  private ZnodeTree tree;

  /**
   * Index of the pending changes, populated once there are more than {@link #MAX_LINEAR_SEARCH}.
   */
  private final Map<ZPath, Change> byPath = new LinkedHashMap<>();

  /**
   * Recently looked-up paths without a pending change; {@link #cachedPositions} has their positions
   * in the tree.
   */
  private final @Nullable ZPath[] cachedPaths = new ZPath[POSITION_CACHE_SIZE];

  private final long[] cachedPositions = new long[POSITION_CACHE_SIZE];
  private int nextCacheIndex;

  /** A pending change: the znode that the tree has at a path, and its replacement. */
  static final class Change {
    final byte[] key;

    /** See {@link ZnodeTree#locate}. */
    long position;

    final @Nullable Znode before;
    @Nullable Znode after;
    private final ZPath path;

    private Change(ZPath path, long position, @Nullable Znode before, @Nullable Znode after) {
      this.path = path;
      this.position = position;
      this.key = path.key();
      this.before = before;
      this.after = after;
    }
  }

  public TreeDraft(ZnodeTree tree) {
    this.tree = tree;
  }

  /** Applies all pending changes and returns the resulting tree. */
  public ZnodeTree tree() {
    if (!changes.isEmpty()) {
      tree = tree.with(changes);
      clear();
    }
    return tree;
  }

  /**
   * Returns the instance shared by znodes with an equal ACL, or {@code acl} if there is none.
   * Millions of znodes may share one instance.
   */
  public Acl intern(Acl acl) {
    return tree.intern(acl);
  }

  /**
   * Discards the pending changes and continues from the given tree, such as an earlier result of
   * {@link #tree}.
   */
  public void resetTo(ZnodeTree base) {
    clear();
    tree = base;
  }

  private void clear() {
    changes.clear();
    byPath.clear();
    Arrays.fill(cachedPaths, null);
  }

  /** Returns the znode at {@code path}, or null. */
  public @Nullable Znode find(ZPath path) {
    Change change = pendingChange(path);
    return change == null ? tree.getAt(cachedPositions[locate(path)]) : change.after;
  }

  /** Returns the index of {@code path} in the position cache, compared by identity, or -1. */
  private int cacheIndexOf(ZPath path) {
    for (int i = 0; i < POSITION_CACHE_SIZE; i++) {
      if (cachedPaths[i] == path) {
        return i;
      }
    }
    return -1;
  }

  /** Caches the position of an unchanged path and returns its index in the cache. */
  private int locate(ZPath path) {
    int cached = cacheIndexOf(path);
    if (cached >= 0) {
      return cached;
    }
    int index = nextCacheIndex;
    cachedPositions[index] = tree.locate(path);
    cachedPaths[index] = path;
    nextCacheIndex = (index + 1) % POSITION_CACHE_SIZE;
    return index;
  }

  /** Returns the pending change at {@code path}, or null. */
  private @Nullable Change pendingChange(ZPath path) {
    return cacheIndexOf(path) >= 0 ? null : findChange(path);
  }

  private @Nullable Change findChange(ZPath path) {
    if (changes.size() > MAX_LINEAR_SEARCH) {
      return byPath.get(path);
    }
    for (int i = 0; i < changes.size(); i++) {
      if (changes.get(i).path.equals(path)) {
        return changes.get(i);
      }
    }
    return null;
  }

  public boolean contains(ZPath path) {
    return find(path) != null;
  }

  /** See {@link ZnodeTree#forEachBelow}. */
  public void forEachBelow(ZPath top, BiConsumer<ZPath, Znode> visitor) {
    tree().forEachBelow(top, visitor);
  }

  /** See {@link ZnodeTree#countBelow}. */
  public int countBelow(ZPath top, int limit) {
    return tree().countBelow(top, limit);
  }

  /** Stores a znode without updating its parent. */
  public void put(ZPath path, Znode node) {
    put(path, find(path), node);
  }

  /**
   * Like {@link #put(ZPath, Znode)}, for a caller that has already read the current znode.
   *
   * @param before the result of {@link #find} for {@code path}
   */
  public void put(ZPath path, @Nullable Znode before, @Nullable Znode after) {
    Change change = pendingChange(path);
    if (change != null) {
      change.after = after;
      return;
    }
    var added = new Change(path, cachedPositions[locate(path)], before, after);
    for (int i = 0; i < POSITION_CACHE_SIZE; i++) {
      if (path.equals(cachedPaths[i])) {
        cachedPaths[i] = null;
      }
    }
    changes.add(added);
    if (changes.size() == MAX_LINEAR_SEARCH + 1) {
      changes.forEach(each -> byPath.put(each.path, each));
    } else if (changes.size() > MAX_LINEAR_SEARCH) {
      byPath.put(path, added);
    }
  }

  /**
   * Creates a znode, increments its parent's child counters and sets the parent's pzxid to {@code
   * node.czxid()}.
   *
   * @param path must not exist
   * @param parent the result of {@link #find} for {@code parentPath}, the parent of {@code path}
   */
  public void create(ZPath path, Znode node, ZPath parentPath, Znode parent) {
    updateParent(parentPath, parent, 1, 1, node.czxid());
    put(path, null, node);
  }

  /** Adds a znode copied from another tree. The parent must exist; only its child count changes. */
  public void load(ZPath path, Znode node) {
    if (!path.isRoot()) {
      ZPath parentPath = path.parent();
      Znode parent = require(parentPath);
      updateParent(parentPath, parent, 0, 1, parent.pzxid());
    }
    put(path, null, node);
  }

  /**
   * Deletes a leaf znode and sets its parent's pzxid to {@code zxid}.
   *
   * @throws IllegalStateException if the znode does not exist or has children
   */
  public void delete(ZPath path, long zxid) {
    ZPath parentPath = path.parent();
    delete(path, require(path), parentPath, require(parentPath), zxid);
  }

  /**
   * Like {@link #delete(ZPath, long)}, for a caller that has already read the znode and its parent.
   *
   * @param node the result of {@link #find} for {@code path}
   * @param parent the result of {@link #find} for {@code parentPath}, the parent of {@code path}
   * @throws IllegalStateException if the znode has children
   */
  public void delete(ZPath path, Znode node, ZPath parentPath, Znode parent, long zxid) {
    if (node.numChildren() > 0) {
      throw new IllegalStateException(path + " has children");
    }
    put(path, node, null);
    updateParent(parentPath, parent, 0, -1, zxid);
  }

  /**
   * Like {@link #delete}, but ignores the znode's child count. For the root of a subtree whose
   * descendants are already removed.
   */
  public void deleteSubtreeRoot(ZPath path, long zxid) {
    ZPath parentPath = path.parent();
    Znode parent = require(parentPath);
    remove(path);
    updateParent(parentPath, parent, 0, -1, zxid);
  }

  /** Removes a znode, if present, without updating its parent. */
  public void remove(ZPath path) {
    Znode node = find(path);
    if (node != null) {
      put(path, node, null);
    }
  }

  /** Reverts {@link #create} and restores the parent's previous pzxid. */
  public void undoCreate(ZPath path, long parentPzxid) {
    ZPath parentPath = path.parent();
    Znode parent = require(parentPath);
    remove(path);
    updateParent(parentPath, parent, -1, -1, parentPzxid);
  }

  /** Reverts {@link #delete}: restores {@code node} and the parent's previous pzxid. */
  public void undoDelete(ZPath path, Znode node, long parentPzxid) {
    ZPath parentPath = path.parent();
    Znode parent = require(parentPath);
    put(path, node);
    updateParent(parentPath, parent, 0, 1, parentPzxid);
  }

  /** Adjusts a parent's creation and child counters and sets its pzxid. */
  private void updateParent(ZPath path, Znode parent, int creations, int children, long pzxid) {
    put(
        path,
        parent,
        parent.withChildren(
            parent.childCreations() + creations, parent.numChildren() + children, pzxid));
  }

  private Znode require(ZPath path) {
    Znode node = find(path);
    if (node == null) {
      throw new IllegalStateException(path + " is not there");
    }
    return node;
  }
}
