package io.quorate.state.tree;

import static io.quorate.state.tree.VectorNodes.EMPTY_NODE;
import static io.quorate.state.tree.VectorNodes.MAX_SLOTS;
import static io.quorate.state.tree.VectorNodes.MERGE_THRESHOLD;
import static io.quorate.state.tree.VectorNodes.child;
import static io.quorate.state.tree.VectorNodes.extendPath;
import static io.quorate.state.tree.VectorNodes.floorSlot;
import static io.quorate.state.tree.VectorNodes.isPresent;
import static io.quorate.state.tree.VectorNodes.keyAt;
import static io.quorate.state.tree.VectorNodes.leafSlot;
import static io.quorate.state.tree.VectorNodes.pair;
import static io.quorate.state.tree.VectorNodes.position;
import static io.quorate.state.tree.VectorNodes.search;
import static io.quorate.state.tree.VectorNodes.slot;
import static io.quorate.state.tree.VectorNodes.splice;
import static io.quorate.state.tree.VectorNodes.valueAt;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A persistent B-tree map: {@link #put} and {@link #remove} return a new map that shares all but
 * one root-to-leaf path with the old one.
 *
 * <p>Every node, leaf or inner, is a single {@code Object[]} of pairs: (key, value) in a leaf,
 * (smallest key of the subtree, child) in an inner node. All levels therefore use the same search,
 * insert and splice code, an entry costs little more than its 2 references, and a lookup touches 1
 * array per level. All leaves are {@code height} levels below the root.
 *
 * <p>An update copies 1 array of up to {@value VectorNodes#WIDTH} pairs per level, about 1 KiB in a
 * map of 1 million entries. A split caused by an insert at the right end of a node leaves the left
 * node full, so that ascending inserts pack the leaves. A node that drops below 1/4 full is merged
 * with a sibling if both fit into one node.
 *
 * <p>Immutable and thread-safe. Keys and values must not be null, and keys must not be mutated.
 */
public final class ZooVector<K, V> {
  /**
   * Unsigned lexicographic byte order. Searches recognize this instance: they skip the prefix
   * shared by all keys between the current search bounds, and do not call the comparator.
   */
  static final Comparator<byte[]> UNSIGNED_BYTES = Arrays::compareUnsigned;

  private final Comparator<? super K> order;
  private final Object[] root;
  private final int height;
  private final int size;

  private ZooVector(Comparator<? super K> order, Object[] root, int height, int size) {
    this.order = order;
    this.root = root;
    this.height = height;
    this.size = size;
  }

  /** Returns an empty map sorted by {@code order}. */
  public static <K, V> ZooVector<K, V> empty(Comparator<? super K> order) {
    return new ZooVector<>(order, EMPTY_NODE, 0, 0);
  }

  /**
   * Returns a bulk loader for sorted entries. Loading is O(n) and fills every node except the last
   * of each level.
   */
  public static <K, V> Builder<K, V> builder(Comparator<? super K> order) {
    return new Builder<>(order);
  }

  public int size() {
    return size;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** Returns the value for {@code key}, or null if it is absent. */
  public @Nullable V get(K key) {
    return getAt(locate(key));
  }

  /**
   * Returns the position of {@code key}, or its insertion point if it is absent. A position encodes
   * the root-to-leaf path and increases with the key order. It is valid only for this map instance.
   * Two absent keys may have the same position.
   */
  long locate(K key) {
    long path = 0;
    Object[] node = root;
    for (int level = height; level > 0; level--) {
      int index = Math.max(0, floorSlot(node, key, order));
      path = extendPath(path, index);
      node = child(node, index);
    }
    return position(path, search(node, key, order));
  }

  /** Returns the value at a position from {@link #locate}, or null if the key is absent. */
  @Nullable V getAt(long position) {
    if (!isPresent(position)) {
      return null;
    }
    Object[] node = root;
    for (int level = height; level > 0; level--) {
      node = child(node, slot(position, level));
    }
    return valueAt(node, leafSlot(position));
  }

  /**
   * Returns a map with this entry. If an equal key exists, its key object is kept and only the
   * value is replaced.
   */
  public ZooVector<K, V> put(K key, V value) {
    return put(locate(key), key, value);
  }

  /**
   * Like {@link #put}, but also replaces the key object of an existing entry, so that the map no
   * longer references it.
   */
  public ZooVector<K, V> replace(K key, V value) {
    return put(new VectorPut<>(locate(key), key, value, VectorPut.ExistingKey.REPLACE));
  }

  /**
   * Like {@link #put}, without the search.
   *
   * @param position the result of {@link #locate} for the key
   */
  ZooVector<K, V> put(long position, K key, V value) {
    return put(new VectorPut<>(position, key, value, VectorPut.ExistingKey.KEEP));
  }

  private ZooVector<K, V> put(VectorPut<K, V> operation) {
    Object[] newRoot = operation.put(root, height);
    if (newRoot == root) {
      return this;
    }
    int newSize = operation.isInsert() ? size + 1 : size;
    if (newRoot.length <= MAX_SLOTS) {
      return new ZooVector<>(order, newRoot, height, newSize);
    }
    int middle = operation.splitPoint(newRoot);
    Object[] left = Arrays.copyOf(newRoot, middle);
    Object[] right = Arrays.copyOfRange(newRoot, middle, newRoot.length);
    Object[] parent = {left[0], left, right[0], right};
    return new ZooVector<>(order, parent, height + 1, newSize);
  }

  /**
   * Returns a map with all given entries. Equivalent to individual puts, but copies each affected
   * node only once.
   *
   * @param pairs alternating keys and values, the keys strictly ascending; must not be modified
   *     during the call
   * @param positions the result of {@link #locate} for each key
   */
  ZooVector<K, V> putAll(Object[] pairs, long[] positions) {
    if (pairs.length == 0) {
      return this;
    }
    var bulkPut = new VectorBulkPut(pairs, positions);
    Object[] newRoot = bulkPut.mergeInto(root, height, 0, positions.length);
    int levels = height;
    while (newRoot.length > MAX_SLOTS) {
      newRoot = bulkPut.split(newRoot, positions.length);
      levels++;
    }
    return new ZooVector<>(order, newRoot, levels, size + bulkPut.insertedCount);
  }

  /** Returns a map without {@code key}, or this instance if the key is absent. */
  public ZooVector<K, V> remove(K key) {
    Object[] newRoot = remove(root, height, key);
    return newRoot == root ? this : collapseRoot(newRoot, size - 1);
  }

  /** Builds the map after a removal, collapsing root nodes that have a single child. */
  private ZooVector<K, V> collapseRoot(Object[] newRoot, int newSize) {
    Object[] node = newRoot;
    int levels = newRoot.length == 0 ? 0 : height;
    while (levels > 0 && node.length == 2) {
      node = child(node, 0);
      levels--;
    }
    return new ZooVector<>(order, node, levels, newSize);
  }

  /**
   * Returns a map without the given keys. Equivalent to individual removals, but copies each
   * affected node only once.
   *
   * @param keys strictly ascending; absent keys are ignored
   */
  public ZooVector<K, V> removeAll(List<K> keys) {
    var bulkRemove = new VectorBulkRemove<>(keys, order);
    Object[] newRoot = bulkRemove.removeFrom(root, height, 0, keys.size());
    return bulkRemove.removedCount == 0
        ? this
        : collapseRoot(newRoot, size - bulkRemove.removedCount);
  }

  /**
   * Returns an ascending cursor over the entries with keys greater than or equal to {@code key}.
   */
  public Cursor<K, V> from(K key) {
    var cursor = new Cursor<K, V>(root, height, 2);
    int index = search(cursor.descendTo(key, order), key, order);
    cursor.index = (index < 0 ? ~index : index) - 2;
    return cursor;
  }

  /** Returns an ascending cursor over the entries with keys greater than {@code key}. */
  public Cursor<K, V> after(K key) {
    var cursor = new Cursor<K, V>(root, height, 2);
    cursor.index = floorSlot(cursor.descendTo(key, order), key, order);
    return cursor;
  }

  /** Returns an ascending cursor over all entries. */
  public Cursor<K, V> cursor() {
    var cursor = new Cursor<K, V>(root, height, 2);
    cursor.descendToEdge(0, root);
    return cursor;
  }

  /** Returns a descending cursor over all entries. */
  public Cursor<K, V> descending() {
    var cursor = new Cursor<K, V>(root, height, -2);
    cursor.descendToEdge(0, root);
    return cursor;
  }

  /**
   * Counts the entries in [{@code from}, {@code end}). Visits the nodes in the range, not their
   * individual entries.
   *
   * @param end null for no upper bound
   */
  public int count(K from, @Nullable K end) {
    return count(root, height, from, end);
  }

  private int count(Object[] node, int level, @Nullable K from, @Nullable K end) {
    if (level == 0) {
      int first = from == null ? 0 : search(node, from, order);
      int limit = end == null ? node.length : search(node, end, order);
      return Math.max(0, (limit < 0 ? ~limit : limit) - (first < 0 ? ~first : first)) >> 1;
    }
    int first = from == null ? 0 : Math.max(0, floorSlot(node, from, order));
    int last = end == null ? node.length - 2 : floorSlot(node, end, order);
    if (last <= first) {
      return last < first ? 0 : count(child(node, first), level - 1, from, end);
    }
    int sum =
        count(child(node, first), level - 1, from, null)
            + count(child(node, last), level - 1, null, end);
    for (int between = first + 2; between < last; between += 2) {
      sum += count(child(node, between), level - 1, null, null);
    }
    return sum;
  }

  /**
   * Visits all entries if there are at most {@code count}, and else at most that many, spread over
   * the key order. The visitor also gets the number of entries that each stands for. The choice
   * depends on the map's shape, so it differs between members.
   */
  public void sample(int count, ObjLongConsumer<Entry<K, V>> visitor) {
    sample(root, height, size <= count ? Long.MAX_VALUE / 2 : count, 1, 0, visitor);
  }

  private void sample(
      Object[] node,
      int level,
      long count,
      long weight,
      long seed,
      ObjLongConsumer<Entry<K, V>> visitor) {
    int width = node.length / 2;
    int picks = (int) Math.min(width, count);
    for (int i = 0; i < picks; i++) {
      int from = i * width / picks;
      int stratum = (i + 1) * width / picks - from;
      // A hashed offset, because a fixed one would be biased by periodic data.
      long hash = (seed + i + 1) * 0x9e3779b97f4a7c15L;
      int slot = 2 * (from + (int) ((hash >>> Integer.SIZE) % stratum));
      if (level == 0) {
        visitor.accept(entryAt(node, slot), weight * stratum);
      } else {
        sample(child(node, slot), level - 1, (count + i) / picks, weight * stratum, hash, visitor);
      }
    }
  }

  /** Returns the entry with the smallest key, or null if the map is empty. */
  public @Nullable Entry<K, V> first() {
    Object[] node = root;
    for (int level = height; level > 0; level--) {
      node = child(node, 0);
    }
    return size == 0 ? null : entryAt(node, 0);
  }

  /** Returns the entry with the greatest key, or null if the map is empty. */
  public @Nullable Entry<K, V> last() {
    Object[] node = root;
    for (int level = height; level > 0; level--) {
      node = child(node, node.length - 2);
    }
    return size == 0 ? null : entryAt(node, node.length - 2);
  }

  /** Returns the entry with the greatest key less than or equal to {@code key}, or null. */
  public @Nullable Entry<K, V> floor(K key) {
    Object[] node = root;
    for (int level = height; ; level--) {
      int index = floorSlot(node, key, order);
      if (index < 0) {
        return null; // only at the root: a child's smallest key was already compared in its parent
      }
      if (level == 0) {
        return entryAt(node, index);
      }
      node = child(node, index);
    }
  }

  /**
   * Visits, in key order, the keys that were added, removed or mapped to a different value object
   * since {@code older}, which must have the same ordering.
   *
   * <p>Shared subtrees are skipped, so if one map was derived from the other, the cost is
   * proportional to the difference and not to the size.
   */
  public void diff(ZooVector<K, V> older, DiffVisitor<? super K, ? super V> visitor) {
    if (root == older.root) {
      return;
    }
    var current = new VectorIterator<K, V>(root, height);
    var previous = new VectorIterator<K, V>(older.root, older.height);
    VectorIterator.diff(current, previous, order, visitor);
  }

  private static <K, V> Entry<K, V> entryAt(Object[] leaf, int index) {
    return new Entry<>(keyAt(leaf, index), valueAt(leaf, index));
  }

  private Object[] remove(Object[] node, int level, K key) {
    if (level == 0) {
      int index = search(node, key, order);
      return index < 0 ? node : splice(node, index, 2, EMPTY_NODE);
    }
    int index = floorSlot(node, key, order);
    if (index < 0) {
      return node;
    }
    Object[] oldChild = child(node, index);
    Object[] newChild = remove(oldChild, level - 1, key);
    if (newChild == oldChild) {
      return node;
    }
    if (newChild.length == 0) {
      return splice(node, index, 2, EMPTY_NODE);
    }
    if (newChild.length < MERGE_THRESHOLD) {
      if (index > 0 && child(node, index - 2).length + newChild.length <= MAX_SLOTS) {
        Object[] left = child(node, index - 2);
        return splice(node, index - 2, 4, pair(splice(left, left.length, 0, newChild)));
      }
      if (index + 2 < node.length && child(node, index + 2).length + newChild.length <= MAX_SLOTS) {
        return splice(node, index, 4, pair(splice(child(node, index + 2), 0, 0, newChild)));
      }
    }
    return splice(node, index, 2, pair(newChild));
  }

  public record Entry<K, V>(K key, V value) {}

  /** Callback for {@link ZooVector#diff}. */
  @FunctionalInterface
  public interface DiffVisitor<K, V> {
    /**
     * Reports a changed key: {@code before} is null if it was added, {@code after} if it was
     * removed.
     */
    void changed(K key, @Nullable V before, @Nullable V after);
  }

  /**
   * Iterates over the immutable map it was created from, starting before the first entry. {@link
   * #key} and {@link #value} are valid only after {@link #next} has returned true. Not thread-safe.
   */
  public static final class Cursor<K, V> {
    private final Object[][] path;
    private final int[] slots;
    private final int step;
    private Object[] leaf;
    private int index;

    private Cursor(Object[] root, int height, int step) {
      this.path = new Object[height][];
      this.slots = new int[height];
      this.step = step;
      this.leaf = root;
    }

    /** Advances to the next entry; returns false if there is none. */
    public boolean next() {
      int to = index + step;
      if (to >= 0 && to < leaf.length) {
        index = to;
        return true;
      }
      for (int depth = path.length - 1; depth >= 0; depth--) {
        int slot = slots[depth] + step;
        if (slot >= 0 && slot < path[depth].length) {
          slots[depth] = slot;
          descendToEdge(depth + 1, child(path[depth], slot));
          index += step;
          return true;
        }
      }
      leaf = EMPTY_NODE;
      return false;
    }

    public K key() {
      return keyAt(leaf, index);
    }

    public V value() {
      return valueAt(leaf, index);
    }

    /** Positions the cursor just before the first entry of a subtree, in iteration order. */
    private void descendToEdge(int depth, Object[] subtree) {
      Object[] node = subtree;
      for (int d = depth; d < path.length; d++) {
        path[d] = node;
        slots[d] = step > 0 ? 0 : node.length - 2;
        node = child(node, slots[d]);
      }
      leaf = node;
      index = step > 0 ? -2 : node.length;
    }

    private Object[] descendTo(K key, Comparator<? super K> order) {
      for (int d = 0; d < path.length; d++) {
        path[d] = leaf;
        slots[d] = Math.max(0, floorSlot(leaf, key, order));
        leaf = child(leaf, slots[d]);
      }
      return leaf;
    }
  }

  /**
   * Bulk-loads entries in strictly ascending key order. Not thread-safe; {@link #build} may be
   * called only once.
   */
  public static final class Builder<K, V> {
    private static final int MAX_LEVELS = 7; // 32^7 entries exceed Integer.MAX_VALUE

    private final Comparator<? super K> order;
    private final Object[][] openNodes = new Object[MAX_LEVELS][MAX_SLOTS];
    private final int[] usedSlots = new int[MAX_LEVELS];
    private int height;
    private int size;
    private @Nullable K lastKey;

    private Builder(Comparator<? super K> order) {
      this.order = order;
    }

    /** Adds an entry whose key is greater than all previous keys. */
    public Builder<K, V> append(K key, V value) {
      if (lastKey != null && order.compare(lastKey, key) >= 0) {
        throw new IllegalArgumentException("Keys must be strictly ascending, entry " + size);
      }
      lastKey = key;
      size++;
      append(0, key, Objects.requireNonNull(value));
      return this;
    }

    public ZooVector<K, V> build() {
      Object[] node = Arrays.copyOf(openNodes[0], usedSlots[0]);
      for (int level = 1; level <= height; level++) {
        append(level, node[0], node);
        node = Arrays.copyOf(openNodes[level], usedSlots[level]);
      }
      return new ZooVector<>(order, node, height, size);
    }

    private void append(int level, Object key, Object item) {
      height = Math.max(height, level);
      if (usedSlots[level] == MAX_SLOTS) {
        Object[] full = openNodes[level];
        openNodes[level] = new Object[MAX_SLOTS];
        usedSlots[level] = 0;
        append(level + 1, full[0], full);
      }
      openNodes[level][usedSlots[level]++] = key;
      openNodes[level][usedSlots[level]++] = item;
    }
  }
}
