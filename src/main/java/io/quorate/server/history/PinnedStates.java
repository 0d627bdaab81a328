package io.quorate.server.history;

import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.state.State;
import io.quorate.state.history.History;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZnodeTree;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Pins old states for clients that are still reading them: paginated child listings, the initial
 * snapshot of a watch stream, and large streamed responses.
 *
 * <p>A pinned state retains every znode that has been overwritten since. The estimated total is
 * charged to the {@link ClientMemory}. Beyond 1/2 of its payload limit, the least recently used
 * pins are evicted, and their owners tell the client to start over. An owner must therefore not
 * keep a reference to the tree while it waits for its client. Thread-safe.
 */
public final class PinnedStates {

  /** High estimate of the size of the tree nodes that one write copies. */
  private static final long COPIED_BYTES_PER_WRITE = 2_048;

  /** High estimate of the size of a znode, excluding its data. */
  private static final long ZNODE_BYTES = 256;

  private final Supplier<State> currentState;
  private final ClientMemory memory;
  private final HistoricalTrees historicalTrees = new HistoricalTrees();

  /** Ordered least recently used first. Guarded by {@code this}. */
  private final Set<Pin> pins = new LinkedHashSet<>();

  /** The weight at the last sweep. Guarded by {@code this}. */
  private long chargedBytes;

  /**
   * @param currentState supplies this member's latest state
   */
  public PinnedStates(Supplier<State> currentState, ClientMemory memory) {
    this.currentState = currentState;
    this.memory = memory;
  }

  /**
   * Returns a view of the tree immediately after {@code zxid}; see {@link HistoricalTrees#at}.
   *
   * @return empty if {@code zxid} is outside the retained history
   */
  public Optional<CallerView> at(long zxid, CallerView latest) {
    return historicalTrees.at(zxid, latest.state()).map(tree -> latest.at(tree, zxid));
  }

  /** Pins the tree of {@code view} until the pin is closed or evicted. */
  public synchronized Pin pin(CallerView view) {
    var pin = new Pin(view);
    pins.add(pin);
    return pin;
  }

  /** Evicts all pins. */
  public synchronized void evictAll() {
    pins.forEach(pin -> pin.tree = null);
    pins.clear();
  }

  /** Returns the number of pins. */
  public synchronized int count() {
    return pins.size();
  }

  /**
   * Evicts pins until the memory that they retain is within the limit. Called about once per
   * second.
   */
  public synchronized void sweep() {
    long weightBytes = pins.isEmpty() ? 0 : weightBytes(currentState.get());
    while (weightBytes > memory.payloadLimitBytes() / 2) {
      Iterator<Pin> oldest = pins.iterator();
      oldest.next().tree = null;
      oldest.remove();
      weightBytes = weightBytes(currentState.get());
    }
    memory.add(Kind.RESPONSES, weightBytes - chargedBytes);
    chargedBytes = weightBytes;
  }

  /**
   * Estimates the bytes that only pinned states retain. Each state is charged for the writes up to
   * the next pinned state, capped at its own size. The average size of a write is taken from the
   * history.
   */
  private long weightBytes(State state) {
    var trees = new TreeMap<Long, ZnodeTree>();
    for (Pin pin : pins) {
      ZnodeTree tree = pin.tree;
      if (tree != null) {
        trees.put(pin.zxid, tree);
      }
    }
    History history = state.history();
    long bytesPerWrite =
        COPIED_BYTES_PER_WRITE
            + (history.changeCount() == 0 ? 0 : history.weightBytes() / history.changeCount());
    long weight = 0;
    for (var entry : trees.entrySet()) {
      var next = trees.higherEntry(entry.getKey());
      long writes = (next == null ? state.zxid() : next.getKey()) - entry.getKey();
      ZnodeTree tree = entry.getValue();
      // A single write can delete most of the tree.
      long deletedBytes =
          sizeBytes(tree) - sizeBytes(next == null ? state.tree() : next.getValue());
      weight +=
          Math.min(
              Math.max(Math.min(writes, Integer.MAX_VALUE) * bytesPerWrite, deletedBytes),
              sizeBytes(tree));
    }
    return weight;
  }

  private static long sizeBytes(ZnodeTree tree) {
    return tree.weightBytes() + tree.size() * ZNODE_BYTES;
  }

  /** A handle to one pinned state. */
  public final class Pin implements AutoCloseable {
    private final long zxid;
    private final List<Identity> identities;
    private final SecretMask mask;

    /** Null once the pin is closed or evicted. Guarded by the enclosing {@link PinnedStates}. */
    private @Nullable ZnodeTree tree;

    private Pin(CallerView view) {
      this.zxid = view.zxid();
      this.identities = view.identities();
      this.mask = view.mask();
      this.tree = view.unfilteredTree();
    }

    /**
     * Returns the pinned view and marks it as most recently used; empty if it was evicted. Reads
     * from the view are authorized against the latest state.
     */
    public Optional<CallerView> access() {
      synchronized (PinnedStates.this) {
        if (pins.remove(this)) {
          pins.add(this);
        }
        ZnodeTree pinnedTree = tree;
        return pinnedTree == null
            ? Optional.empty()
            : Optional.of(
                CallerView.of(currentState.get(), identities).masking(mask).at(pinnedTree, zxid));
      }
    }

    @Override
    public void close() {
      synchronized (PinnedStates.this) {
        pins.remove(this);
        tree = null;
      }
    }
  }
}
