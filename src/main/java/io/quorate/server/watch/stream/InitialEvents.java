package io.quorate.server.watch.stream;

import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.watch.HistoryCursor;
import io.quorate.server.watch.WatchTable.Scope;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Produces the initial snapshot of a watch stream, in chunks: one event for each znode of a pinned
 * state. While a chunk is being written, only {@link PinnedStates} references that state and may
 * evict it. Not thread-safe.
 */
final class InitialEvents implements AutoCloseable {
  /**
   * Offset of snapshot positions, which sort after all regular events of the snapshot's zxid. A
   * position is this offset plus the number of preceding znodes.
   */
  private static final int POSITION_OFFSET = 1 << 30;

  private static final int MAX_CHUNK_NODES = 256;
  private static final long MAX_CHUNK_BYTES = 16 << 10;

  private final PinnedStates.Pin pin;
  private final ZPath rootPath;
  private final Scope scope;

  private final long zxid;
  private final int skip;

  /** The last visited znode, or null before the first. */
  private @Nullable ZPath lastVisited;

  private int visitedCount;

  /** The traversal state before the latest chunk, for {@link #rewind}. */
  private @Nullable ZPath previousLastVisited;

  private int previousVisitedCount;

  /**
   * @param skip the number of snapshot znodes that the client has already received
   */
  InitialEvents(PinnedStates.Pin pin, ZPath rootPath, Scope scope, long zxid, int skip) {
    this.pin = pin;
    this.rootPath = rootPath;
    this.scope = scope;

    this.zxid = zxid;
    this.skip = skip;
  }

  /** Returns whether {@code position} lies within an initial snapshot. */
  static boolean isSnapshotPosition(EventPosition position) {
    return position.n() >= POSITION_OFFSET - 1 && position.n() != EventPosition.END_OF_ZXID;
  }

  /** Returns the number of snapshot znodes up to and including {@code position}. */
  static int countUpTo(EventPosition position) {
    return position.n() - POSITION_OFFSET + 1;
  }

  /**
   * A chunk of the snapshot, with several small events or one large event.
   *
   * @param position the position of the last visited znode
   * @param weightBytes the heap that {@code events} retain
   * @param hasMore whether further chunks follow
   * @param isAccessChanged whether other policies applied than to the previous chunk
   */
  record Chunk(
      List<TreeEvent> events,
      EventPosition position,
      long weightBytes,
      boolean hasMore,
      boolean isAccessChanged) {}

  /** Returns the next chunk, which may have no events; empty if the pinned state was evicted. */
  Optional<Chunk> next(AccessMonitor access) {
    previousLastVisited = lastVisited;
    previousVisitedCount = visitedCount;
    return pin.access().map(view -> next(view, access));
  }

  /** Makes the next call of {@link #next} return the latest chunk again. */
  void rewind() {
    lastVisited = previousLastVisited;
    visitedCount = previousVisitedCount;
  }

  /**
   * Returns the resume position for a client that has received everything before the latest chunk.
   */
  EventPosition positionBeforeChunk() {
    return position(previousVisitedCount - 1);
  }

  /** Never precedes the position at which the client resumed. */
  private EventPosition position(int ordinal) {
    return new EventPosition(zxid, POSITION_OFFSET + Math.max(ordinal, skip - 1));
  }

  private Chunk next(CallerView view, AccessMonitor access) {
    ZnodeTree tree = view.unfilteredTree();
    var events = new ArrayList<TreeEvent>();
    var progress =
        new Object() {
          int nodes;
          long bytes;
          boolean hasMore;
        };
    ZnodeTree.Visitor visitor =
        (path, node) -> {
          if (progress.nodes >= MAX_CHUNK_NODES || progress.bytes >= MAX_CHUNK_BYTES) {
            progress.hasMore = true;
            return false;
          }
          progress.nodes++;
          lastVisited = path;
          int ordinal = visitedCount++;
          if (ordinal >= skip && view.mayRead(path, node)) {
            Acl acl = RecipeZnodes.effectiveAcl(tree, path, node, view.state().level());
            events.add(event(path, node, acl, ordinal));
            progress.bytes += HistoryCursor.weightBytes(events.getLast());
          }
          return true;
        };
    Znode root = lastVisited == null ? tree.find(rootPath) : null;
    if (root != null) {
      visitor.visit(rootPath, root);
    }
    if (lastVisited != null) {
      ZPath after = lastVisited.equals(rootPath) ? null : lastVisited;
      switch (scope) {
        case NODE, NODE_WITH_ACLS -> {}
        case CHILDREN, CHILDREN_WITH_ACLS -> tree.forEachChild(rootPath, after, visitor);
        case SUBTREE, SUBTREE_WITH_ACLS -> tree.forEachBelow(rootPath, after, visitor);
      }
    }
    return new Chunk(
        events,
        position(visitedCount - 1),
        progress.bytes,
        progress.hasMore,
        access.update(view.state()));
  }

  private TreeEvent event(ZPath path, Znode node, Acl acl, int ordinal) {
    return new TreeEvent(
        TreeEvent.Kind.CREATED, path, position(ordinal), node, node.version(), acl);
  }

  @Override
  public void close() {
    pin.close();
  }
}
