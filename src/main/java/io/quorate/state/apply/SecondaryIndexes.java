package io.quorate.state.apply;

import io.quorate.state.LockNode;
import io.quorate.state.State;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One command's working copy of the indexes derived from the tree: ephemerals by session, container
 * and TTL znodes by expiry time, and lock nodes by wait queue. Not thread-safe.
 */
final class SecondaryIndexes {
  private ZooVector<State.OwnedPath, ZPath> ephemerals;
  private ZooVector<State.Reapable, ZPath> reapable;
  private ZooVector<LockNode, ZPath> lockNodes;

  SecondaryIndexes(StateDraft draft) {
    ephemerals = draft.ephemerals;
    reapable = draft.reapable;
    lockNodes = draft.lockNodes;
  }

  SecondaryIndexes(SecondaryIndexes original) {
    ephemerals = original.ephemerals;
    reapable = original.reapable;
    lockNodes = original.lockNodes;
  }

  /** Writes the indexes to the draft after the command has succeeded. */
  void commitTo(StateDraft draft) {
    draft.ephemerals = ephemerals;
    draft.reapable = reapable;
    draft.lockNodes = lockNodes;
  }

  void replaceWith(SecondaryIndexes other) {
    ephemerals = other.ephemerals;
    reapable = other.reapable;
    lockNodes = other.lockNodes;
  }

  void replaceWith(State other) {
    ephemerals = other.ephemerals();
    reapable = other.reapable();
    lockNodes = other.lockNodes();
  }

  void add(ZPath path, Znode node) {
    if (node.isEphemeral()) {
      ephemerals = ephemerals.put(new State.OwnedPath(node.ephemeralOwner(), path), path);
      lockNodes = WaitQueue.addToIndex(lockNodes, path, node);
    } else if (node.isReapable()) {
      reapable = reapable.put(State.Reapable.of(path, node), path);
    }
  }

  /** Reindexes a znode whose expiry time may have changed or been removed. */
  void replace(ZPath path, Znode before, Znode after) {
    if (!before.isReapable()) {
      if (after.isReapable()) {
        reapable = reapable.put(State.Reapable.of(path, after), path);
      }
      return;
    }
    State.Reapable oldKey = State.Reapable.of(path, before);
    State.Reapable newKey = State.Reapable.of(path, after);
    if (!after.isReapable() || !newKey.equals(oldKey)) {
      reapable = reapable.remove(oldKey);
    }
    if (after.isReapable() && !newKey.equals(oldKey)) {
      reapable = reapable.put(newKey, path);
    }
  }

  void remove(ZPath path, Znode node) {
    if (node.isEphemeral()) {
      ephemerals = ephemerals.remove(new State.OwnedPath(node.ephemeralOwner(), path));
      removeLockNode(path, node);
    } else if (node.isReapable()) {
      reapable = reapable.remove(State.Reapable.of(path, node));
    }
  }

  /** Removes an ephemeral from the lock node index only, as needed after {@link #removeSession}. */
  void removeLockNode(ZPath path, Znode node) {
    lockNodes = WaitQueue.removeFromIndex(lockNodes, path, node);
  }

  /**
   * Removes all ephemerals of a session in bulk, since it may have hundreds of thousands.
   *
   * @return their paths, which are still in the lock node index
   */
  List<State.OwnedPath> removeSession(long sessionId) {
    var owned = new ArrayList<State.OwnedPath>();
    ZooVector.Cursor<State.OwnedPath, ZPath> cursor =
        ephemerals.from(new State.OwnedPath(sessionId, ZPath.ROOT));
    while (cursor.next() && cursor.key().sessionId() == sessionId) {
      owned.add(cursor.key());
    }
    ephemerals = ephemerals.removeAll(owned);
    return owned;
  }

  List<ZPath> ephemeralsOf(long sessionId) {
    return State.ephemeralsOf(ephemerals, sessionId);
  }

  /** Returns the wait queue of {@code node}, the znode at {@code path}. */
  WaitQueue waitQueue(ZPath path, @Nullable Znode node, int level) {
    return new WaitQueue(lockNodes, path, node, level);
  }

  /** Returns the path of a session's lock node under {@code lockPath}, or null. */
  @Nullable ZPath lockNodeOf(long sessionId, ZPath lockPath, int level) {
    return WaitQueue.findBySession(ephemerals, lockPath, sessionId, level);
  }
}
